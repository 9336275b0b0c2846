import type { Store } from '@celeriac/core'

const annotations = { run_tags: 'it is empty here', run_notes: 'it is empty here' }
const steps = { approval_steps: 'it is empty here, and has a primary key' }

/** The operations behind the views of runs, items and approvals. */
export const runViewCases = (runId: string) => ({
  findRunOutline: [
    { what: 'one', run: (store: Store) => store.findRunOutline(runId), sorts: 'tasks of one run' },
  ],
  findRunAnnotations: [
    {
      what: 'of a page',
      run: (store: Store) => store.findRunAnnotations([runId]),
      sorts: 'tags of one run',
      scans: annotations,
    },
  ],
  annotateRun: [
    {
      what: 'tags and a note',
      run: (store: Store) =>
        store.annotateRun({ runId, addTags: ['a'], removeTags: ['b'], note: 'text', by: 'ann' }),
      sorts: 'tags of one run',
      scans: annotations,
    },
  ],
  countCacheHits: [
    { what: 'of a page', run: (store: Store) => store.countCacheHits([runId]), sorts: 'tasks of one page' },
  ],
  findRunOutcomes: [
    {
      what: 'of a page',
      run: (store: Store) => store.findRunOutcomes({ runIds: [runId], maxOperators: 200 }),
    },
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

export const runSearchCases = (limit: number, cursor: string) => [
  {
    what: 'by a part of the name of their DAG',
    run: (store: Store) => store.listRuns({ limit, dagSearch: 'G-777', cursor }),
    index: 'runs_list_by_dag',
    sorts: 'one page of each DAG that matches',
    scans: { dags: 'a part of a name has no index' },
  },
  {
    what: 'with a rare tag',
    run: (store: Store) => store.listRuns({ limit, tags: ['baseline'] }),
    sorts: 'the runs with this tag',
    scans: { run_tags: 'it is nearly empty here' },
  },
]
