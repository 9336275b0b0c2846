import type { Instant } from '@celeriac/core'

/**
 * Admits the first calls of each task name in each second of the clock. Callers and workers count the same seconds, so
 * they mostly choose the same calls while the queue is short.
 */
export class Sampler {
  readonly #taken = new Map<string, number>()
  #second = 0

  admit(name: string, perSecond: number, at: Instant): boolean {
    const second = Math.floor(at / 1_000)
    // Calls are reported slightly out of order. A larger step back means that the clock was set.
    if (second > this.#second || second < this.#second - 1) {
      this.#second = second
      this.#taken.clear()
    }
    const taken = this.#taken.get(name) ?? 0
    if (taken >= perSecond) return false
    this.#taken.set(name, taken + 1)
    return true
  }
}
