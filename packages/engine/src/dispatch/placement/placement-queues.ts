import type { HeldCopy, Instant, Run } from '@celeriac/core'
import type { ReadyAttempt } from '../ready-attempt.ts'
import { queueKey } from './offers.ts'

/** A ready attempt for which a worker is sought. */
export interface PlacementEntry extends ReadyAttempt {
  run: Run
  readonly resourceClass: string
  readonly failedOn: readonly string[]
  readonly home: HeldCopy | null
  /** When its pool let it go. */
  readonly since: Instant
  declines: number
}

/** The attempts that no worker has at present, in one queue per resource class. A blocked queue costs one look. */
export class PlacementQueues {
  readonly #queues = new Map<string, PlacementEntry[]>()
  readonly #attemptIds = new Set<string>()

  get size(): number {
    return this.#attemptIds.size
  }

  has(attemptId: string): boolean {
    return this.#attemptIds.has(attemptId)
  }

  /** A new attempt goes to the end, and one that was declined gets its old place. */
  add(entry: PlacementEntry): void {
    // A retry that waits for another worker must not hold up the attempts that accept any.
    const key = queueKey(entry) + entry.failedOn.toSorted().join()
    const queue = this.#queues.get(key) ?? []
    const index = entry.declines === 0 ? -1 : queue.findIndex(({ since }) => since >= entry.since)
    queue.splice(index === -1 ? queue.length : index, 0, entry)
    this.#queues.set(key, queue)
    this.#attemptIds.add(entry.attemptId)
  }

  /** Removes attempts, the oldest first, for as long as `take` takes them. One that it leaves stops its queue. */
  drain(take: (entry: PlacementEntry) => boolean): void {
    const cursors = [...this.#queues].map(([key, queue]) => ({ key, queue, taken: 0 }))
    const sinceOf = ({ queue, taken }: (typeof cursors)[number]): Instant => queue[taken]?.since ?? Infinity
    cursors.sort((a, b) => sinceOf(b) - sinceOf(a))
    for (let cursor = cursors.pop(); cursor !== undefined; cursor = cursors.pop()) {
      const entry = cursor.queue[cursor.taken]
      if (entry === undefined) this.#queues.delete(cursor.key)
      else if (!take(entry)) cursor.queue.splice(0, cursor.taken)
      else {
        this.#attemptIds.delete(entry.attemptId)
        cursor.taken += 1
        const since = sinceOf(cursor)
        cursors.splice(cursors.findLastIndex((other) => sinceOf(other) >= since) + 1, 0, cursor)
      }
    }
  }

  keepOnly(isKept: (entry: PlacementEntry) => boolean): void {
    for (const [key, queue] of this.#queues) {
      for (const entry of queue) if (!isKept(entry)) this.#attemptIds.delete(entry.attemptId)
      this.#queues.set(
        key,
        queue.filter(({ attemptId }) => this.#attemptIds.has(attemptId)),
      )
    }
  }
}
