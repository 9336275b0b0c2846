import { artifactStoreCommand, readStoreId } from '@celeriac/artifacts'
import type { Topology } from '@celeriac/broker'
import { messageOf, type Broker, type Clock, type JsonObject } from '@celeriac/core'
import { every, type Logger } from '@celeriac/runtime'

export interface StoreGuardDeps {
  readonly broker: Pick<Broker, 'depths'>
  readonly topology: Topology
  readonly clock: Clock
  readonly logger: Logger
  /** The artifact root in the worker's own settings. Attempts use the scheduler's root, which may differ. */
  readonly ownRoot: string
  /** Called with the reason to take no work, or with undefined when work can resume. */
  readonly onChange: (problem: string | undefined) => void
}

const recheckMs = 5_000
/** Schedulers answer a new worker within milliseconds, unless they are too old to announce their store. */
const announcementWaitMs = 3_000

/**
 * Stops operators and predictions while the worker does not see the artifact store that the schedulers announce. Without
 * an announcement there is nothing to compare, and the worker takes work.
 */
export class StoreGuard {
  problem: string | undefined
  readonly commands = { [artifactStoreCommand]: (given: JsonObject) => this.#onAnnouncement(given) }
  readonly #deps: StoreGuardDeps
  #announced: { readonly root: string; readonly id: string } | null = null
  #isChecking = false
  #cancelTimer?: () => void

  constructor(deps: StoreGuardDeps) {
    this.#deps = deps
  }

  /** Call it before the worker starts. If the store is in doubt, queued work is left alone until a scheduler answers. */
  async holdIfUnsure(): Promise<void> {
    const { broker, topology, ownRoot } = this.#deps
    if ((await readStoreId(ownRoot).catch(() => null)) !== null) return
    const [events] = await broker.depths([topology.eventQueue(0)]).catch(() => [])
    if ((events?.consumers ?? 0) > 0) this.#set('waiting for a scheduler to announce its artifact store')
  }

  /** Call it once the worker has announced itself. */
  start(): void {
    this.#cancelTimer ??= this.#deps.clock.after(announcementWaitMs, () => this.#set(undefined))
  }

  stop(): void {
    this.#cancelTimer?.()
  }

  async #onAnnouncement({ root, id }: JsonObject): Promise<null> {
    if (typeof root !== 'string' || typeof id !== 'string') return null
    if (this.#announced === null) {
      this.#cancelTimer?.()
      this.#cancelTimer = every(recheckMs, this.#deps.clock, () => void this.#check())
    }
    this.#announced = { root, id }
    await this.#check()
    return null
  }

  /** Checks never overlap, because each read from a hung mount would occupy another thread of the pool. */
  async #check(): Promise<void> {
    if (this.#isChecking || this.#announced === null) return
    const { root, id } = this.#announced
    this.#isChecking = true
    const cause = await readStoreId(root).then(
      (seen) =>
        seen === id ? null : seen === null ? 'it is not mounted here' : 'this path holds another store',
      messageOf,
    )
    this.#isChecking = false
    const problem =
      cause === null
        ? undefined
        : `this worker does not see the scheduler's artifact store ${root} (${cause}); mount the same storage at that path`
    if (problem !== undefined && problem !== this.problem)
      this.#deps.logger.error({ reason: problem }, 'taking no operators or predictions')
    this.#set(problem)
  }

  #set(problem: string | undefined): void {
    if (problem === this.problem) return
    this.problem = problem
    this.#deps.onChange(problem)
  }
}
