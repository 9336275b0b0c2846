import type { Store } from '@celeriac/core'

const scans = { pools: 'admins define a few pools, and each scheduler reads all of them' }

/** Every operation on the table of pools. */
export const poolCases = {
  listPools: [{ what: 'all pools', run: (store: Store) => store.listPools(), scans }],
  savePools: [{ what: 'a pool', run: (store: Store) => store.savePools([{ name: 'night' }]) }],
  advanceLock: [
    {
      what: 'a lock',
      run: (store: Store) => store.advanceLock({ name: 'dbt', added: [], released: ['a'], keepMs: 1 }),
    },
  ],
  findLockHolders: [
    {
      what: 'a lock',
      run: (store: Store) => store.findLockHolders(['dbt'], crypto.randomUUID()),
      scans: { teams: 'there are few teams', lock_claims: 'it is empty here, and has an index' },
      sorts: 'the empty table of claims',
    },
  ],
  deletePool: [{ what: 'a pool', run: (store: Store) => store.deletePool('night'), scans }],
}
