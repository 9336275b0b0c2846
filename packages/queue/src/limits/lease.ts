import type { Clock, Instant, LeaseRequest } from '@celeriac/core'
import type { ChurnMap } from '@celeriac/runtime'
import type { LeaseThread } from './lease-thread.ts'
import type { StoreLink } from './store-link.ts'
import type { LeaseLimit } from './task-limits.ts'

export interface LeaseDeps {
  readonly link: StoreLink
  readonly clock: Clock
  readonly leaseMs: number
  readonly thread: LeaseThread | null
  /** All leases that the worker is renewing. */
  readonly leases: ChurnMap<Lease, Lease>
  /** The worker does not stop before this work has ended. */
  track(work: Promise<unknown>): void
}

export interface Grant {
  readonly holder: string
  /** When the worker sent the request that the store granted. */
  readonly askedAt: Instant
}

export interface LeaseListener {
  /** The lease will run out soon, or already has: the handler must be ended. */
  onLost(): void
  /** The lease has run out while it was in use, so another task may have started. */
  onExpired(): void
}

/** A failing renewal gives up so late that only the handler's time to end is left. The default lease outlasts an outage of 35 s. */
function timingOf(leaseMs: number): Record<'renewMs' | 'retryMs' | 'timeoutMs' | 'giveUpMs', number> {
  const retryMs = Math.min(leaseMs / 12, 1_000)
  const timeoutMs = Math.min(leaseMs / 6, 3_000)
  const endingMs = Math.min(leaseMs / 6, 5_000)
  return { renewMs: leaseMs / 4, retryMs, timeoutMs, giveUpMs: leaseMs - retryMs - timeoutMs - endingMs }
}

/** One place under a limit, renewed from its grant until `end`. Times count from the request, so they err early. */
export class Lease {
  readonly limit: LeaseLimit
  readonly #request: LeaseRequest
  readonly #deps: LeaseDeps
  readonly #listener: LeaseListener
  readonly #timing: ReturnType<typeof timingOf>
  #confirmedAt: Instant
  #renewal: Promise<void> | null = null
  #cancelTimer?: () => void
  #isEnded = false

  constructor(limit: LeaseLimit, { holder, askedAt }: Grant, deps: LeaseDeps, listener: LeaseListener) {
    const { clock, leaseMs } = deps
    this.limit = limit
    this.#request = { key: limit.key, max: limit.max, holder, leaseMs }
    this.#deps = deps
    this.#listener = listener
    this.#timing = timingOf(leaseMs)
    this.#confirmedAt = askedAt
    deps.leases.set(this, this)
    this.#renewAfter(askedAt + this.#timing.renewMs - clock.now())
  }

  /** Whether enough of the lease is left to start a handler. */
  get isFresh(): boolean {
    return this.#measureAgeMs() < this.#timing.giveUpMs
  }

  /** Stops the renewals, and calls `release` when none is under way: one that overtook the release would take the lease again. */
  end(release: () => void): void {
    if (this.#isEnded) return
    if (this.#measureAgeMs() >= this.#deps.leaseMs) this.#listener.onExpired()
    this.stopRenewing()
    if (this.#renewal === null) release()
    else this.#deps.track(this.#renewal.then(release))
  }

  stopRenewing(): void {
    this.#isEnded = true
    this.#cancelTimer?.()
    this.#deps.leases.delete(this)
    this.#deps.thread?.drop(this.#request)
  }

  readonly #confirm = (askedAt: Instant): void => {
    const previous = this.#confirmedAt
    if (askedAt - previous >= this.#deps.leaseMs) this.#listener.onExpired()
    this.#confirmedAt = Math.max(previous, askedAt)
  }

  #measureAgeMs(): number {
    const { clock, thread } = this.#deps
    if (clock.now() - this.#confirmedAt >= this.#timing.renewMs) thread?.collect()
    return clock.now() - this.#confirmedAt
  }

  #renewAfter(delayMs: number): void {
    if (this.#isEnded) return
    this.#deps.thread?.keep(this.#request, this.#deps.clock.now(), this.#confirm)
    this.#cancelTimer = this.#deps.clock.after(
      Math.max(0, delayMs),
      () => void (this.#renewal = this.#renew()),
    )
  }

  /** Goes on after a loss, so that a handler that ignores its signal counts against the limit again as soon as it can. */
  async #renew(): Promise<void> {
    const { link, clock, leaseMs } = this.#deps
    const askedAt = clock.now()
    if (this.#measureAgeMs() >= leaseMs) this.#listener.onExpired()
    const answer = await link
      .call((store) => store.acquireLease(this.#request), this.#timing.timeoutMs)
      .catch(() => null)
    if (this.#isEnded) return
    if (answer?.isGranted === true) {
      this.#confirm(askedAt)
      return this.#renewAfter(this.#timing.renewMs)
    }
    if (answer !== null) this.#listener.onExpired()
    if (answer !== null || !this.isFresh) this.#listener.onLost()
    this.#renewAfter(this.#timing.retryMs)
  }
}
