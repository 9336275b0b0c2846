import type { ArtifactLayout } from '@celeriac/artifacts'
import {
  irisPredictBodySchema,
  irisPredictionSchema,
  irisTrainBodySchema,
  irisTrainingSchema,
  irisTrainQuerySchema,
  irisTrainStartedSchema,
} from '@celeriac/contracts'
import { isAppError } from '@celeriac/core'
import { jsonBody, maxJsonBytes } from '@celeriac/runtime/http'
import { type PredictAnswer, type PredictQuery, questionBody } from '@celeriac/serving'
import { runNotFound, type SubmissionDeps, requireReader } from '@celeriac/workflows'
import { z } from 'zod'
import { nameOf } from '../http/caller.ts'
import { articlesForm } from './articles-form.ts'
import { irisTrainingView } from './iris-training-view.ts'
import { irisModel, startIrisTraining } from './iris-training.ts'
import { defineRoute, type Route, type RouteAnswer } from '../http/route.ts'
import { requireRunId } from '../runs/operator-task.ts'
import { predictHeaders, inferQuery, timeoutSOf, type PredictDeps } from '../predict/requests.ts'
import type { IrisStore } from '@celeriac/core'

export interface IrisModelDeps extends SubmissionDeps, PredictDeps {
  readonly irisTable: IrisStore
  readonly artifacts: ArtifactLayout
  /** Whether train and predict answer with JSON text inside a JSON string. */
  readonly isArticlesJsonDouble: boolean
}

/** What such a route answers with `CELERIAC_COMPAT_DOUBLE_JSON` off, and on. */
const perhapsDouble = <S extends z.ZodType>(schema: S) =>
  z.union([schema, z.string().describe('With `CELERIAC_COMPAT_DOUBLE_JSON`: the same as JSON text.')])

const answerOf = (status: number, body: unknown, deps: IrisModelDeps): RouteAnswer => ({
  status,
  body,
  isDoubleJson: deps.isArticlesJsonDouble,
})

export const irisModelRoutes: readonly Route<IrisModelDeps>[] = [
  defineRoute('POST /api/train', {
    operationId: 'trainIris',
    summary: 'Clusters the rows of the iris table as they are now, in the background.',
    description:
      'The training is a run like any other: its id is the id of the task. When it succeeds, its model is the one that `POST /api/predict` uses.',
    access: 'editor',
    ownership: 'iris',
    audit: {
      action: 'iris.train',
      text: 'a training on the iris table was started',
      target: (_params, answer) => answer['train_task_id'],
    },
    body: jsonBody(irisTrainBodySchema),
    answers: {
      201: { description: 'The training was accepted', schema: perhapsDouble(irisTrainStartedSchema) },
    },
    errors: ['CONFLICT_DAG_SETTINGS', 'LIMIT_OPEN_RUNS'],
    takesWork: true,
    errorForm: articlesForm,
    examples: { IrisTrainBody: { cluster_number: 3 } },
    async handle({ body, caller }, deps) {
      const training = { clusters: body.cluster_number, submittedBy: nameOf(caller) }
      return answerOf(201, { train_task_id: await startIrisTraining(training, deps) }, deps)
    },
  }),
  defineRoute('GET /api/train', {
    operationId: 'getIrisTraining',
    reads: 'in_handler',
    summary: 'Returns the state of a training task and, once it has succeeded, its rows and their clusters.',
    access: 'viewer',
    query: irisTrainQuerySchema,
    answers: { 200: { description: 'The training', schema: perhapsDouble(irisTrainingSchema) } },
    errors: ['NOT_FOUND_RUN', 'NOT_FOUND_OUTPUT'],
    errorForm: articlesForm,
    async handle({ query: { train_task_id: id } }, deps) {
      requireRunId(id)
      const run = await deps.store.findRun(id)
      if (run === null) throw runNotFound(id)
      await requireReader([{ kind: 'dag', name: run.dagId }], deps)
      return answerOf(200, await irisTrainingView(run, deps.artifacts), deps)
    },
  }),
  defineRoute('POST /api/predict', {
    operationId: 'predictIris',
    summary: 'Predicts the cluster of a flower with the most recently trained model.',
    description: 'With `CELERIAC_COMPAT_DOUBLE_JSON` the status is 201.',
    access: 'viewer',
    ownership: 'unowned',
    audit: 'no_change',
    predictionTokens: () => irisModel,
    query: inferQuery,
    body: questionBody(irisPredictBodySchema, maxJsonBytes),
    answers: {
      200: { description: 'The cluster', schema: irisPredictionSchema },
      201: {
        description: 'The cluster, with `CELERIAC_COMPAT_DOUBLE_JSON`: double-encoded JSON',
        schema: z.string(),
      },
    },
    errors: [
      'VALIDATION_ROW_INVALID',
      'CONFLICT_MODEL_ARCHIVED',
      'CONFLICT_MODEL_HELD',
      'PREDICT_DEADLINE',
      'PREDICT_SHED',
    ],
    isDirect: true,
    overload: (_given, { predictions }) => predictions.overload(irisModel),
    refuse: ({ query: { timeout }, headers }, { predictions }) =>
      predictions.refuse(irisModel, timeoutSOf(headers, timeout) * 1_000),
    errorForm: articlesForm,
    examples: { IrisPrediction: { predicted_cluster: 1 } },
    async handle({ query: { timeout, strict }, body, headers, signal, requestId }, deps) {
      const startedAt = deps.clock.now()
      const deadlineAt = startedAt + timeoutSOf(headers, timeout) * 1_000
      const answer = await ask(
        { name: irisModel, rows: [body], columns: null, deadlineAt, signal, strict, requestId },
        deps,
      )
      const cluster = answer?.predictions[0]?.['cluster']
      return {
        ...answerOf(
          deps.isArticlesJsonDouble ? 201 : 200,
          { predicted_cluster: Number.isInteger(cluster) ? cluster : null },
          deps,
        ),
        ...(answer === null ? {} : { headers: predictHeaders(answer, deps.clock.now() - startedAt) }),
      }
    },
  }),
]

/** Null: nothing was trained yet. */
async function ask(query: PredictQuery, deps: IrisModelDeps): Promise<PredictAnswer | null> {
  try {
    return await deps.predictions.predict(query)
  } catch (error) {
    if (isAppError(error) && error.code === 'NOT_FOUND_MODEL') return null
    throw error
  }
}
