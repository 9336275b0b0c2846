import {
  modelSignatureSchema,
  type BatchPredictBody,
  type ProblemView,
  type SubmittedTaskView,
} from '@celeriac/contracts'
import {
  AppError,
  findColumnName,
  findHeldVersion,
  heldModelError,
  shellWord,
  type DatasetRecord,
  type JsonObject,
  type ModelVersionRecord,
} from '@celeriac/core'
import type { AlgorithmCatalog } from '@celeriac/dag'
import { nearestName } from '@celeriac/dag/names'
import type { SubmissionDeps } from '../runs/submit-run.ts'
import { describeMismatches } from './views.ts'
import { submitDocument, trainingInvalid, type Requester } from '../training/submit-training.ts'
import { problemOf } from '../training/training-problems.ts'
import type { MadeDocument } from '../training/plain-document.ts'
import { documentOf } from '../training/training-steps.ts'
import { addTeamSuffix, type TeamGuard } from '../teams/team-guard.ts'

const algorithm = 'algo_local_model_batch_predict'

export interface BatchPredict extends Requester {
  readonly modelName: string
  readonly body: BatchPredictBody
}

/**
 * Scores a data set with the version that is meant now. Throws NOT_FOUND_MODEL, CONFLICT_MODEL_ARCHIVED,
 * CONFLICT_MODEL_HELD, VALIDATION_TRAINING_INVALID with every problem, and what submitting a document may throw.
 */
export async function submitBatchPredict(
  { modelName, body, ...requester }: BatchPredict,
  deps: SubmissionDeps,
): Promise<SubmittedTaskView> {
  const version = await findVersion(modelName, body, deps)
  const [dataset] = await deps.store.findDatasets([body.dataset])
  const problems = problemsOf(body, version, dataset ?? null)
  if (problems.length > 0) throw trainingInvalid(problems)
  const document = batchPredictDocument(version, body, deps.algorithms, deps.teamGuard)
  const model = { name: version.name, version: version.version }
  const warnings = describeMismatches(version).map((message) =>
    problemOf('warning', { code: 'serving_mismatch', path: 'version', message, suggestion: null }),
  )
  return submitDocument({ document, warnings, model, ...requester }, deps)
}

async function findVersion(
  name: string,
  { version, alias }: BatchPredictBody,
  { store }: Pick<SubmissionDeps, 'store'>,
): Promise<ModelVersionRecord> {
  const isNamed = version !== undefined || alias !== undefined
  const found = isNamed
    ? await store.findModelVersion({
        name,
        ...(version === undefined ? {} : { version }),
        ...(alias === undefined ? {} : { alias }),
      })
    : ((await store.findModelRoute(name))?.primary ?? null)
  const held = found === null && !isNamed ? await findHeldVersion(name, store) : null
  if (held !== null) throw heldModelError(name, held)
  if (found === null)
    throw new AppError('NOT_FOUND_MODEL', 'there is no such model or model version', {
      details: { name, version: version ?? null, alias: alias ?? null },
    })
  if (found.archivedAt !== null)
    throw new AppError('CONFLICT_MODEL_ARCHIVED', 'the model version is archived', {
      details: { name, version: found.version },
    })
  return found
}

/** What can be said before a row is read: types are checked by the operator. */
function problemsOf(
  { dataset: id, keep }: BatchPredictBody,
  { name, version, deployment }: ModelVersionRecord,
  dataset: DatasetRecord | null,
): ProblemView[] {
  const problem = (code: string, path: string, message: string, suggestion?: string): ProblemView =>
    problemOf('error', { code, path, message, suggestion: suggestion ?? null })
  if (dataset === null) return [problem('dataset_missing', 'dataset', `data set ${id} does not exist`)]
  const names = dataset.columns.map((column) => column.name)
  const advice = (missing: string): string | undefined => nearestName(missing, names)
  // A signature that was too long to be registered is in the artifact; the operator reads it there.
  const signature = modelSignatureSchema.safeParse(deployment['signature'])
  const inputs = signature.success ? signature.data.inputs : []
  return [
    ...inputs
      .filter((input) => findColumnName(input.name, names) === undefined)
      .map((input) => {
        const near = advice(input.name)
        const hint =
          near === undefined ? '' : `; ${near} may be it: add --rename ${shellWord(`${near}:${input.name}`)}`
        const message = `${name} v${version} needs the column ${input.name} (${input.type}), which the data set does not have`
        return problem('unknown_column', 'dataset', message + hint, near)
      }),
    ...(keep ?? []).flatMap((column, index) => {
      if (names.includes(column)) return []
      const near = advice(column)
      const hint = near === undefined ? '' : `; did you mean ${near}?`
      return [problem('unknown_column', `keep.${index}`, `the data set has no column ${column}${hint}`, near)]
    }),
  ]
}

/** One operator, which reads, scores and writes in parts. */
export function batchPredictDocument(
  { name, version, uri }: Pick<ModelVersionRecord, 'name' | 'version' | 'uri'>,
  { dataset, keep, format, explain }: BatchPredictBody,
  algorithms: Pick<AlgorithmCatalog, 'get'>,
  teamGuard?: TeamGuard,
): MadeDocument {
  const params: JsonObject = {
    data_id: dataset,
    deployment: uri,
    model_name: name,
    model_version: version,
    output_format: format,
    ...(explain === true && { explain }),
    ...(keep === undefined ? {} : { keep_cols: [...keep] }),
  }
  return documentOf(
    dagNameOf(addTeamSuffix(name, teamGuard)),
    [{ id: 'predict', algorithm, params, inputs: [] }],
    algorithms,
  )
}

/** Cut off where the name of the model leaves too little room for it; not within a character. */
const dagNameOf = (model: string): string =>
  `batch-predict-${model}`.slice(0, longestDagName).replace(/[\ud800-\udbff]$/, '')

const longestDagName = 200
