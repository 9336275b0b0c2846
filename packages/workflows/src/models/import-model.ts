/** An uploaded model becomes a run, so that it is loaded by a worker and registered as every other version is. */
import type { ArtifactLayout } from '@celeriac/artifacts'
import type { ImportModelQuery, SubmittedTaskView } from '@celeriac/contracts'
import {
  AppError,
  isAppError,
  type CodeRole,
  type JsonObject,
  mayRunCode,
  type Grant,
  type Store,
} from '@celeriac/core'
import type { Intake } from '../runs/intake.ts'
import type { SubmissionDeps } from '../runs/submit-run.ts'
import { submitDocument, type Requester } from '../training/submit-training.ts'
import { documentOf, type Step } from '../training/training-steps.ts'
import { discardUpload, storeUpload, type ModelUpload } from './model-upload.ts'
import { resolveDatasetId, scopeOfCaller } from '../inputs/dataset-names.ts'

const importAlgorithm = 'algo_local_model_import'

/** A rerun would load the file with the rights of whoever uploaded it. Throws AUTH_FORBIDDEN. */
export async function refuseImportRerun(
  runId: string,
  caller: Grant | null,
  { store, codeRole }: { readonly store: Pick<Store, 'findRun'>; readonly codeRole: CodeRole },
): Promise<void> {
  if (mayRunCode(caller, codeRole)) return
  const run = await store.findRun(runId)
  if (run?.plan.operators.some(({ algoName }) => algoName === importAlgorithm) === true)
    throw new AppError(
      'AUTH_FORBIDDEN',
      'only an admin may rerun the import of a model; register the file again',
    )
}

const operatorId = 'import'

export interface ModelImport extends Requester {
  readonly name: string
  readonly query: ImportModelQuery
  readonly upload: Omit<ModelUpload, 'runId' | 'operatorId'>
}

interface ImportDeps extends SubmissionDeps {
  readonly artifacts: ArtifactLayout
  readonly intake: Pick<Intake, 'watch'>
}

/** The file is stored before the run is created, so no run is ever without its file. */
export async function importModel(
  { name, query, upload, ...requester }: ModelImport,
  deps: ImportDeps,
): Promise<SubmittedTaskView> {
  const sample =
    query.sample === undefined
      ? undefined
      : await deps.intake.watch(resolveDatasetId(query.sample, scopeOfCaller(deps)))
  if (sample !== undefined && (await deps.intake.watch(deps.store.findDatasets([sample]))).length === 0)
    throw new AppError('NOT_FOUND_DATASET', `the sample, data set ${sample}, does not exist`)
  const runId = deps.newId()
  // Retention removes the file by this note if the run never comes to be.
  await deps.intake.watch(deps.store.noteLooseFile({ kind: 'run', key: runId }))
  const sha256 = await storeUpload({ ...upload, runId, operatorId }, deps.artifacts)
  const document = documentOf(`import-${name}`, stepsOf(name, { ...query, sample }, sha256), deps.algorithms)
  const submitted = { document, warnings: [], model: null, runId, ...requester }
  try {
    const task = await deps.intake.watch(submitDocument(submitted, deps))
    if (task.run_id !== runId) await discardUpload(runId, deps.artifacts)
    return task
  } catch (error) {
    // A database that did not answer may have created the run all the same.
    if (isAppError(error) && error.code !== 'STORE_UNAVAILABLE') await discardUpload(runId, deps.artifacts)
    throw error
  }
}

function stepsOf(name: string, query: ImportModelQuery, sha256: string): readonly Step[] {
  const { sample, expect: expected, input: inputs, inputs: rules, class: classes, ...alike } = query
  // With the hash in the document, an idempotency key that comes again with another file is refused.
  const given = Object.entries({ name, ...alike, expected_col: expected, inputs, rules, classes, sha256 })
  const params = Object.fromEntries(given.filter(([, value]) => value !== undefined)) as JsonObject
  const step = { id: operatorId, algorithm: importAlgorithm, params }
  if (sample === undefined) return [{ ...step, inputs: [] }]
  return [
    { id: 'sample', algorithm: 'algo_local_read_file', params: { data_id: sample }, inputs: [] },
    { ...step, inputs: [{ port: 0, from: 'sample', fromPort: 0 }] },
  ]
}
