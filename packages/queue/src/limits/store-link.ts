import { AppError, isAppError, type Clock, type Instant, type TaskLineStore } from '@celeriac/core'
import { within, type Logger } from '@celeriac/runtime'
import { OnFirstUse } from '../app/on-first-use.ts'
import { RedisLimitStore } from './redis-limit-store.ts'

export interface OpenedLimitStore {
  readonly store: TaskLineStore
  /** False for a store that others share, which its owner stops. */
  readonly isOwned: boolean
}

/** A task holds its slot while it asks the store, so a silent store must be noticed soon. */
const replyTimeoutMs = 3_000
const probeIntervalMs = 1_000
/** A store that answers reads and refuses writes would otherwise be reported with every probe. */
const warningIntervalMs = 60_000
const cleanUp = { intervalMs: 60_000, batch: 1_000 }

const isUnusable = (error: unknown): boolean => isAppError(error) && error.code === 'CONFIG_INVALID'

/** A worker's connection to the limit store. It connects on first use, and tracks whether the store is reachable. */
export class StoreLink {
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #opened: OnFirstUse<OpenedLimitStore>
  #state: 'new' | 'up' | 'down' | 'closed' = 'new'
  #probe: Promise<boolean> | null = null
  #stopWatching: (() => void) | undefined
  #failedAt: Instant = 0
  #warnedAt = Number.NEGATIVE_INFINITY
  #isReported = false
  #redis: RedisLimitStore | undefined
  #downSince: Instant = 0
  /** When its latest outage ended, and how long that was. */
  outage = { endedAt: Number.NEGATIVE_INFINITY, ms: 0 }
  #cleanedAt = Number.NEGATIVE_INFINITY

  constructor(open: () => Promise<OpenedLimitStore>, clock: Clock, logger: Logger, onChange: () => void) {
    this.#clock = clock
    this.#logger = logger
    this.#opened = new OnFirstUse(async () => {
      const opened = await open()
      await opened.store.start()
      if (opened.store instanceof RedisLimitStore)
        await opened.store.checkServer(logger).catch(async (error: unknown) => {
          await opened.store.stop()
          throw error
        })
      if (opened.store instanceof RedisLimitStore) this.#redis = opened.store
      this.#stopWatching = await opened.store.watchCalls?.(onChange)
      return opened
    })
  }

  get isUp(): boolean {
    return this.#state === 'up'
  }

  /** It changes whenever the store may have lost data. */
  get epoch(): number {
    return this.#redis?.reconnects ?? 0
  }

  /** The store reports its changes, so nobody needs to poll it. */
  get isWatched(): boolean {
    return this.#stopWatching !== undefined
  }

  /** Refuses a store that can never work. An unreachable one may come back. @throws AppError CONFIG_INVALID */
  async verify(): Promise<void> {
    await within(replyTimeoutMs, this.#open(), this.#clock).catch((error: unknown) => {
      if (isUnusable(error)) throw error
    })
  }

  /** Tells whether the store is reachable. During an outage, one caller a second tries it, and the others do not wait. */
  async check(): Promise<boolean> {
    if (this.#state === 'up') return true
    const isTooSoon = this.#probe !== null || this.#clock.now() - this.#failedAt < probeIntervalMs
    if (this.#state === 'closed' || (this.#state === 'down' && isTooSoon)) return false
    return (this.#probe ??= this.#tryStore())
  }

  /** @throws whatever the store throws; AppError STORE_UNAVAILABLE if it does not answer in time */
  async call<Result>(
    work: (store: TaskLineStore) => Promise<Result>,
    timeoutMs = replyTimeoutMs,
  ): Promise<Result> {
    try {
      const { store } = await this.#open()
      const boxed = work(store).then((result) => ({ result }))
      // After a handler has blocked the event loop, the timer fires before the answer that arrived meanwhile is read.
      const answer =
        (await within(timeoutMs, boxed, this.#clock)) ?? (await within(timeoutMs / 10, boxed, this.#clock))
      if (answer === undefined)
        throw new AppError('STORE_UNAVAILABLE', 'the limit store did not answer in time')
      this.#onAnswer(store)
      return answer.result
    } catch (err) {
      this.#onFailure(err)
      throw err
    }
  }

  async close(): Promise<void> {
    this.#state = 'closed'
    const opened = await this.#opened.take()?.catch(() => null)
    this.#stopWatching?.()
    if (opened?.isOwned === true) await opened.store.stop()
  }

  #open(): Promise<OpenedLimitStore> {
    if (this.#state === 'closed') throw new AppError('STORE_UNAVAILABLE', 'the worker has stopped')
    return this.#opened.get()
  }

  async #tryStore(): Promise<boolean> {
    await this.call((store) => store.readRecord('probe')).catch(() => undefined)
    this.#probe = null
    return this.isUp
  }

  #onAnswer(store: TaskLineStore): void {
    if (this.#state === 'closed') return
    if (this.#state === 'down')
      this.outage = { endedAt: this.#clock.now(), ms: this.#clock.now() - this.#downSince }
    this.#state = 'up'
    if (this.#isReported) this.#logger.info('the limit store is reachable again')
    this.#isReported = false
    if (this.#clock.now() - this.#cleanedAt >= cleanUp.intervalMs) void this.#removeExpired(store)
  }

  #onFailure(err: unknown): void {
    if (this.#state === 'closed') return
    if (this.#state !== 'down') this.#downSince = this.#clock.now()
    this.#state = 'down'
    this.#failedAt = this.#clock.now()
    if (this.#isReported || this.#failedAt - this.#warnedAt < warningIntervalMs) return
    this.#isReported = true
    this.#warnedAt = this.#failedAt
    if (isUnusable(err)) this.#logger.error({ err }, 'the limit store cannot be used; limited tasks wait')
    else
      this.#logger.warn({ err }, 'the limit store is unreachable; limited tasks wait, and other tasks go on')
  }

  async #removeExpired(store: TaskLineStore): Promise<void> {
    this.#cleanedAt = this.#clock.now()
    try {
      while (this.isUp && (await store.removeExpired(cleanUp.batch)) >= cleanUp.batch);
    } catch (err) {
      this.#logger.debug({ err }, 'expired task limits were not deleted')
    }
  }
}
