/** The DAGs that a plan calls are pinned with its data sets, so all items and every rerun use the same versions. */
import {
  dagPinKey,
  listCalledDags,
  type DagPlan,
  type DagVersionRecord,
  type JsonObject,
  type RunHead,
  type Store,
} from '@celeriac/core'

type Dags = Pick<Store, 'findDagVersion'>
type DagPin = { readonly dag_id: string; readonly version: number }

/** A DAG that is gone or archived gets no pin. That fails its operator and not the submission, since the operator may be skipped. */
export async function pinDags(plan: DagPlan, store: Dags): Promise<Record<string, JsonObject>> {
  const pins: Record<string, DagPin> = {}
  for (const name of listCalledDags(plan)) {
    const dag = await store.findDagVersion({ idOrName: name })
    if (dag !== null && !dag.isArchived) pins[dagPinKey(name)] = { dag_id: dag.dagId, version: dag.version }
  }
  return pins
}

/** The version that a run calls under this name. Without a pin it is the newest. */
export function findPinnedDag(
  { datasets }: RunHead,
  name: string,
  store: Dags,
): Promise<DagVersionRecord | null> {
  const pin = datasets[dagPinKey(name)] as DagPin | undefined
  return store.findDagVersion(
    pin === undefined ? { idOrName: name } : { idOrName: pin.dag_id, version: pin.version },
  )
}
