/** An installation begins with this many engine partitions. Their queues are part of the fixed topology. */
export const partitionCount = 8

/** Each partition costs the broker a quorum queue, and a channel for each scheduler. */
export const maxPartitionCount = 128

/** How runs are spread. A run keeps the partition in which it was created, whatever the count becomes later. */
export interface PartitionLayout {
  /** New runs are spread over this many partitions. */
  readonly count: number
  /** Every count that the installation has had, including the present one. */
  readonly counts: readonly number[]
}

export const initialLayout: PartitionLayout = { count: partitionCount, counts: [partitionCount] }

/** Lists the partitions that need an owner. Those beyond the count get no new runs, but their runs can be run again. */
export const servedPartitions = ({ counts }: PartitionLayout): number[] =>
  Array.from({ length: Math.max(...counts) }, (_, partition) => partition)

/** FNV-1a over the id, which is stable across versions and languages. A new run's partition is this modulo the count. */
export function runHash(runId: string): number {
  let hash = 0x811c9dc5
  for (let index = 0; index < runId.length; index++) {
    hash ^= runId.charCodeAt(index)
    hash = Math.imul(hash, 0x01000193)
  }
  return hash >>> 0
}

/** The partition of a run that was created under the initial count. Only its head tells the partition of any run. */
export const partitionOf = (runId: string): number => runHash(runId) % partitionCount
