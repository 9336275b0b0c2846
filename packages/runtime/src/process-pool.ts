import { AppError, type Clock } from '@celeriac/core'
import { backoffMs, type Backoff } from './waiting.ts'

/** A process or thread that does one job at a time. It counts as busy until it is ready for the first one. */
export interface PooledChild {
  readonly state: 'busy' | 'idle' | 'retiring' | 'dead'
  kill(): void
}

export interface ChildRequest<Child> {
  /** Urgent requests are served before all others. @default false */
  readonly isUrgent?: boolean
  /** Tells whether an idle child will do. @default any child will do */
  readonly accepts?: (child: Child) => boolean
  /** Chooses among several idle children that will do. @default the one that has been idle longest */
  readonly prefers?: (child: Child) => boolean
  onChild(child: Child): void
  onUnavailable(error: AppError): void
}

/**
 * Keeps a number of children alive and lends them out, for one job each. Subclasses start them and talk to them.
 * - A request waits until a child that will do is idle. Urgent requests come first, the others in order of arrival.
 * - A child that goes is replaced at once. After a failed start the pool pauses first, so that it never spins.
 */
export abstract class ProcessPool<Child extends PooledChild> {
  /** A subclass adds each child here. It stays until it is gone for good, also when it is already replaced. */
  protected readonly members = new Set<Child>()
  protected isStopped = false
  /** A subclass counts failed starts here. The next child that is idle resets the count. */
  protected failedStarts = 0
  readonly #clock: Clock
  readonly #backoff: Backoff
  readonly #idle = new Set<Child>()
  readonly #urgent = new Set<ChildRequest<Child>>()
  readonly #waiting = new Set<ChildRequest<Child>>()
  readonly #emptied: (() => void)[] = []
  #cancelRefill: (() => void) | null = null

  constructor(clock: Clock, backoff: Backoff) {
    this.#clock = clock
    this.#backoff = backoff
  }

  /** The number of requests that wait for a child. */
  get waiting(): number {
    return this.#urgent.size + this.#waiting.size
  }

  /** Fails the requests that wait and kills all children. Resolves when no child is left. */
  async stop(): Promise<void> {
    this.isStopped = true
    this.#cancelRefill?.()
    this.#cancelRefill = null
    this.failWaiting(new AppError('EXECUTOR_UNAVAILABLE', 'the executor was stopped'))
    for (const child of this.members) child.kill()
    if (this.members.size > 0) await new Promise<void>((resolve) => this.#emptied.push(resolve))
  }

  /** Asks for a child. The returned function takes the request back while it waits. */
  acquire(request: ChildRequest<Child>): () => void {
    const queue = request.isUrgent === true ? this.#urgent : this.#waiting
    if (this.isStopped)
      request.onUnavailable(new AppError('EXECUTOR_UNAVAILABLE', 'the executor is not started'))
    else if (!this.#lendTo(request)) queue.add(request)
    this.onChange()
    return () => {
      if (queue.delete(request)) this.onChange()
    }
  }

  /** Takes back a child that was not used after all. */
  giveBack(child: Child): void {
    if (child.state !== 'idle') return
    if (!this.#lend(child, this.#urgent) && !this.#lend(child, this.#waiting)) this.#idle.add(child)
    this.onChange()
  }

  /** Replaces a child that must not be used again. */
  remove(child: Child): void {
    child.kill()
    this.refill()
  }

  /** Starts as many children as are missing. */
  protected abstract startMissing(): void

  /** Is called when the children or the requests that wait may have changed. */
  protected onChange(): void {}

  /** The children that can still get a job. */
  protected get live(): readonly Child[] {
    return [...this.members].filter(({ state }) => state === 'busy' || state === 'idle')
  }

  protected onIdle(child: Child): void {
    this.failedStarts = 0
    this.giveBack(child)
  }

  protected onGone(child: Child): void {
    this.#idle.delete(child)
    this.members.delete(child)
    this.refill()
    this.onChange()
    if (this.members.size === 0) for (const resolve of this.#emptied.splice(0)) resolve()
  }

  protected refill(): void {
    if (this.isStopped || this.#cancelRefill !== null) return
    if (this.failedStarts === 0) return this.startMissing()
    this.#cancelRefill = this.#clock.after(backoffMs(this.#backoff, this.failedStarts - 1), () => {
      this.#cancelRefill = null
      this.startMissing()
    })
  }

  protected failWaiting(error: AppError): void {
    const requests = [...this.#urgent, ...this.#waiting]
    this.#urgent.clear()
    this.#waiting.clear()
    for (const request of requests) request.onUnavailable(error)
  }

  #lendTo(request: ChildRequest<Child>): boolean {
    let chosen: Child | null = null
    for (const child of this.#idle) {
      // A child that is dying stays in the set until its last output is read.
      if (child.state !== 'idle' || request.accepts?.(child) === false) continue
      chosen ??= child
      if (request.prefers?.(child) === false) continue
      chosen = child
      break
    }
    if (chosen === null) return false
    this.#idle.delete(chosen)
    request.onChild(chosen)
    return true
  }

  #lend(child: Child, queue: Set<ChildRequest<Child>>): boolean {
    for (const request of queue) {
      if (request.accepts?.(child) === false) continue
      queue.delete(request)
      request.onChild(child)
      return true
    }
    return false
  }
}
