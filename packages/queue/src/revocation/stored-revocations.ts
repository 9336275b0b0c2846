import { isAppError, type Instant } from '@celeriac/core'
import { backoffMs } from '@celeriac/runtime'
import { OnFirstUse } from '../app/on-first-use.ts'
import type { ResultBackend, Revocation, RevocationStore } from '../result/result-backend.ts'
import { findRevocationRecord, isSharedBackend } from '../result/revocation-records.ts'
import { Abandoned, retryBackoff } from '../worker/delivery/patience.ts'
import type { WorkerNode } from '../worker/node/worker-node.ts'
import { listEarlierIds } from '../canvas/replaced-calls.ts'
import type { PlainTask } from '../worker/plain/plain-task.ts'
import type { TaskApp } from '../worker/plain/app/task-app.ts'

const listIds = ({ call }: PlainTask): readonly string[] => [
  call.id,
  ...listEarlierIds(call).flatMap(({ ids }) => ids),
]

/**
 * Keeps a worker's revoked ids as complete as the store, so that a call needs no round trip. The store is read at the start,
 * and again whenever broadcasts may have been missed. Until it has been read, each call is looked up there before it starts.
 */
export class StoredRevocations {
  readonly #node: WorkerNode
  readonly #app: TaskApp
  readonly #own: OnFirstUse<ResultBackend> | null
  readonly #hasStore: boolean
  readonly #onRead: () => void
  #logged: ReadonlyMap<string, Revocation> = new Map()
  #isComplete = false
  /** Grows whenever a reading that is under way becomes useless. */
  #epoch = 0
  #state: 'new' | 'started' | 'stopped' = 'new'
  #cancelRetry?: () => void

  /** `onRead` must check the calls that wait for a slot, because they are no longer looked up. */
  constructor(node: WorkerNode & { readonly app: TaskApp }, onRead: () => void) {
    this.#onRead = onRead
    this.#node = node
    this.#app = node.app
    const create = node.app.revocations?.createOwnBackend ?? null
    this.#own =
      create &&
      new OnFirstUse(async () => {
        const backend = create()
        await backend.start()
        return backend
      })
    this.#hasStore = create !== null || node.app.backend.openRevocations !== undefined
  }

  /** Resolves when the store is read or the memory is full. The rest, or a store that is unreachable, is read later. */
  async start(): Promise<void> {
    if (this.#state !== 'new' || !this.#hasStore) return
    this.#state = 'started'
    await new Promise<void>((resolve) => void this.#load(this.#interrupt(), 0, resolve).then(resolve))
  }

  async stop(): Promise<void> {
    this.#state = 'stopped'
    this.#interrupt()
    const own = await this.#own?.take()?.catch(() => undefined)
    await own?.stop()
  }

  /** Follows the subscription to remote control. Broadcasts that are sent while it is lost never arrive. */
  onListening(isListening: boolean): void {
    if (this.#state !== 'started') return
    const epoch = this.#interrupt()
    if (isListening) void this.#load(epoch, 0)
  }

  /** Tells whether the worker's memory may lack a revocation of this task. */
  needsLookUp(task: PlainTask): boolean {
    const knowsAll = (this.#isComplete || !this.#hasStore) && !this.#node.revoked.hasDropped
    return (!knowsAll && listIds(task).some((id) => this.#mayBeStored(id))) || this.#mayHaveRecord(task)
  }

  /** Adds what is stored about the task to the worker's memory. It waits for an unreachable store until the worker ends. */
  async lookUp(task: PlainTask): Promise<void> {
    const { revoked, patience } = this.#node
    const { id } = task
    const at = this.#mayHaveRecord(task) ? await findRevocationRecord(this.#app.backend, id) : null
    try {
      for (const each of listIds(task)) {
        const stored = this.#mayBeStored(each) ? await patience.call(() => this.#find(each)) : null
        if (stored !== null) revoked.learn(stored)
      }
    } catch (err) {
      if (!(err instanceof Abandoned)) this.#reportUnusable(err)
    }
    if (at !== null) revoked.learn({ id, at, isReplaced: false })
  }

  /** Stores a revocation whose sender has only broadcast it, as Celery does. Never rejects. */
  async keep(ids: readonly string[], at: Instant): Promise<void> {
    if (this.#state !== 'started' || ids.length === 0) return
    try {
      await (await this.#open())?.add(ids.map((id) => ({ id, at, isReplaced: false })))
    } catch (err) {
      this.#node.logger.warn({ err }, 'a revocation was not stored; only running workers know of it')
    }
  }

  #mayBeStored(id: string): boolean {
    return (this.#hasStore && !this.#isComplete) || this.#node.revoked.mayHaveDropped(id)
  }

  #mayHaveRecord({ call, limited }: PlainTask): boolean {
    return (call.eta !== null || (limited?.waits ?? 0) > 0) && isSharedBackend(this.#app.backend)
  }

  async #find(id: string): ReturnType<RevocationStore['find']> {
    if (!this.#mayBeStored(id)) return null
    const stored = (await (await this.#open())?.find(id)) ?? null
    return stored ?? (this.#node.revoked.mayHaveDropped(id) ? this.#findLogged(id) : null)
  }

  /** The log can only be read as a whole, so a worker with too many revocations to remember keeps its last reading. */
  async #findLogged(id: string): Promise<Revocation | null> {
    if (!this.#logged.has(id)) {
      const { revocations } = await this.#node.revocationLog.read()
      this.#logged = new Map(revocations.map((each) => [each.id, each]))
    }
    return this.#logged.get(id) ?? null
  }

  #interrupt(): number {
    this.#cancelRetry?.()
    this.#isComplete = false
    return ++this.#epoch
  }

  /** Never rejects. */
  async #load(epoch: number, tries: number, onFull?: () => void): Promise<void> {
    const { revoked, clock, logger } = this.#node
    try {
      for await (const page of (await this.#open())?.pages() ?? []) {
        if (epoch !== this.#epoch) return
        for (const revocation of page) if (!revoked.learnIfRoom(revocation)) onFull?.()
      }
    } catch (err) {
      if (epoch !== this.#epoch) return
      if (isAppError(err) && err.retryable && err.details['refusal'] !== 'NOPERM') {
        if (tries === 0) logger.warn({ err }, 'the stored revocations cannot be read; tasks wait for them')
        this.#cancelRetry = clock.after(
          backoffMs(retryBackoff, tries),
          () => void this.#load(epoch, tries + 1),
        )
        return
      }
      this.#reportUnusable(err)
    }
    if (epoch !== this.#epoch) return
    this.#isComplete = true
    this.#onRead()
  }

  #reportUnusable(err: unknown): void {
    this.#node.logger.error(
      { err },
      "the stored revocations cannot be read, so a revoked call may run; check this worker's access to the store",
    )
  }

  async #open(): Promise<RevocationStore | undefined> {
    if (this.#state === 'stopped') return undefined
    const { backend, revocations } = this.#app
    const scope = revocations?.scope ?? { prefix: this.#node.topology.prefix, keepMs: null }
    return ((await this.#own?.get()) ?? backend).openRevocations?.(scope)
  }
}
