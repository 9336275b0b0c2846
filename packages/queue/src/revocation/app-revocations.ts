import { isRedisUrl } from '@celeriac/broker'
import type { TaskObject } from '@celeriac/celery'
import { AppError, type Broker, type Clock, type Instant } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import type { CeleriacOptions } from '../app/app-options.ts'
import { OnFirstUse } from '../app/on-first-use.ts'
import { isPostgresUrl } from '../limits/limit-options.ts'
import type { ResultBackend, Revocation, RevocationScope, RevocationStore } from '../result/result-backend.ts'
import { isSharedBackend, recordRevocations } from '../result/revocation-records.ts'
import { RevocationLog } from './revocation-log.ts'
import { sweepReplacements } from './sweep-replacements.ts'

const sweepIntervalMs = 3_600_000

/** The times of one process differ by this much, so that a call and a revocation in one millisecond keep their order. */
const tickMs = 0.001

/** The parts of an application's connections that revocations use. */
interface Connections {
  readonly options: CeleriacOptions
  connectBroker(): Promise<Broker>
  listQueues(): readonly string[]
  readonly clock: Clock
  readonly logger: Logger
  readonly backend: ResultBackend
  readonly startedBackend: OnFirstUse<ResultBackend>
}

/** Sends Celery's `revoke` command with these further arguments, which Python workers ignore. */
export type Broadcast<Result> = (further: TaskObject) => Promise<Result>

/**
 * Revokes and replaces calls for an application. The store is written before the broadcast, and a starting worker listens
 * before it reads the store, so every worker learns of it one way or the other.
 */
export class AppRevocations {
  /** Makes the backend that holds the revocations. It is null if the result backend is the only candidate. */
  readonly createOwnBackend: (() => ResultBackend) | null
  readonly #connections: Connections
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #own: OnFirstUse<ResultBackend> | null
  #earliest: Instant = 0
  #nextSweepAt: Instant = 0
  #sweeping: Promise<void> | undefined

  constructor(connections: Connections, create: (url: string) => ResultBackend) {
    this.#connections = connections
    this.#clock = connections.clock
    this.#logger = connections.logger
    const url = chooseOwnUrl(connections.options, connections.backend)
    this.createOwnBackend = url === null ? null : () => create(url)
    this.#own =
      url === null
        ? null
        : new OnFirstUse(async () => {
            const backend = create(url)
            await backend.start()
            return backend
          })
  }

  /** The time for a call that is made now. It is after every revocation that this application has made. */
  now(): Instant {
    return Math.max(this.#clock.now(), this.#earliest)
  }

  /** @throws AppError STORE_UNAVAILABLE if only the running workers could be told */
  async revoke<Result>(ids: readonly string[], broadcast: Broadcast<Result>): Promise<Result> {
    const { backend, startedBackend } = this.#connections
    const at = this.#takeTime(this.now())
    return this.#storeThen(
      async () => {
        await this.#store(ids, at, false)
        if (isSharedBackend(backend) && backend.openRevocations === undefined)
          await recordRevocations(await startedBackend.get(), ids, at)
      },
      () => broadcast({ revoked_at: at }),
    )
  }

  async find(id: string): Promise<Revocation | null> {
    return (await this.#openStore()).find(id)
  }

  /**
   * Sends a call in place of the earlier calls with its id. The new call goes first, so that a crash in between leaves both
   * calls and not neither. `send` gets the time of the new call.
   */
  async replace<Result>(
    id: string,
    send: (madeAt: Instant) => Promise<Result>,
    broadcast: Broadcast<void>,
  ): Promise<Result> {
    const { backend, startedBackend } = this.#connections
    // The broker's log would have to be read as a whole for each replacement.
    const earlier = await (await this.#openBackendStore())?.find(id)
    // The call of the previous replacement is covered even if its caller's clock is ahead of this one.
    const at = this.#takeTime(Math.max(this.now(), (earlier?.at ?? 0) + 2 * tickMs))
    const madeAt = this.now()
    // A stored end of the id would be taken for that of the new call.
    if (backend.name !== 'disabled') await (await startedBackend.get()).forget([id])
    const result = await send(madeAt)
    await this.#storeThen(
      () => this.#store([id], at, true),
      // Workers that cannot tell the calls apart must not see the id as revoked.
      () => broadcast({ task_id: [], replaced: [id], revoked_at: at }),
    )
    if (at >= this.#nextSweepAt) this.#sweeping = this.#sweep()
    return result
  }

  async stop(): Promise<void> {
    await this.#sweeping
    const own = await this.#own?.take()?.catch(() => undefined)
    await own?.stop()
  }

  /** Never rejects. The broker does not know of the delayed calls in an outbox, so those applications keep everything. */
  async #sweep(): Promise<void> {
    const { options } = this.#connections
    this.#nextSweepAt = this.now() + sweepIntervalMs
    if (options.revocationExpires !== undefined || options.outbox !== undefined) return
    try {
      const store = await this.#openStore()
      const broker = await this.#connections.connectBroker()
      const queues = this.#connections.listQueues()
      await sweepReplacements(store, broker, options.prefix ?? '', this.now(), queues)
    } catch (err) {
      this.#logger.warn({ err }, 'old replacements were not deleted; a later replacement tries again')
    }
  }

  #takeTime(at: Instant): Instant {
    this.#earliest = at + tickMs
    return at
  }

  async #storeThen<Result>(store: () => Promise<void>, broadcast: () => Promise<Result>): Promise<Result> {
    try {
      await store()
    } catch (cause) {
      await broadcast()
      const message = 'the revocation was not stored, so only running workers know of it; repeat the request'
      throw new AppError('STORE_UNAVAILABLE', message, { cause })
    }
    return broadcast()
  }

  async #store(ids: readonly string[], at: Instant, isReplaced: boolean): Promise<void> {
    await (await this.#openStore()).add(ids.map((id) => ({ id, at, isReplaced })))
  }

  async #openStore(): Promise<RevocationStore> {
    const { options, clock } = this.#connections
    const { prefix, keepMs } = revocationScope(options)
    const store = await this.#openBackendStore()
    return store ?? new RevocationLog(await this.#connections.connectBroker(), prefix, clock).asStore(keepMs)
  }

  async #openBackendStore(): Promise<RevocationStore | undefined> {
    const { backend, startedBackend, options } = this.#connections
    if (this.#own === null && backend.openRevocations === undefined) return undefined
    return (await (this.#own ?? startedBackend).get()).openRevocations?.(revocationScope(options))
  }
}

export const revocationScope = ({ prefix = '', revocationExpires }: CeleriacOptions): RevocationScope => ({
  prefix,
  keepMs: typeof revocationExpires === 'number' ? revocationExpires * 1_000 : null,
})

/** A Redis broker comes first, because callers and workers agree on their broker even if their backends differ. */
function chooseOwnUrl(options: CeleriacOptions, results: ResultBackend): string | null {
  const { broker, backend = broker, limitStore } = options
  if (typeof broker === 'string' && isRedisUrl(broker)) return backend === broker ? null : broker
  if (results.openRevocations !== undefined || typeof limitStore !== 'string') return null
  return isRedisUrl(limitStore) || isPostgresUrl(limitStore) ? limitStore : null
}
