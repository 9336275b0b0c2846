/** Which DAGs start which others through events. */
import {
  sourceKey,
  sourcesOf,
  type DagPlan,
  type DagTarget,
  type EventSource,
  type ScheduleRecord,
  type Store,
} from '@celeriac/core'
import type { AlgorithmCatalog } from '@celeriac/dag'

export interface GraphDeps {
  readonly store: Store
  readonly algorithms: AlgorithmCatalog
}

/** What the graph needs of a plan. It is small enough to leave the thread that reads a large document. */
export interface DagEffects {
  readonly name: string
  readonly writes: readonly { readonly dataset: number; readonly operatorId: string }[]
  readonly calls: readonly { readonly dag: string; readonly operatorId: string }[]
  readonly models: readonly string[]
}

/** A data set id that comes from a parameter is not known yet. `maxEventDepth` stops a cycle through it. */
export const effectsOf = (
  name: string,
  { operators }: DagPlan,
  algorithms: AlgorithmCatalog,
): DagEffects => ({
  name,
  writes: operators.flatMap(({ id, algoName, params: { id: dataset } }) =>
    algoName === 'algo_local_write_dataset' && typeof dataset === 'number'
      ? [{ dataset, operatorId: id }]
      : [],
  ),
  calls: operators.flatMap(({ id, wait }) =>
    wait?.kind === 'run' ? [{ dag: wait.dag, operatorId: id }] : [],
  ),
  models: operators.flatMap(({ id, algoName, params: { name: model } }) =>
    algorithms.get(algoName)?.outputs.some(({ type }) => type === 'Deployment')
      ? [typeof model === 'string' && model !== '' ? model : id]
      : [],
  ),
})

/** A way that leads away from one DAG. */
export interface Trail {
  /** That DAG, and the DAGs and data sets that follow it, in the words of a message. */
  readonly steps: readonly string[]
  /** Present if the way begins with what this operator of the DAG writes or calls, and not with its success. */
  readonly operatorId?: string
}

/**
 * Follows the events that a run of `start` causes through `schedules`. Gives the way to each source that is reached, by its
 * key, and a way on which `start` runs again, if there is one. Disabled schedules count, because enabling checks nothing.
 */
export async function traceEvents(
  start: DagEffects,
  schedules: readonly ScheduleRecord[],
  deps: GraphDeps,
): Promise<{ readonly reached: ReadonlyMap<string, Trail>; readonly returning: Trail | null }> {
  const reached = new Map<string, Trail>()
  const ways: Trail[] = []
  const reach = (source: EventSource, trail: Trail): void => {
    if (!reached.has(sourceKey(source))) reached.set(sourceKey(source), trail)
  }
  // Callers and followers may still use a former name.
  const listNames = async (name: string): Promise<string[]> => [
    name,
    ...((await deps.store.findDagVersion({ idOrName: name }))?.formerNames ?? []),
  ]
  const startNames = await listNames(start.name)
  const called = new Set<string>()
  // The success of a child run causes nothing, but what it writes does.
  async function reachWrites({ writes, calls }: DagEffects, trail: Trail): Promise<void> {
    const step = (name: string, operatorId: string): Trail => ({
      ...(trail.steps.length === 1 ? { operatorId } : trail),
      steps: [...trail.steps, name],
    })
    for (const { dataset, operatorId } of writes) reach({ dataset }, step(`data set ${dataset}`, operatorId))
    for (const { dag, operatorId } of calls) {
      if (startNames.includes(dag)) ways.push(trail)
      if (startNames.includes(dag) || called.has(dag)) continue
      called.add(dag)
      await reachWrites(await findTarget({ dag, version: null }, deps), step(dag, operatorId))
    }
  }
  for (const dag of startNames) reach({ dag }, { steps: [start.name] })
  await reachWrites(start, { steps: [start.name] })
  const followed = new Set<string>()
  // A map's iterator also visits the entries that are added meanwhile.
  for (const [key, trail] of reached)
    for (const schedule of schedules) {
      const { id, target } = schedule
      if (target.kind !== 'dag' || followed.has(id)) continue
      if (!sourcesOf(schedule).some((source) => sourceKey(source) === key)) continue
      followed.add(id)
      const dag = await findTarget(target, deps)
      if (dag.name === start.name && target.version === null) {
        ways.push(trail)
        continue
      }
      const next = { ...trail, steps: [...trail.steps, dag.name] }
      for (const name of await listNames(dag.name)) reach({ dag: name }, next)
      await reachWrites(dag, next)
    }
  return { reached, returning: ways.find(({ operatorId }) => operatorId !== undefined) ?? null }
}

/** A target may name a DAG that is registered later. */
export async function findTarget(
  { dag: idOrName, version }: Pick<DagTarget, 'dag' | 'version'>,
  { store, algorithms }: GraphDeps,
): Promise<DagEffects> {
  const found = await store.findDagVersion({ idOrName, ...(version !== null && { version }) })
  return effectsOf(found?.name ?? idOrName, found?.plan ?? { operators: [] }, algorithms)
}
