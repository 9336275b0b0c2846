import {
  callTaskBodySchema,
  retryTaskCallBodySchema,
  sentTaskCallSchema,
  taskCallOutcomeSchema,
  taskCallPageSchema,
  taskCallSchema,
  taskCallsQuerySchema,
  taskStatsQuerySchema,
  taskStatsSchema,
} from '@celeriac/contracts'
import { mayUse } from '@celeriac/core'
import { jsonBody } from '@celeriac/runtime/http'
import { callTask, listCalls, measureCalls, readCall, retryCall, type CallDeps } from '@celeriac/task-history'
import type { Caller } from '../http/caller.ts'
import { taskParams } from '../http/path-params.ts'
import { defineRoute, ok, type Route } from '../http/route.ts'
import { withExactArguments } from './exact-bodies.ts'

/** Arguments often hold personal data. Results are as visible as in `GET /tasks/{id}`. */
export const toReader = (caller: Caller | null) => ({
  maySeeArguments: caller !== null && mayUse(caller, 'editor'),
})

export const callsRetried = { action: 'task.retry', text: 'calls of plain tasks were retried' }

export const callRoutes: readonly Route<CallDeps>[] = [
  defineRoute('GET /api/v1/task-calls', {
    operationId: 'listTaskCalls',
    reads: 'filtered',
    summary: 'Lists recorded calls of plain tasks, the most recently changed first.',
    access: 'viewer',
    query: taskCallsQuerySchema,
    answers: { 200: { description: 'A page of calls', schema: taskCallPageSchema } },
    errors: ['CONFLICT_HISTORY_OFF'],
    handle: ({ query, caller }, deps) => ok(listCalls(query, toReader(caller), deps)),
  }),
  defineRoute('POST /api/v1/task-calls', {
    operationId: 'callTask',
    summary: 'Calls a plain task by name. Each request sends a new call, as unsigned JSON.',
    // Editors can already schedule any task.
    access: 'editor',
    ownership: 'task_queue',
    audit: {
      action: 'task.call',
      text: 'a plain task was called',
      target: (_params, { id }) => id,
      details: ({ name, queue }) => ({ task: String(name), queue: String(queue) }),
    },
    body: jsonBody(callTaskBodySchema, { isSecret: true, revise: withExactArguments }),
    answers: { 202: { description: 'The broker has the call', schema: sentTaskCallSchema } },
    errors: ['CONFLICT_HISTORY_OFF', 'CONFLICT_NO_TASK_WORKER', 'BROKER_UNAVAILABLE'],
    handle: async ({ body }, deps) => ({ status: 202, body: await callTask(body, deps) }),
  }),
  defineRoute('GET /api/v1/task-calls/{id}', {
    operationId: 'getTaskCall',
    reads: 'task',
    summary: 'Returns a call with its attempts, tracebacks, durable steps and relatives.',
    access: 'viewer',
    showsOwner: ({ queue }) => [queue === null ? undefined : 'queue', queue],
    params: taskParams,
    answers: { 200: { description: 'The call', schema: taskCallSchema } },
    errors: ['NOT_FOUND_TASK', 'CONFLICT_HISTORY_OFF'],
    handle: ({ params, caller }, deps) => ok(readCall(params.id, toReader(caller), deps)),
  }),
  defineRoute('POST /api/v1/task-calls/{id}/retry', {
    operationId: 'retryTaskCall',
    summary: 'Sends a finished call again as a new call, optionally with other arguments. Safe to repeat.',
    access: 'editor',
    ownership: 'task_retry',
    audit: {
      ...callsRetried,
      isChange: ({ outcome }) => outcome === 'retried',
      target: ({ id }) => id,
      details: (answer) => ({ retried_as: String(answer['retried_as']) }),
    },
    params: taskParams,
    body: jsonBody(retryTaskCallBodySchema, { optional: true, isSecret: true, revise: withExactArguments }),
    answers: { 200: { description: 'The new call was sent, now or earlier', schema: taskCallOutcomeSchema } },
    errors: [
      'NOT_FOUND_TASK',
      'CONFLICT_TASK_RETRY',
      'CONFLICT_HISTORY_OFF',
      'CONFLICT_NO_TASK_WORKER',
      'BROKER_UNAVAILABLE',
    ],
    handle: ({ params, body }, deps) => ok(retryCall(params.id, body, deps)),
  }),
  defineRoute('GET /api/v1/task-stats', {
    operationId: 'getTaskStats',
    reads: 'filtered',
    summary: 'Returns the number of calls, run times and waiting times of each task.',
    access: 'viewer',
    query: taskStatsQuerySchema,
    answers: { 200: { description: 'The figures', schema: taskStatsSchema } },
    errors: ['CONFLICT_HISTORY_OFF'],
    handle: ({ query }, deps) => ok(measureCalls(query, deps)),
  }),
]
