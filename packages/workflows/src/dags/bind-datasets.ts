/** Binds the data set names of a document to ids once. An upload to a name adds a version under the same id. */
import { datasetNameOf, type ProblemView } from '@celeriac/contracts'
import {
  isLateTemplate,
  sourcesOf,
  withDatasetIds,
  type DagPlan,
  type JsonObject,
  type Store,
} from '@celeriac/core'
import { findRelativePath, type AlgorithmCatalog, type DocumentSchedule } from '@celeriac/dag'
import { findDagScope, type NameDeps } from '../inputs/dataset-names.ts'
import { listNameUses, resolveNameUses, toNameProblem, writesDataset } from '../inputs/plan-names.ts'
import { namesDataset, resolveSourceNames } from '../schedules/check-sources.ts'
import { toWarning } from '../schedules/schedule-warnings.ts'
import { contentHashOf, invalidDag, type CheckedDocument, type NamingDocument } from './check-document.ts'
import { locateProblems } from './sent-document.ts'

type Deps = NameDeps & { readonly algorithms: AlgorithmCatalog }

interface BoundDocument {
  readonly plan: DagPlan
  readonly schedule: DocumentSchedule | null
  readonly problems: readonly ProblemView[]
}

/** A name that comes from a parameter is resolved for each run instead. */
const listFixedUses = ({ operators }: DagPlan, algorithms: AlgorithmCatalog) =>
  operators.flatMap((operator) =>
    writesDataset(operator) && operator.templates?.every((each) => !isLateTemplate(each))
      ? []
      : listNameUses({ operators: [operator] }, algorithms),
  )

export const listWrittenNames = (plan: DagPlan, algorithms: AlgorithmCatalog): string[] =>
  listFixedUses(plan, algorithms).flatMap(({ name, isWrite }) => (isWrite ? name : []))

/** `planned` holds the names that other documents of the same request write. */
export async function resolveDocumentNames(
  { name, source, plan, schedule }: NamingDocument,
  deps: Deps,
  planned: readonly string[] = listWrittenNames(plan, deps.algorithms),
): Promise<BoundDocument> {
  const uses = listFixedUses(plan, deps.algorithms)
  const followsName = namesDataset(schedule?.spec)
  if (uses.length === 0 && !followsName) return { plan, schedule, problems: [] }
  const scope = { ...(await findDagScope(name, deps)), planned: new Set(planned), isLasting: true }
  const { bindings, problems } = await resolveNameUses(uses, scope)
  let bound = null
  try {
    bound = schedule && { ...schedule, spec: await resolveSourceNames(schedule.spec, scope) }
  } catch (error) {
    problems.push(toNameProblem(error, 'schedule.after'))
  }
  const sources = followsName && bound ? sourcesOf({ spec: bound.spec as JsonObject }) : null
  return {
    plan: {
      ...plan,
      ...(sources && {
        scheduleDatasets: sources.flatMap((each) => ('dataset' in each ? each.dataset : [])),
      }),
      operators: plan.operators.map((operator) => withDatasetIds(operator, bindings)),
    },
    schedule: bound,
    problems: locateProblems(source, problems),
  }
}

/** The same text is another version once its names mean other ids. Throws VALIDATION_DAG_INVALID. */
export async function bindDatasets<Read extends CheckedDocument & NamingDocument>(
  read: Read,
  deps: Deps,
  planned?: readonly string[],
): Promise<Read> {
  const { plan, schedule, problems } = await resolveDocumentNames(read, deps, planned)
  if (problems.length > 0) throw invalidDag(problems)
  return plan === read.plan
    ? read
    : { ...read, plan, schedule, contentHash: contentHashOf(read.source, plan) }
}

/** Warns of files that no worker can read, and of uploads that a run would replace. */
export async function checkDataOperators({ operators }: DagPlan, store: Store): Promise<ProblemView[]> {
  const warnings = operators.flatMap(({ id, algoName, params }): ProblemView[] => {
    const path = findRelativePath(algoName, params)
    if (path === null) return []
    const message = `operator ${id} cannot read the relative path ${path}; upload the file with celeriac datasets add FILE, and write dataset: ${datasetNameOf(path)}`
    return [{ ...toWarning('relative_path', message, `dag.operator_details.${id}.params`), operator_id: id }]
  })
  for (const { id: operator, params } of operators.filter(writesDataset)) {
    const [dataset] = typeof params['id'] === 'number' ? await store.findDatasets([params['id']]) : []
    if (dataset === undefined || (await store.findDatasetWriter(dataset.id)) !== null) continue
    const message = `operator ${operator} replaces the uploaded data set "${dataset.name}" (${dataset.id}); to keep the upload, write to a new name without an id`
    const warning = toWarning('replaces_upload', message, `dag.operator_details.${operator}.params.id`)
    warnings.push({ ...warning, operator_id: operator, parameter: 'id' })
  }
  return warnings
}
