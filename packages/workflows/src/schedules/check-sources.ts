/** What only the database can show about `after`: sources that do not exist, and DAGs that would start each other for ever. */
import type { ProblemView } from '@celeriac/contracts'
import {
  sourceKey,
  sourcesOf,
  type DagPlan,
  type DagTarget,
  type EventSource,
  type ScheduleRecord,
  type Store,
} from '@celeriac/core'
import type { AlgorithmCatalog, DocumentSchedule } from '@celeriac/dag'
import { fieldProblem } from '@celeriac/runtime/http'

interface Deps {
  readonly store: Store
  readonly algorithms: AlgorithmCatalog
}

/** What the check needs of a plan. It is small enough to leave the thread that reads a large document. */
export interface DagEffects {
  readonly writes: readonly { readonly dataset: number; readonly operatorId: string }[]
  readonly models: readonly string[]
}

interface Dag extends DagEffects {
  readonly name: string
}

/** An id that comes from a parameter is not known yet. `maxEventDepth` stops a cycle through it. */
export const effectsOf = ({ operators }: DagPlan, algorithms: AlgorithmCatalog): DagEffects => ({
  writes: operators.flatMap(({ id, algoName, params: { id: dataset } }) =>
    algoName === 'algo_local_write_dataset' && typeof dataset === 'number'
      ? [{ dataset, operatorId: id }]
      : [],
  ),
  models: operators.flatMap(({ id, algoName, params: { name } }) =>
    algorithms.get(algoName)?.outputs.some(({ type }) => type === 'Deployment')
      ? [typeof name === 'string' && name !== '' ? name : id]
      : [],
  ),
})

/** Checks a document that is about to become the newest version of its DAG. */
export async function checkDocumentSources(
  dag: Dag,
  schedule: DocumentSchedule | null,
  deps: Deps,
): Promise<ProblemView[]> {
  const { after } = schedule?.spec ?? {}
  const sources = Array.isArray(after) ? after : []
  if (sources.length === 0 && dag.writes.length === 0) return []
  // The document's own schedule is about to be replaced.
  const others = (await deps.store.listEventSchedules()).filter(
    ({ name, ownerDagId }) => ownerDagId === null || name !== dag.name,
  )
  const { reached, returning } = await trace(dag, others, deps)
  const problems = await checkSources(sources, dag, reached, schedule?.afterPath ?? 'schedule.after', deps)
  // A schedule that was made by hand may lead back to this DAG through a data set that it writes from now on.
  const write = dag.writes.find(({ dataset }) => returning?.[1] === label({ dataset }))
  if (returning === null || write === undefined) return problems
  const place = `dag.operator_details.${write.operatorId}.params.id`
  return [...problems, { ...cycleProblem(place, returning), operator_id: write.operatorId, parameter: 'id' }]
}

/** Checks a schedule that is about to be made or changed through the API. A task target cannot be part of a cycle. */
export async function checkScheduleSources(
  schedule: Pick<ScheduleRecord, 'name' | 'spec' | 'target'>,
  deps: Deps,
): Promise<ProblemView[]> {
  const sources = sourcesOf(schedule)
  if (sources.length === 0) return []
  const dag = schedule.target.kind === 'dag' ? await findTarget(schedule.target, deps) : null
  const others = (await deps.store.listEventSchedules()).filter(({ name }) => name !== schedule.name)
  const reached = dag === null ? new Map<string, Trail>() : (await trace(dag, others, deps)).reached
  return checkSources(sources, dag, reached, 'when.after', deps)
}

async function checkSources(
  sources: readonly EventSource[],
  dag: Dag | null,
  reached: ReadonlyMap<string, Trail>,
  afterPath: string,
  { store }: Deps,
): Promise<ProblemView[]> {
  const problems: ProblemView[] = []
  for (const [index, source] of sources.entries()) {
    const place = `${afterPath}[${index}]`
    const trail = reached.get(sourceKey(source))
    if (trail !== undefined) {
      problems.push(cycleProblem(place, [...trail, ...trail.slice(0, 1)]))
      continue
    }
    const message = await describeUnknown(source, dag, store)
    if (message !== null) problems.push({ ...fieldProblem(place, message), code: 'unknown_source' })
  }
  return problems
}

/** Null if the source exists, or a known DAG is going to make it. */
async function describeUnknown(source: EventSource, dag: Dag | null, store: Store): Promise<string | null> {
  if ('dag' in source) {
    const found = await store.findDagVersion({ idOrName: source.dag })
    if (found === null) return `there is no DAG ${source.dag}; register it first`
    return found.name === source.dag ? null : `a source is a name, not an id; write ${found.name}`
  }
  if ('drift' in source)
    return dag?.models.includes(source.drift) || (await store.findModel(source.drift)) !== null
      ? null
      : `there is no model ${source.drift}; deploy it first`
  const { dataset: id } = source
  return (await store.findDatasets([id])).length > 0 || (await store.isDatasetWritten(id))
    ? null
    : `there is no data set ${id}, and no DAG writes it; upload it with celeriac datasets add FILE --id ${id}`
}

/** The DAGs and data sets on the way from the DAG that is checked, in the words of a message. */
type Trail = readonly string[]

const label = (source: { readonly dag: string } | { readonly dataset: number }): string =>
  'dag' in source ? source.dag : `data set ${source.dataset}`

const cycleProblem = (place: string, trail: Trail): ProblemView => ({
  ...fieldProblem(
    place,
    `runs would start each other for ever: ${trail.join(' → ')}; remove one of these links`,
  ),
  code: 'event_cycle',
})

/**
 * Follows the events that a run of `start` causes through `schedules`. Gives the way to each source that is reached, by its
 * key, and a way back to `start` if there is one. Disabled schedules count, because enabling one checks nothing.
 */
async function trace(
  start: Dag,
  schedules: readonly ScheduleRecord[],
  deps: Deps,
): Promise<{ reached: ReadonlyMap<string, Trail>; returning: Trail | null }> {
  const reached = new Map<string, Trail>()
  const followed = new Set<string>()
  let returning: Trail | null = null
  const reach = ({ name, writes }: Dag, before: Trail): void => {
    const trail = [...before, name]
    if (!reached.has(sourceKey({ dag: name }))) reached.set(sourceKey({ dag: name }), trail)
    for (const { dataset } of writes)
      if (!reached.has(sourceKey({ dataset })))
        reached.set(sourceKey({ dataset }), [...trail, label({ dataset })])
  }
  reach(start, [])
  // A map's iterator also visits the entries that are added meanwhile.
  for (const [key, trail] of reached)
    for (const schedule of schedules) {
      const { id, target } = schedule
      if (target.kind !== 'dag' || followed.has(id)) continue
      if (!sourcesOf(schedule).some((source) => sourceKey(source) === key)) continue
      followed.add(id)
      const dag = await findTarget(target, deps)
      if (dag.name !== start.name || target.version !== null) reach(dag, trail)
      else returning ??= [...trail, start.name]
    }
  return { reached, returning }
}

/** A target may name a DAG that is registered later. */
async function findTarget({ dag: idOrName, version }: DagTarget, { store, algorithms }: Deps): Promise<Dag> {
  const found = await store.findDagVersion({ idOrName, ...(version !== null && { version }) })
  if (found === null) return { name: idOrName, writes: [], models: [] }
  return { name: found.name, ...effectsOf(found.plan, algorithms) }
}
