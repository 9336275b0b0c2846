import { mayRunCode, type CodeRole } from '@celeriac/core'
import type { ArtifactLayout } from '@celeriac/artifacts'
import { importModelQuerySchema, newModelParamsSchema } from '@celeriac/contracts'
import { arrivingChunks, requireType, type BodyReader } from '@celeriac/runtime/http'
import { importModel, requireWithinLimit, type SubmissionDeps, type Intake } from '@celeriac/workflows'
import { nameOf } from '../http/caller.ts'
import { idempotencyHeader, idempotencyKeyOf } from '../http/idempotency-key.ts'
import { defineRoute, type Route } from '../http/route.ts'
import { accepted, submittedTask } from '../tasks/train-routes.ts'
import { runSubmitted } from '../runs/routes.ts'

const fileType = 'application/octet-stream'

/** Nothing is read before the handler asks for the chunks. */
const modelFile: BodyReader<AsyncIterable<Buffer>> = {
  content: { [fileType]: 'any' },
  required: true,
  read(request, { uploadStallMs }) {
    requireType(request, [fileType])
    return Promise.resolve(arrivingChunks(request, { stallMs: uploadStallMs }))
  },
}

export interface ModelImportDeps extends SubmissionDeps {
  readonly artifacts: ArtifactLayout
  readonly intake: Pick<Intake, 'watch' | 'require'>
  readonly codeRole: CodeRole
  /** Largest uploaded model. */
  readonly maxModelBytes: number
}

export const modelImportRoutes: readonly Route<ModelImportDeps>[] = [
  defineRoute('POST /api/v1/models/{name}/versions', {
    operationId: 'importModel',
    summary: 'Uploads a model that was trained elsewhere; a run checks it and registers it as a new version.',
    description: [
      'The body is the file, up to 1 GiB: skops, joblib, ONNX, XGBoost, LightGBM, or an MLflow model directory as tar or zip.',
      'Loading skops, joblib and MLflow’s `python_function` flavor can run code, so the task fails for these unless the caller has the role that `CELERIAC_CODE_ROLE` names.',
    ].join('\n'),
    access: 'editor',
    ownership: 'model',
    audit: { ...runSubmitted, target: (_params, { run_id: id }) => id },
    params: newModelParamsSchema,
    query: importModelQuerySchema,
    headers: idempotencyHeader,
    body: modelFile,
    answers: { 202: submittedTask },
    errors: [
      'NOT_FOUND_DATASET',
      'VALIDATION_DATASET_AMBIGUOUS',
      'VALIDATION_DAG_INVALID',
      'VALIDATION_DATASET_MISSING',
      'CONFLICT_DAG_SETTINGS',
      'CONFLICT_IDEMPOTENCY_KEY',
      'LIMIT_OPEN_RUNS',
      'STORE_FULL',
      'BROKER_UNAVAILABLE',
    ],
    async handle({ params: { name }, query, body, headers, caller }, deps) {
      const maxBytes = deps.maxModelBytes
      requireWithinLimit(Number(headers['content-length'] ?? 0), maxBytes)
      await deps.intake.require()
      const upload = { chunks: body, maxBytes, mayRunCode: mayRunCode(caller, deps.codeRole) }
      const requester = { idempotencyKey: idempotencyKeyOf(headers), submittedBy: nameOf(caller) }
      return accepted(await importModel({ name, query, upload, ...requester }, deps))
    },
  }),
]
