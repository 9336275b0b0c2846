import type { PlanOperator } from '@celeriac/core'
import type { Topology } from './topology.ts'

/** Lists the queues of the fixed topology, and those of the partitions that were added to it. */
export const queueNames = (topology: Topology, partitions: readonly number[] = []): string[] => [
  ...new Set([
    ...topology.queues.map(({ name }) => name),
    ...partitions.map((partition) => topology.eventQueue(partition)),
  ]),
]

export function queueOfOperator({ task, executor }: PlanOperator, topology: Topology): string {
  if (task !== undefined) return task.queue ?? topology.celeryQueue
  // An executor that this scheduler was not told of has a queue elsewhere, under the same rule.
  return topology.executors.includes(executor)
    ? topology.executorQueue(executor)
    : `${topology.prefix}celeriac.${executor}`
}
