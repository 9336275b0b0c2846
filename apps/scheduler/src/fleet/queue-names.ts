import type { Topology } from '@celeriac/broker'

/** Lists the queues of the fixed topology, and those of the partitions that were added to it. */
export const queueNames = (topology: Topology, partitions: readonly number[] = []): string[] => [
  ...new Set([
    ...topology.queues.map(({ name }) => name),
    ...partitions.map((partition) => topology.eventQueue(partition)),
  ]),
]
