import type { Store } from '@celeriac/core'

export const queueUseCases = {
  listQueueUses: [
    {
      what: 'all of them',
      run: (store: Store) => store.listQueueUses(),
      scans: {
        dags: 'every DAG is read',
        dag_versions: 'the newest version of every DAG is read',
        schedules: 'every schedule is read',
      },
      sorts: 'the executors and queues of one DAG',
      pages: 10_000,
    },
  ],
}
