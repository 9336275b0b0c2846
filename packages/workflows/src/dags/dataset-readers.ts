import { matchDatasetName, type DatasetReadersView } from '@celeriac/contracts'
import { listCalledDags, type DagVersionRecord, type Store } from '@celeriac/core'
import { bindParameters, bindPlan, datasetUsesOf, runTimes, type AlgorithmCatalog } from '@celeriac/dag'
import { isDatasetName } from '../inputs/dataset-names.ts'
import { idOf } from '../inputs/dataset-pins.ts'
import { findSchedulesReading, followsNewest } from '../schedules/dag-schedules.ts'

interface Deps {
  readonly store: Store
  readonly algorithms: AlgorithmCatalog
}

/** The data sets and DAGs that one version of a DAG uses. */
interface Uses {
  readonly dagId: string
  readonly name: string
  readonly version: number
  readonly datasetIds: readonly (number | string)[]
  readonly calledNames: readonly string[]
}

/** A version never changes, so each plan is loaded once. The keys are the ids of the DAGs. */
const knownUses = new WeakMap<Store, ReadonlyMap<string, Uses>>()

/** Names the DAGs and schedules that a change of the data set affects. */
export async function findDatasetReaders(datasetId: number, deps: Deps): Promise<DatasetReadersView> {
  const { store } = deps
  const all = await listUses(deps)
  const dataset = await store.findDatasets([datasetId])
  const [owner] = await store.findOwners([{ kind: 'dataset', name: String(datasetId) }])
  const ids = new Map(all.map(({ name, dagId }) => [name, dagId]))
  const dags = new Map<string, string>()
  const calls: { dagId: string; name: string; calledId: string | undefined }[] = []
  for (const { dagId, name, datasetIds, calledNames } of all) {
    // The default of a parameter may be a name, which means a data set of the DAG's own team.
    const isNamed =
      datasetIds.some((each) => isDatasetName(each) && matchDatasetName(dataset, each).length > 0) &&
      (await store.findDagOwner(dagId))?.team === owner?.team
    if (isNamed || datasetIds.includes(datasetId)) dags.set(dagId, name)
    // A call may use a former name.
    for (const idOrName of calledNames)
      calls.push({
        dagId,
        name,
        calledId: ids.get(idOrName) ?? (await store.findDagVersion({ idOrName }))?.dagId,
      })
  }
  const schedules = new Set(await findSchedulesReading(datasetId, deps))
  // The loop also visits the callers that it adds.
  for (const id of dags.keys())
    for (const caller of calls.filter(({ calledId }) => calledId === id)) {
      dags.set(caller.dagId, caller.name)
      for (const { name } of (await store.listDagSchedules(caller)).filter(followsNewest)) schedules.add(name)
    }
  return { dags: [...dags.values()].toSorted(), schedules: [...schedules].toSorted() }
}

async function listUses({ store, algorithms }: Deps): Promise<Uses[]> {
  const uses = new Map<string, Uses>()
  let cursor: string | undefined
  do {
    const page = await store.listDags({ limit: 200, ...(cursor !== undefined && { cursor }) })
    for (const { dagId, name, version } of page.items) {
      const known = knownUses.get(store)?.get(dagId)
      if (known?.version === version) uses.set(dagId, { ...known, name })
      else {
        const dag = await store.findDagVersion({ idOrName: dagId, version })
        if (dag !== null) uses.set(dagId, readUses(dag, algorithms))
      }
    }
    cursor = page.cursor ?? undefined
  } while (cursor !== undefined)
  knownUses.set(store, uses)
  return [...uses.values()]
}

function readUses(
  { dagId, name, version, plan, createdAt }: DagVersionRecord,
  algorithms: AlgorithmCatalog,
): Uses {
  const { context, faults } = bindParameters(plan.parameters ?? [], {}, runTimes(createdAt))
  const canBind = plan.parameters !== undefined && faults.length === 0
  const bound = canBind ? bindPlan(plan, { id: dagId, context }, algorithms).plan : plan
  const datasetIds = datasetUsesOf(bound, algorithms).map(({ datasetId }) => idOf(datasetId) ?? datasetId)
  return { dagId, name, version, datasetIds, calledNames: [...listCalledDags(plan)] }
}
