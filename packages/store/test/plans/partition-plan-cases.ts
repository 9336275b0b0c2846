import type { Store } from '@celeriac/core'

/** Every operation on the partitions themselves. */
export const partitionCases = {
  readPartitionLayout: [{ what: 'its one row', run: (store: Store) => store.readPartitionLayout() }],
  setPartitionCount: 'it writes ten rows by their keys',
  countRunsByPartition: [
    { what: 'open ones', run: (store: Store) => store.countRunsByPartition(), sorts: 'open runs' },
  ],
  claimPartition: [
    { what: 'a takeover', run: (store: Store) => store.claimPartition({ partition: 1, owner: 'me' }) },
  ],
}
