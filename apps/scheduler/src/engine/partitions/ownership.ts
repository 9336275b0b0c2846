import { partitionCount } from '@celeriac/core'

/** The engine knows the number of partitions only through this list and core's `partitionOf`. */
export const allPartitions: readonly number[] = Array.from({ length: partitionCount }, (_, index) => index)

/**
 * Records which partitions this scheduler owns.
 *
 * RabbitMQ decides: each partition's event queue has a single active consumer. The active consumer is not told so; it
 * finds out by receiving something. Schedulers therefore send a short-lived probe to every partition that they do not
 * own, once a second: whoever receives a probe (or anything else) on a partition that it does not own takes it over.
 *
 *   unowned ── delivery ──▶ claimed (epoch + 1 in the database) ──▶ runs loaded ──▶ owned
 *      ▲                                                                              │
 *      └──────── consumer lost · fenced by a newer epoch · handed over ◀──────────────┘
 *
 * The epoch fences: a scheduler that was stopped, cut off or slow and still believes that it owns the partition writes
 * under an old epoch, and the database refuses the whole batch.
 */
export class Ownership {
  readonly #epochs = new Map<number, number>()
  readonly #terms = new Map<number, number>()

  owns(partition: number): boolean {
    return this.#epochs.has(partition)
  }

  /** Returns the epoch under which the partition is owned, or −1, which the database never accepts. */
  epochOf(partition: number): number {
    return this.#epochs.get(partition) ?? -1
  }

  owned(): number[] {
    return [...this.#epochs.keys()].toSorted((a, b) => a - b)
  }

  takeOver(partition: number, epoch: number): void {
    this.#epochs.set(partition, epoch)
  }

  /** Terms number the subscriptions of a partition. What an earlier one delivered belongs to its successor. */
  termOf(partition: number): number {
    return this.#terms.get(partition) ?? 0
  }

  /** Notes that the subscription of the partition has ended. */
  nextTerm(partition: number): void {
    this.#terms.set(partition, this.termOf(partition) + 1)
  }

  giveUp(partition: number): boolean {
    return this.#epochs.delete(partition)
  }
}
