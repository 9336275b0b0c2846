import { initialLayout, runHash, servedPartitions, type PartitionLayout } from '@celeriac/core'
import { RecentMap } from '@celeriac/runtime'

export const initialPartitions: readonly number[] = servedPartitions(initialLayout)

const rememberedRuns = 50_000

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
  readonly #located = new RecentMap<string, number>(rememberedRuns)
  #layout = initialLayout
  #served = initialPartitions

  get layout(): PartitionLayout {
    return this.#layout
  }

  /** The partitions that need an owner. */
  get served(): readonly number[] {
    return this.#served
  }

  /** No count is forgotten, even if the database fails over to an earlier state, since its partitions may be owned. */
  follow({ count, counts }: PartitionLayout): void {
    this.#layout = { count, counts: [...new Set([...this.#layout.counts, ...counts])] }
    this.#served = servedPartitions(this.#layout)
  }

  /** Lists the partitions in which a run can be, without asking the database. */
  candidatesFor(runId: string): readonly number[] {
    const located = this.#located.get(runId)
    if (located !== undefined) return [located]
    const hash = runHash(runId)
    return this.#layout.counts.map((count) => hash % count)
  }

  mayOwn(runId: string): boolean {
    return this.candidatesFor(runId).some((partition) => this.owns(partition))
  }

  /** Remembers what the database said, so that the heartbeats about a peer's run cost one query and not one each. */
  locate(runId: string, partition: number): void {
    this.#located.set(runId, partition)
  }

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
