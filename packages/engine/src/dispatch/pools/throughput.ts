import type { PoolReport } from '@celeriac/contracts'
import { reserveFor, sumOf } from '@celeriac/core'
import type { Clock, ExecutorUsage, Instant, OperatorTask, PlanOperator } from '@celeriac/core'

/** The reserve may grow by as much work as the workers get through in this time. */
const windowMs = 100
/** An operator is very short if its result is here this soon after its start. */
const shortMs = 250
/** An operator is brief if it ends before a worker would lease it by default. Its algorithm then counts as brief for as long. */
const briefMs = 600_000
/** A busy worker without leases takes this many operators from the queue in advance. */
const prefetchedPerWorker = 2

export type Throughput = PoolReport['paces'][number]

/** Measures how fast very short operators end. Slots would idle most of the time if each waited for a round trip. */
export class ThroughputMeter {
  readonly #clock: Clock
  readonly #briefUntil = new Map<string, Instant>()
  #ends: { readonly at: Instant; readonly operator: PlanOperator }[] = []

  constructor(clock: Clock) {
    this.#clock = clock
  }

  ended(operator: PlanOperator, { startedAt, finishedAt }: OperatorTask): void {
    if (startedAt === null || finishedAt === null) return
    const tookMs = finishedAt - startedAt
    if (tookMs <= briefMs) this.#briefUntil.set(operator.algoName, this.#clock.now() + briefMs)
    else this.#briefUntil.delete(operator.algoName)
    if (tookMs <= shortMs) this.#ends.push({ at: this.#clock.now(), operator })
  }

  measure(
    queues: readonly { operator: PlanOperator; heldByAlgorithm: ReadonlyMap<string, number> }[],
  ): Throughput[] {
    const since = this.#clock.now() - windowMs
    this.#ends = this.#ends.filter(({ at }) => at > since)
    for (const [name, until] of this.#briefUntil)
      if (until <= this.#clock.now()) this.#briefUntil.delete(name)
    return Array.from(new Set(queues.map(({ operator }) => operator.executor)), (executor) => {
      const ends = this.#ends.filter(({ operator }) => operator.executor === executor)
      const own = queues.filter(({ operator }) => operator.executor === executor)
      return {
        executor,
        ended: ends.length,
        short: [...new Set(ends.map(({ operator }) => operator.algoName))],
        brief: [...this.#briefUntil.keys()],
        waiting: own.flatMap((queue) => [...queue.heldByAlgorithm.keys()]),
      }
    })
  }
}

/**
 * The reserve follows the throughput for a pool that has the executor to itself, unless an algorithm waits that may take hours.
 * All schedulers must use the same reserve, or the one with the smallest would never find a free slot.
 */
export function sizeReserve(
  throughputs: readonly Throughput[],
  { executor, slots, pools }: ExecutorUsage,
  workers: number,
): number {
  const own = throughputs.filter((throughput) => throughput.executor === executor)
  const allWaitingAre = (speed: 'short' | 'brief'): boolean => {
    const known = new Set(own.flatMap((throughput) => throughput[speed]))
    return own.every(({ waiting }) => waiting.every((name) => known.has(name)))
  }
  const isAlone = pools.filter(({ wanted }) => wanted > 0).length === 1
  // One operator must be left for a worker with a free slot when all the others have taken theirs in advance.
  const forPrefetch = allWaitingAre('brief') ? prefetchedPerWorker * (workers - 1) + 1 : 0
  return (
    Math.max(reserveFor(slots), forPrefetch) +
    (isAlone && allWaitingAre('short') ? sumOf(own, ({ ended }) => ended) : 0)
  )
}
