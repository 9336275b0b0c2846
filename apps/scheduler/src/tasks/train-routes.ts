import { submittedTaskSchema, trainBodySchema, type SubmittedTaskView } from '@celeriac/contracts'
import { jsonBody } from '@celeriac/runtime/http'
import { submitTraining } from '@celeriac/workflows'
import { nameOf } from '../http/caller.ts'
import { defineRoute, type Route, type RouteAnswer } from '../http/route.ts'
import { idempotencyHeader, idempotencyKeyOf } from '../http/idempotency-key.ts'

export const submittedTask = {
  description: 'Accepted; the task is a run that was created for it',
  schema: submittedTaskSchema,
  location: 'The task',
}

export const trainRoutes: readonly Route[] = [
  defineRoute({
    method: 'post',
    path: '/api/v1/train',
    operationId: 'train',
    tag: 'tasks',
    summary:
      'Trains an algorithm on a data set: splits, preprocesses, fits, evaluates and deploys, as requested.',
    description: [
      'The request becomes a DAG, `train-<name>`, which is registered and run as if it had been sent; `GET /api/v1/dags`',
      'has it, and `dag_source` of the answer is its short form. All problems are listed at once: algorithms, parameters and columns that do not exist, with the nearest',
      'names.',
    ].join('\n'),
    access: 'editor',
    audit: { action: 'run.submit', target: (_params, { run_id: id }) => id },
    headers: idempotencyHeader,
    body: jsonBody(trainBodySchema),
    answers: { 202: submittedTask },
    errors: [
      'VALIDATION_TRAINING_INVALID',
      'VALIDATION_DATASET_MISSING',
      'CONFLICT_DAG_SETTINGS',
      'CONFLICT_IDEMPOTENCY_KEY',
      'LIMIT_DOCUMENTS',
      'LIMIT_OPEN_RUNS',
    ],
    takesWork: true,
    async handle({ body, headers, caller }, deps) {
      const idempotencyKey = idempotencyKeyOf(headers)
      return accepted(await submitTraining({ body, idempotencyKey, submittedBy: nameOf(caller) }, deps))
    },
  }),
]

/** 202, and where the task is. */
export const accepted = (task: SubmittedTaskView): RouteAnswer => ({
  status: 202,
  headers: { location: `/api/v1/tasks/${task.task_id}` },
  body: task,
})
