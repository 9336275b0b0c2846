import {
  connectionsOf,
  executedOperator,
  isInFlightTaskState,
  noResources,
  poolNameOf,
  sumOf,
  type Requirements,
  workerDemandOf,
} from '@celeriac/core'
import { resourceClassKey } from '../dispatch/placement/offers.ts'
import type { Dispatcher } from '../dispatch/dispatcher.ts'
import type { DispatchDeps } from '../dispatch/ready-attempt.ts'

/** The operators of one partition and resource class that have a worker or need one. */
export interface ClassDemand extends Requirements {
  readonly partition: number
  /** It is fractional when several classes or partitions share what is left of a pool's limit. */
  waiting: number
  running: number
}

/** This scheduler's use of one pool with a limit. */
interface LimitedPool {
  readonly limit: number
  inFlight: number
  /** One entry for each operator that waits for its turn. */
  readonly held: ClassDemand[]
}

/**
 * Counts the operators of the runs in memory. Queue depth cannot do this: an operator that waits for placement is in no
 * queue, and neither is one that was prefetched or leased.
 *
 * A pool holds operators back for two reasons. Those that lack a free slot count, or a fleet of zero would never grow.
 * Those beyond the pool's limit do not, because more workers would not start them.
 */
export function countDemand(
  state: Pick<DispatchDeps, 'cache' | 'poolSources'> & { readonly dispatcher: Dispatcher },
): ClassDemand[] {
  const { pools } = state.dispatcher
  const defined = state.poolSources?.defined()
  const classes = new Map<string, ClassDemand>()
  const limited = new Map<string, LimitedPool>()
  for (const { run } of state.cache.all())
    for (const { ordinal, state: taskState } of run.tasks) {
      const written = run.plan.operators[ordinal]
      if (!isInFlightTaskState(taskState) || written === undefined) continue
      const operator = executedOperator(written)
      // Plain tasks take no operator slot.
      if (operator.task !== undefined) continue
      const { executor } = operator
      const resources = workerDemandOf(operator)
      const { id, partition } = run.head
      const connections = connectionsOf(operator, run.head)
      const classKey = `${partition}/${resourceClassKey({ operator, connections })}`
      const empty = { partition, executor, resources, connections, waiting: 0, running: 0 }
      const demand = getOrAdd(classes, classKey, empty)
      const name = poolNameOf(run, operator)
      const limit = defined?.get(name)?.maxRunning ?? null
      if (limit !== null) {
        const pool = getOrAdd(limited, name, { limit, inFlight: 0, held: [] })
        // A task that is not committed yet has not reached its pool, and must not count as let through.
        if (taskState === 'ready' && !pools.hasAdmitted(id, ordinal)) {
          pool.held.push(demand)
          continue
        }
        pool.inFlight += 1
      }
      demand[taskState === 'running' ? 'running' : 'waiting'] += 1
    }
  for (const [name, { limit, inFlight, held }] of limited) {
    // The limit spans all executors and schedulers, so each scheduler takes its share of the room that is left.
    const usage = (pools.usage ?? []).flatMap((each) => each.pools).filter(({ pool }) => pool.name === name)
    const allInFlight = sumOf(usage, ({ running }) => running)
    const allHeld = sumOf(usage, ({ waiting }) => waiting)
    const room = Math.max(0, limit - Math.max(inFlight, allInFlight))
    const share = Math.min(1, room / Math.max(held.length, allHeld))
    for (const demand of held) demand.waiting += share
  }
  return [...classes.values()]
}

function getOrAdd<T>(map: Map<string, T>, key: string, initial: T): T {
  if (!map.has(key)) map.set(key, initial)
  return map.get(key) ?? initial
}

export const unrestricted = 'any'

/** For example `cpu=4,memory=2048Mi,gpu=1,label:card=a100,connection:shop`. */
export function describeClass({ resources = noResources, connections }: Requirements): string {
  const { milliCpu, memoryMib, gpu, labels } = resources
  const parts = [
    ...(milliCpu > 0 ? [`cpu=${milliCpu / 1_000}`] : []),
    ...(memoryMib > 0 ? [`memory=${memoryMib}Mi`] : []),
    ...(gpu > 0 ? [`gpu=${gpu}`] : []),
    ...Object.entries(labels)
      .map(([name, value]) => `label:${name}=${value}`)
      .toSorted(),
    ...connections.map((name) => `connection:${name}`),
  ]
  return parts.join(',') || unrestricted
}
