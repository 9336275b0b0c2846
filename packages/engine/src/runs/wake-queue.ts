import type { EngineEvent, Instant } from '@celeriac/core'

export interface DueWake {
  readonly at: Instant
  readonly runId: string
  readonly event: EngineEvent
}

/** A priority queue of future events, earliest first: a binary heap. Stale entries stay in it until due. */
export class WakeQueue {
  readonly #heap: DueWake[] = []

  get size(): number {
    return this.#heap.length
  }

  /** When the earliest entry is due; null when empty. */
  nextAt(): Instant | null {
    return this.#heap[0]?.at ?? null
  }

  add(wake: DueWake): void {
    let index = this.#heap.length
    while (index > 0) {
      const parent = (index - 1) >> 1
      const above = this.#heap[parent]
      if (above === undefined || above.at <= wake.at) break
      this.#heap[index] = above
      index = parent
    }
    this.#heap[index] = wake
  }

  /** Removes and returns all that is due at `now`, in order. */
  takeDue(now: Instant): DueWake[] {
    const due: DueWake[] = []
    for (let first = this.#heap[0]; first !== undefined && first.at <= now; first = this.#heap[0]) {
      due.push(first)
      this.#removeFirst()
    }
    return due
  }

  #removeFirst(): void {
    const last = this.#heap.pop()
    if (last === undefined || this.#heap.length === 0) return
    let index = 0
    for (;;) {
      const left = 2 * index + 1
      const child = this.#at(left + 1) < this.#at(left) ? left + 1 : left
      const below = this.#heap[child]
      if (below === undefined || below.at >= last.at) break
      this.#heap[index] = below
      index = child
    }
    this.#heap[index] = last
  }

  #at(index: number): Instant {
    return this.#heap[index]?.at ?? Infinity
  }
}
