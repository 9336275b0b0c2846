import { chainDocument, type CallOptions } from './api-harness.ts'
import type { RouteCase, World } from './route-cases.ts'

const json = (body: string): CallOptions => ({ type: 'application/json', body })

const notJson = [
  ['half of a JSON text', 400, json('{"half":')],
  ['an unknown key', 400, json('{"unknown":1}')],
  ['a list', 400, json('[]')],
  ['another type', 415, { type: 'text/plain', body: '{}' }],
  ['too much', 413, json(`{"algorithm":"${'x'.repeat(1_100_000)}"}`)],
] as const

const noSelection = [
  ['neither ids nor a filter', 400, json('{}')],
  ['ids and a filter', 400, json('{"ids":["a"],"filter":{}}')],
  ['a misspelled filter', 400, json('{"filter":{"task":"a"}}')],
  ['too many ids', 400, json(JSON.stringify({ ids: Array.from({ length: 501 }, () => 'a') }))],
] as const

const recordFailure = ({ api }: World): Promise<unknown> =>
  api.deps.history.recordCalls([
    {
      taskId: 'failed',
      source: 'record',
      attempt: 0,
      state: 'failed',
      at: Date.now(),
      name: 'a',
      queue: 'celery',
    },
  ])

/** Plans of runs, backfills, training, batch predictions, tasks. */
export const taskRouteCases: Readonly<Record<string, RouteCase>> = {
  planRun: {
    good: () => ({
      path: '/api/v1/run-plans?to=a',
      status: 200,
      options: { type: 'text/yaml', body: chainDocument(['a']) },
    }),
    bad: [['half of a document', 422, { type: 'text/yaml', body: 'dag: [' }]],
  },
  planRerun: {
    good: ({ runId }) => ({
      path: `/api/v1/runs/${runId}/rerun-plans`,
      status: 200,
      options: json('{"from":"a"}'),
    }),
    bad: [...notJson],
  },
  planDagRun: {
    good: () => ({ path: '/api/v1/dags/world/run-plans', status: 200 }),
    bad: [...notJson, ['an empty choice', 400, json('{"only":[]}')]],
  },
  backfillDag: {
    good: () => ({
      path: '/api/v1/dags/world/backfill',
      status: 200,
      options: json('{"from":"2024-01-01","to":"2024-01-01","when":{"every":"1d"}}'),
    }),
    bad: [...notJson, ['no end', 400, json('{"from":"2024-01-01"}')]],
  },
  train: {
    good: () => ({
      path: '/api/v1/train',
      status: 202,
      options: json('{"algorithm":"algo_local_model_linear","dataset":40,"target":"b"}'),
    }),
    bad: [
      ...notJson,
      ['no algorithm', 400, json('{"dataset":40}')],
      ['a share that is none', 400, json('{"algorithm":"x","dataset":40,"split":1}')],
      ['an algorithm that is none', 422, json('{"algorithm":"x","dataset":40}')],
      [
        'a data set that is none',
        422,
        json('{"algorithm":"algo_local_model_linear","dataset":41,"target":"b"}'),
      ],
    ],
  },
  batchPredict: {
    good: () => ({
      path: '/api/v1/models/model/batch-predict',
      status: 202,
      options: json('{"dataset":40,"keep":["a"]}'),
    }),
    bad: [
      ...notJson,
      ['a version and an alias', 400, json('{"dataset":40,"version":1,"alias":"champion"}')],
      ['a version that is none', 404, json('{"dataset":40,"version":999}')],
      ['a column that is none', 422, json('{"dataset":40,"keep":["x"]}')],
    ],
  },
  importModel: {
    good: () => ({
      path: '/api/v1/models/own/versions?input=a&input=b:string',
      status: 202,
      options: { type: 'application/octet-stream', body: 'a model' },
    }),
    bad: [
      ['another type', 415, json('{}')],
      ['an empty file', 400, { type: 'application/octet-stream', body: '' }],
    ],
  },
  getTask: { good: ({ runId }) => ({ path: `/api/v1/tasks/${runId}`, status: 200 }) },
  getTaskResult: { good: ({ runId }) => ({ path: `/api/v1/tasks/${runId}/result`, status: 200 }) },
  watchTask: { good: ({ runId }) => ({ path: `/api/v1/tasks/${runId}/events`, status: 200 }) },
  getTaskLogs: { good: ({ runId }) => ({ path: `/api/v1/tasks/${runId}/logs?offset=0`, status: 200 }) },
  cancelTask: { good: () => ({ path: '/api/v1/tasks/new/cancel', status: 202 }) },
  listTaskCalls: { good: () => ({ path: '/api/v1/task-calls?state=failed,rejected', status: 200 }) },
  getTaskCall: { before: recordFailure, good: () => ({ path: '/api/v1/task-calls/failed', status: 200 }) },
  callTask: {
    good: () => ({ path: '/api/v1/task-calls', status: 202, options: json('{"name":"a","args":[1]}') }),
    bad: [
      ...notJson,
      ['a task of the platform', 400, json('{"name":"celeriac.run_operator"}')],
      ['half of the arguments', 400, json('{"name":"a","args_json":"[1,"}')],
    ],
  },
  retryTaskCall: {
    before: recordFailure,
    good: () => ({ path: '/api/v1/task-calls/failed/retry', status: 200, options: json('{"args":[1]}') }),
    bad: [...notJson, ['arguments that are no list', 400, json('{"args":1}')]],
  },
  retryTaskCalls: {
    good: () => ({ path: '/api/v1/task-retries', status: 200, options: json('{"filter":{}}') }),
    bad: [...notJson, ...noSelection],
  },
  revokeTaskCalls: {
    good: () => ({ path: '/api/v1/task-revocations', status: 200, options: json('{"ids":["any"]}') }),
    bad: [...notJson, ...noSelection],
  },
  listTaskChanges: { good: () => ({ path: '/api/v1/task-changes', status: 200 }) },
  stopTaskChange: {
    before: ({ api }) =>
      api.deps.history.saveCallChange({
        id: 'change',
        owner: '',
        report: {
          action: 'retry',
          state: 'running',
          started_at: new Date().toISOString(),
          started_by: '',
          error: null,
          groups: [],
        },
      }),
    good: () => ({ path: '/api/v1/task-changes/change/stop', status: 200 }),
  },
  getTaskStats: { good: () => ({ path: '/api/v1/task-stats?interval_s=3600', status: 200 }) },
  downloadOutput: {
    good: ({ runId }) => ({
      path: `/api/v1/runs/${runId}/operators/a/outputs/0/download?format=parquet`,
      status: 200,
    }),
  },
}
