import type { Clock } from '@celeriac/core'

/** Counts tasks that were sent to the broker and are not due yet. They may come back to any worker. */
export class AwayCount {
  readonly #clock: Clock
  readonly #bySecond = new Map<number, number>()
  #total = 0
  #prunedSecond = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  add(delayMs: number): void {
    this.#prune()
    const second = Math.ceil((this.#clock.now() + delayMs) / 1_000)
    this.#bySecond.set(second, (this.#bySecond.get(second) ?? 0) + 1)
    this.#total += 1
  }

  count(): number {
    this.#prune()
    return this.#total
  }

  #prune(): void {
    const current = Math.floor(this.#clock.now() / 1_000)
    if (current === this.#prunedSecond) return
    this.#prunedSecond = current
    for (const [second, count] of this.#bySecond) {
      if (second > current) continue
      this.#bySecond.delete(second)
      this.#total -= count
    }
  }
}
