import {
  callTaskBodySchema,
  maxCallsPerChange,
  retryTaskCallBodySchema,
  retryTaskCallsBodySchema,
  revokeTaskCallsBodySchema,
  sentTaskCallSchema,
  taskCallChangesSchema,
  taskCallOutcomeSchema,
  taskCallPageSchema,
  taskCallSchema,
  taskCallsQuerySchema,
  taskStatsQuerySchema,
  taskStatsSchema,
  type TaskCallChangesView,
} from '@celeriac/contracts'
import { mayUse } from '@celeriac/core'
import { jsonBody } from '@celeriac/runtime/http'
import {
  callTask,
  listCalls,
  measureCalls,
  readCall,
  retryCall,
  retryCalls,
  revokeCalls,
  type CallDeps,
} from '@celeriac/task-history'
import type { AuditAction } from '../http/audit-actions.ts'
import type { Caller } from '../http/caller.ts'
import { taskParams } from '../http/path-params.ts'
import { defineRoute, type AuditSpec, type Route } from '../http/route.ts'
import { withExactArguments } from './exact-bodies.ts'

/** Arguments often hold personal data. Results are as visible as in `GET /tasks/{id}`. */
const toReader = (caller: Caller | null) => ({ maySeeArguments: caller !== null && mayUse(caller, 'editor') })

const auditedIds = 20

function auditChanges(action: AuditAction): AuditSpec {
  const changedIds = (answer: object): string[] => {
    const { items, dry_run: isDryRun } = answer as TaskCallChangesView
    return items.flatMap(({ id, outcome }) =>
      !isDryRun && (outcome === 'retried' || outcome === 'revoked') ? [id] : [],
    )
  }
  return {
    action,
    isChange: (answer) => changedIds(answer).length > 0,
    target: (_params, answer) => (changedIds(answer).length === 1 ? changedIds(answer)[0] : null),
    details: (answer) => ({
      calls: changedIds(answer).length,
      task_ids: changedIds(answer).slice(0, auditedIds),
    }),
  }
}

const changes = { 200: { description: 'The outcome for each call', schema: taskCallChangesSchema } }
const paging = `A request handles up to ${maxCallsPerChange} calls, newest first. Repeat it with \`cursor\` until \`next_cursor\` is null.`

export const callRoutes: readonly Route<CallDeps>[] = [
  defineRoute({
    method: 'get',
    path: '/api/v1/task-calls',
    operationId: 'listTaskCalls',
    tag: 'history',
    summary: 'Lists recorded calls of plain tasks, the most recently changed first.',
    access: 'viewer',
    query: taskCallsQuerySchema,
    answers: { 200: { description: 'A page of calls', schema: taskCallPageSchema } },
    errors: ['CONFLICT_HISTORY_OFF'],
    handle: async ({ query, caller }, deps) => ({
      status: 200,
      body: await listCalls(query, toReader(caller), deps),
    }),
  }),
  defineRoute({
    method: 'post',
    path: '/api/v1/task-calls',
    operationId: 'callTask',
    tag: 'history',
    summary: 'Calls a plain task by name. Each request sends a new call, as unsigned JSON.',
    // Editors can already schedule any task.
    access: 'editor',
    audit: {
      action: 'task.call',
      target: (_params, { id }) => id,
      details: ({ name, queue }) => ({ task: String(name), queue: String(queue) }),
    },
    body: jsonBody(callTaskBodySchema, { isSecret: true, revise: withExactArguments }),
    answers: { 202: { description: 'The broker has the call', schema: sentTaskCallSchema } },
    errors: ['CONFLICT_HISTORY_OFF', 'BROKER_UNAVAILABLE'],
    handle: async ({ body }, deps) => ({ status: 202, body: await callTask(body, deps) }),
  }),
  defineRoute({
    method: 'get',
    path: '/api/v1/task-calls/{id}',
    operationId: 'getTaskCall',
    tag: 'history',
    summary: 'Returns a call with its attempts, tracebacks and relatives.',
    access: 'viewer',
    params: taskParams,
    answers: { 200: { description: 'The call', schema: taskCallSchema } },
    errors: ['NOT_FOUND_TASK', 'CONFLICT_HISTORY_OFF'],
    handle: async ({ params, caller }, deps) => ({
      status: 200,
      body: await readCall(params.id, toReader(caller), deps),
    }),
  }),
  defineRoute({
    method: 'post',
    path: '/api/v1/task-calls/{id}/retry',
    operationId: 'retryTaskCall',
    tag: 'history',
    summary: 'Sends a finished call again as a new call, optionally with other arguments. Safe to repeat.',
    access: 'editor',
    audit: {
      action: 'task.retry',
      isChange: ({ outcome }) => outcome === 'retried',
      target: ({ id }) => id,
      details: (answer) => ({ retried_as: String(answer['retried_as']) }),
    },
    params: taskParams,
    body: jsonBody(retryTaskCallBodySchema, { optional: true, isSecret: true, revise: withExactArguments }),
    answers: { 200: { description: 'The new call was sent, now or earlier', schema: taskCallOutcomeSchema } },
    errors: ['NOT_FOUND_TASK', 'CONFLICT_TASK_RETRY', 'CONFLICT_HISTORY_OFF', 'BROKER_UNAVAILABLE'],
    handle: async ({ params, body }, deps) => ({ status: 200, body: await retryCall(params.id, body, deps) }),
  }),
  defineRoute({
    method: 'post',
    path: '/api/v1/task-retries',
    operationId: 'retryTaskCalls',
    tag: 'history',
    summary: 'Retries calls by id or by filter. Each call is retried once at most.',
    description: `A filter selects calls that were not retried yet, by default the failed and rejected ones. ${paging}`,
    access: 'editor',
    audit: auditChanges('task.retry'),
    body: jsonBody(retryTaskCallsBodySchema),
    answers: changes,
    errors: ['CONFLICT_HISTORY_OFF', 'BROKER_UNAVAILABLE'],
    handle: async ({ body }, deps) => ({ status: 200, body: await retryCalls(body, deps) }),
  }),
  defineRoute({
    method: 'post',
    path: '/api/v1/task-revocations',
    operationId: 'revokeTaskCalls',
    tag: 'history',
    summary: 'Revokes calls by id or by filter, also for workers that start later. Safe to repeat.',
    description: `An id need not be in the history. By default, a filter selects unfinished calls. ${paging}`,
    access: 'editor',
    audit: auditChanges('task.revoke'),
    body: jsonBody(revokeTaskCallsBodySchema),
    answers: changes,
    errors: ['CONFLICT_HISTORY_OFF', 'BROKER_UNAVAILABLE'],
    handle: async ({ body }, deps) => ({ status: 200, body: await revokeCalls(body, deps) }),
  }),
  defineRoute({
    method: 'get',
    path: '/api/v1/task-stats',
    operationId: 'getTaskStats',
    tag: 'history',
    summary: 'Returns the number of calls, run times and waiting times of each task.',
    access: 'viewer',
    query: taskStatsQuerySchema,
    answers: { 200: { description: 'The figures', schema: taskStatsSchema } },
    errors: ['CONFLICT_HISTORY_OFF'],
    handle: async ({ query }, deps) => ({ status: 200, body: await measureCalls(query, deps) }),
  }),
]
