import type { ExecutorPace } from '@celeriac/contracts'
import { reserveFor, sumOf } from '@celeriac/core'
import type { Clock, ExecutorStanding, Instant, OperatorTask, PlanOperator } from '@celeriac/core'
import type { PoolLine } from './pool-line.ts'

/** The reserve may grow by as much work as the workers get through in this time. */
const windowMs = 100
/** An operator is very short if its result is here this soon after its start. */
const shortMs = 250

interface End {
  readonly at: Instant
  readonly operator: PlanOperator
}

/** Measures how fast very short operators end. Slots would idle most of the time if each waited for a round trip. */
export class Pace {
  readonly #clock: Clock
  #ends: End[] = []

  constructor(clock: Clock) {
    this.#clock = clock
  }

  ended(operator: PlanOperator, { startedAt, finishedAt }: OperatorTask): void {
    if (startedAt !== null && finishedAt !== null && finishedAt - startedAt <= shortMs)
      this.#ends.push({ at: this.#clock.now(), operator })
  }

  measure(lines: readonly PoolLine[]): ExecutorPace[] {
    const since = this.#clock.now() - windowMs
    this.#ends = this.#ends.filter(({ at }) => at > since)
    return Array.from(new Set(lines.map(({ operator }) => operator.executor)), (executor) => {
      const ends = this.#ends.filter(({ operator }) => operator.executor === executor)
      const own = lines.filter(({ operator }) => operator.executor === executor)
      return {
        executor,
        ended: ends.length,
        short: [...new Set(ends.map(({ operator }) => operator.algoName))],
        waiting: own.flatMap((line) => line.heldAlgorithms),
      }
    })
  }
}

/**
 * The reserve follows the pace for a pool that has the executor to itself, unless an algorithm waits that may take hours.
 * All schedulers must use the same reserve, or the one with the smallest would never find a free place.
 */
export function reserveAt(
  paces: readonly ExecutorPace[],
  { executor, slots, pools }: ExecutorStanding,
): number {
  const own = paces.filter((pace) => pace.executor === executor)
  const short = new Set(own.flatMap((pace) => pace.short))
  const isAlone = pools.filter(({ wanted }) => wanted > 0).length === 1
  const isShort = own.every(({ waiting }) => waiting.every((name) => short.has(name)))
  return reserveFor(slots) + (isAlone && isShort ? sumOf(own, ({ ended }) => ended) : 0)
}
