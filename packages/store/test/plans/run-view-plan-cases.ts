import type { Store } from '@celeriac/core'

const steps = { approval_steps: 'it is empty here, and has a primary key' }

/** The operations behind the views of runs, items and approvals. */
export const runViewCases = (runId: string) => ({
  findRunOutline: [
    { what: 'one', run: (store: Store) => store.findRunOutline(runId), sorts: 'tasks of one run' },
  ],
  listItemTasks: [
    {
      what: 'in one state',
      run: (store: Store) => store.listItemTasks({ runId, of: 0, states: ['failed'], limit: 50 }),
      index: 'operator_tasks_pkey',
      sorts: 'items of one operator',
    },
  ],
  listTaskAttempts: [
    {
      what: 'of the plan',
      run: (store: Store) => store.listTaskAttempts({ runId }),
      sorts: 'attempts of one run',
    },
    {
      what: 'of some tasks',
      run: (store: Store) => store.listTaskAttempts({ runId, ordinals: [1, 2] }),
      sorts: 'attempts of one page',
    },
  ],
  listOpenApprovals: [
    {
      what: 'of all runs',
      run: (store: Store) => store.listOpenApprovals({ limit: 50 }),
      sorts: 'open approvals',
      scans: steps,
    },
  ],
  countWaits: [
    {
      what: 'of all open runs',
      run: (store: Store) => store.countWaits(),
      sorts: 'waiting tasks of one run',
      scans: steps,
      pages: 3_000,
    },
  ],
})
