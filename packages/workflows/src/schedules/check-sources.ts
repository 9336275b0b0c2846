/** What only the database can show about `after`: sources that do not exist, and DAGs that would start each other for ever. */
import type { ProblemView } from '@celeriac/contracts'
import { sourceKey, sourcesOf, type EventSource, type ScheduleRecord, type Store } from '@celeriac/core'
import {
  defaultDagLimits,
  ProblemList,
  readYaml,
  type DocumentSchedule,
  type ProblemCode,
} from '@celeriac/dag'
import { fieldProblem } from '@celeriac/runtime/http'
import { resolveDatasetId, type NameScope } from '../inputs/dataset-names.ts'
import { findTarget, traceEvents, type DagEffects, type GraphDeps, type Trail } from './event-graph.ts'
import { findReadRefusal, objectOfSource, type ReaderDeps } from '../teams/admit-reads.ts'

export interface FollowingDocument extends DagEffects {
  readonly source: string
  readonly schedule: DocumentSchedule | null
}

/** A problem with the entry of `after` at this index. */
interface Fault {
  readonly code: ProblemCode
  readonly message: string
  readonly index: number
}

type When = DocumentSchedule['spec']

const listSources = (spec: When | undefined): Extract<When, { after: unknown }>['after'] =>
  Array.isArray(spec?.after) ? spec.after : []

export const namesDataset = (spec: When | undefined): boolean =>
  listSources(spec).some((source) => 'dataset' in source && typeof source.dataset === 'string')

/** Events carry ids, so a schedule is stored with ids. Throws NOT_FOUND_DATASET, VALIDATION_DATASET_AMBIGUOUS. */
export async function resolveSourceNames<Spec extends When>(spec: Spec, scope: NameScope): Promise<Spec> {
  if (!namesDataset(spec)) return spec
  const sources = new Map<string, EventSource>()
  for (const given of listSources(spec)) {
    const source =
      'dataset' in given
        ? { ...given, dataset: await resolveDatasetId(given.dataset, { ...scope, isLasting: true }) }
        : given
    sources.set(sourceKey(source), source)
  }
  return { ...spec, after: [...sources.values()] }
}

/** Checks a document that is about to become the newest version of its DAG. Its names must have been resolved. */
export async function checkDocumentSources(dag: FollowingDocument, deps: GraphDeps): Promise<ProblemView[]> {
  const { spec, afterPath = [] } = dag.schedule ?? {}
  const sources = listSources(spec) as readonly EventSource[]
  if (sources.length === 0 && dag.writes.length + dag.calls.length === 0) return []
  // The document's own schedule is about to be replaced.
  const others = (await deps.store.listEventSchedules()).filter(
    ({ name, ownerDagId }) => ownerDagId === null || name !== dag.name,
  )
  const { reached, returning } = await traceEvents(dag, others, deps)
  const faults = await checkSources(sources, dag, reached, deps)
  const found = faults.map(({ index, ...fault }) => ({ ...fault, path: [...afterPath, index] }))
  // Other schedules may lead back to this DAG through a data set that it writes from now on.
  if (returning?.operatorId !== undefined)
    found.push({ ...cycleFault(returning), path: ['dag', 'operator_details', returning.operatorId] })
  if (found.length === 0) return []
  // The text is read again only for a document that is refused.
  const places = new ProblemList(dag.source, found.length)
  const root = readYaml(dag.source, defaultDagLimits, places)
  if (root !== null) places.locateIn(root)
  return found.map(({ code, message, path }) => ({
    ...fieldProblem('', message),
    code,
    ...places.locate(path),
  }))
}

/** Checks a schedule that is about to be made or changed through the API. A task target cannot be part of a cycle. */
export async function checkScheduleSources(
  schedule: Pick<ScheduleRecord, 'name' | 'spec' | 'target'>,
  deps: GraphDeps,
): Promise<ProblemView[]> {
  const sources = sourcesOf(schedule)
  if (sources.length === 0) return []
  const dag = schedule.target.kind === 'dag' ? await findTarget(schedule.target, deps) : null
  const others = (await deps.store.listEventSchedules()).filter(({ name }) => name !== schedule.name)
  const reached = dag === null ? new Map<string, Trail>() : (await traceEvents(dag, others, deps)).reached
  const faults = await checkSources(sources, dag, reached, deps)
  return faults.map(({ code, message, index }) => ({
    ...fieldProblem(`when.after[${index}]`, message),
    code,
  }))
}

async function checkSources(
  sources: readonly EventSource[],
  dag: DagEffects | null,
  reached: ReadonlyMap<string, Trail>,
  deps: ReaderDeps,
): Promise<Fault[]> {
  const faults: Fault[] = []
  for (const [index, source] of sources.entries()) {
    const trail = reached.get(sourceKey(source))
    if (trail !== undefined) {
      faults.push({ ...cycleFault(trail), index })
      continue
    }
    const refusal = await findReadRefusal(objectOfSource(source), deps)
    const message = refusal?.message ?? (await describeUnknown(source, dag, deps.store))
    if (message !== null) faults.push({ code: 'unknown_source', message, index })
  }
  return faults
}

/** Null if the source exists, or a known DAG is going to make it. */
async function describeUnknown(
  source: EventSource,
  dag: DagEffects | null,
  store: Store,
): Promise<string | null> {
  if ('dag' in source) {
    const found = await store.findDagVersion({ idOrName: source.dag })
    if (found === null) return `there is no DAG ${source.dag}; register it first`
    if (found.isArchived) return `the DAG ${source.dag} is archived; restore it, or remove the source`
    return found.name === source.dag || found.formerNames?.includes(source.dag)
      ? null
      : `a source is a name, not an id; write ${found.name}`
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

const cycleFault = ({ steps }: Trail): Omit<Fault, 'index'> => ({
  code: 'event_cycle',
  message: `runs would start each other for ever: ${[...steps, steps[0]].join(' → ')}; remove one of these links`,
})
