import type { Broker, PlainTask, PlanOperator } from '@celeriac/core'
import type { Topology } from './topology.ts'

/** Lists the queues of the fixed topology, and those of the partitions that were added to it. */
export const queueNames = (topology: Topology, partitions: readonly number[] = []): string[] => [
  ...new Set([
    ...topology.queues.map(({ name }) => name),
    ...partitions.map((partition) => topology.eventQueue(partition)),
  ]),
]

/** Whether an operator's task goes to the broker of plain tasks, if that is a separate one. No worker can join one in memory. */
export const prefersTaskBroker = (
  task: Pick<PlainTask, 'broker'> | undefined,
  engine: Partial<Pick<Broker, 'isDurable'>>,
): boolean => task !== undefined && (task.broker === 'tasks' || engine.isDurable === false)

export function queueOfOperator({ task, executor }: PlanOperator, topology: Topology): string {
  if (task !== undefined) return task.queue ?? topology.celeryQueue
  // An executor that this scheduler was not told of has a queue elsewhere, under the same rule.
  return topology.executors.includes(executor)
    ? topology.executorQueue(executor)
    : `${topology.prefix}celeriac.${executor}`
}
