import type { Clock, Instant } from '@celeriac/core'

interface Timer {
  readonly dueAt: Instant
  readonly action: () => void
}

/** A clock that moves only when it is told to. Its timers do not keep the process alive. */
export class TestClock implements Clock {
  #now: Instant
  readonly #timers = new Set<Timer>()

  constructor(now: Instant) {
    this.#now = now
  }

  now(): Instant {
    return this.#now
  }

  after(delayMs: number, action: () => void): () => void {
    const timer = { dueAt: this.#now + Math.max(0, Math.ceil(delayMs)), action }
    this.#timers.add(timer)
    return () => void this.#timers.delete(timer)
  }

  /** Infinity without a timer. */
  get nextDueAt(): Instant {
    let next = Infinity
    for (const { dueAt } of this.#timers) next = Math.min(next, dueAt)
    return next
  }

  /** Runs the timers that are due by then. They run late if the instant is after `nextDueAt`. */
  moveTo(instant: Instant): void {
    this.#now = instant
    for (const timer of [...this.#timers].filter(({ dueAt }) => dueAt <= instant))
      if (this.#timers.delete(timer)) timer.action()
  }
}
