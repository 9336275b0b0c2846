import type { PartitionLayout } from '../dispatch/partition.ts'

export interface PartitionStore {
  readPartitionLayout(): Promise<PartitionLayout>
  /**
   * Spreads the runs that are created from now on over `count` partitions. After the first change, releases with a fixed
   * count can neither open the database nor write a run. Setting the present count changes nothing.
   */
  setPartitionCount(count: number): Promise<PartitionLayout>
  /** Counts the runs that are not final. Partitions without any are left out. */
  countRunsByPartition(): Promise<readonly { readonly partition: number; readonly openRuns: number }[]>
}
