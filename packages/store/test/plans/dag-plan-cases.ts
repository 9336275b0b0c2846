import type { Store } from '@celeriac/core'

export const fillDagCatalog = `insert into former_dag_names select 'was-' || name, id from dags; analyze former_dag_names;
  insert into unscreened_bundles select md5(n::text) from generate_series(1, 10000) n; analyze unscreened_bundles`

export const dagCatalogCases = (dagId: string) => ({
  changeDags: 'only a lock and savepoints of its own',
  findDagHead: [{ what: 'by name', run: (store: Store) => store.findDagHead('dag-7') }],
  listProjectDags: [
    { what: 'a project', run: (store: Store) => store.listProjectDags('sales'), index: 'dags_of_project' },
  ],
  listDagCallers: [
    { what: 'of one DAG', run: (store: Store) => store.listDagCallers(['dag-7']), index: 'dags_calling' },
  ],
  setDagArchive: [{ what: 'a restore', run: (store: Store) => store.setDagArchive(dagId, null) }],
  renameDag: [
    {
      what: 'a new name',
      run: (store: Store) => store.renameDag({ dagId, name: 'renamed', keepsFormerNames: true }),
    },
  ],
  deleteDag: [{ what: 'one with runs', run: (store: Store) => store.deleteDag(dagId) }],
})
