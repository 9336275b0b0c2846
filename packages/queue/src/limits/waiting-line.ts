import type { Clock, Instant } from '@celeriac/core'
import { AwayCount } from './away-count.ts'
import type { LeaseLimit, RateLimit } from './task-limits.ts'

export interface LineHost<Waiter> {
  readonly clock: Clock
  /** Lets the waiter ask the store again. It stays in the line until it leaves or is denied. */
  wake(waiter: Waiter): void
  /** Moves the waiter to the broker, and makes it leave. */
  sendAway(waiter: Waiter, delayMs: number): void
  /** How long the waiter may stay away when its turn is not known. */
  chooseBackoffMs(waiter: Waiter): number
  onEmpty(): void
}

/** A delay at the broker can be a second too long, so the line holds the tasks that will start in about twice that. */
const held = { spanMs: 2_000, least: 2, most: 500 }
/** A worker that keeps passing a lease to its own tasks must not starve those in other workers for ever. */
const longestStayMs = 60_000
/** A rate's next turn is known, so a task need not stay for a distant one. */
const farTurnMs = 10_000
const poll = { leastMs: 20, mostMs: 500 }
const longestRateDelayMs = 3_600_000

/**
 * The tasks of one worker that wait for one key. Only the first asks the store: on a timer, or at once when this worker
 * frees a lease. Tasks beyond the next two seconds' worth wait at the broker until their estimated turn.
 */
export class WaitingLine<Waiter> {
  readonly limit: LeaseLimit | RateLimit
  readonly #host: LineHost<Waiter>
  readonly #waiters: { readonly waiter: Waiter; readonly since: Instant }[] = []
  /** The waiter that is asking the store. */
  #asker: Waiter | null = null
  #isFreed = false
  #cancelTimer: (() => void) | null = null
  #nextTurnAt: Instant = 0
  readonly #away: AwayCount
  /** Grants across the fleet, counted only while tasks wait here: an idle key is not a slow one. */
  #pace = { ms: 0, grants: 0 }
  #lastSample: { readonly at: Instant; readonly grants: number } | null = null

  constructor(limit: LeaseLimit | RateLimit, host: LineHost<Waiter>) {
    this.limit = limit
    this.#host = host
    this.#away = new AwayCount(host.clock)
  }

  get isEmpty(): boolean {
    return this.#waiters.length === 0
  }

  get hasRoom(): boolean {
    return this.#waiters.length < this.#capacity
  }

  noteGrants(grants: number): void {
    const [at, last] = [this.#host.clock.now(), this.#lastSample]
    this.#lastSample = { at, grants }
    if (last === null) return
    const pace = {
      ms: this.#pace.ms + at - last.at,
      grants: this.#pace.grants + Math.max(0, grants - last.grants),
    }
    // Old samples fade, so that the estimate follows a change.
    this.#pace = pace.grants >= 8 && pace.ms >= 1_000 ? { ms: pace.ms / 2, grants: pace.grants / 2 } : pace
  }

  noteNextTurn(waitMs: number): void {
    this.#nextTurnAt = this.#host.clock.now() + waitMs
  }

  join(waiter: Waiter): void {
    this.#waiters.push({ waiter, since: this.#host.clock.now() })
    this.#wakeLater()
  }

  /** The asker was denied and stays first. */
  keepWaiting(): void {
    this.#asker = null
    const [first] = this.#waiters
    if (first !== undefined && this.#host.clock.now() - first.since > longestStayMs)
      this.#host.sendAway(first.waiter, 1_000)
    for (const { waiter } of this.#waiters.slice(this.#capacity)) this.sendAway(waiter)
    if (this.#isFreed) this.wake()
    else this.#wakeLater()
  }

  leave(waiter: Waiter): void {
    const index = this.#waiters.findIndex((each) => each.waiter === waiter)
    if (index >= 0) this.#waiters.splice(index, 1)
    if (this.#asker === waiter) {
      this.#asker = null
      // The next one may be leaving too, in the loop that removes this one.
      queueMicrotask(() => this.wake())
    }
    if (!this.isEmpty) return
    this.#stopTimer()
    this.#lastSample = null
    this.#host.onEmpty()
  }

  wake(): void {
    const [first] = this.#waiters
    // The store may have denied the current asker just before the lease was freed.
    this.#isFreed = this.#asker !== null
    if (this.#asker !== null || first === undefined) return
    this.#stopTimer()
    this.#asker = first.waiter
    this.#host.wake(first.waiter)
  }

  /** Sends a task to the broker until the tasks before it have had their turns. */
  sendAway(waiter: Waiter): void {
    const now = this.#host.clock.now()
    const aheadMs = (this.#away.count() + Math.min(this.#waiters.length, this.#capacity)) * this.#paceMs
    const turnMs = Math.max(0, this.#nextTurnAt - now) + aheadMs - held.spanMs / 2
    // The pace of a lease is a guess, so the backoff bounds its wait.
    let delayMs = this.#host.chooseBackoffMs(waiter)
    if (this.limit.kind === 'rate') delayMs = Math.min(turnMs, longestRateDelayMs)
    // Without a task in the line, nobody has measured the pace.
    else if (!this.isEmpty) delayMs = Math.min(turnMs, delayMs)
    delayMs = Math.max(1_000, delayMs)
    // A task that returns before its turn only comes to look. If it counted as ahead of others, turns would go unused.
    if (this.limit.kind !== 'rate' || turnMs <= longestRateDelayMs) this.#away.add(delayMs)
    this.#host.sendAway(waiter, delayMs)
  }

  /** The expected time between two starts. Until it is measured, a lease is assumed to pass quickly. */
  get #paceMs(): number {
    return this.limit.kind === 'rate'
      ? this.limit.intervalMs
      : (this.#pace.ms + poll.leastMs) / (this.#pace.grants + 1)
  }

  get #capacity(): number {
    if (this.#nextTurnAt - this.#host.clock.now() > farTurnMs) return 0
    return Math.min(held.most, Math.max(held.least, Math.ceil(held.spanMs / this.#paceMs)))
  }

  #wakeLater(): void {
    if (this.#asker !== null || this.#cancelTimer !== null || this.isEmpty) return
    const { clock } = this.#host
    const delayMs =
      this.limit.kind === 'rate'
        ? Math.max(0, Math.floor(this.#nextTurnAt - clock.now()) - 2)
        : Math.min(poll.mostMs, Math.max(poll.leastMs, Math.round(this.#paceMs / 4)))
    this.#cancelTimer = clock.after(delayMs, () => this.wake())
  }

  #stopTimer(): void {
    this.#cancelTimer?.()
    this.#cancelTimer = null
  }
}
