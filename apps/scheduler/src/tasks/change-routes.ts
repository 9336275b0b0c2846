import {
  maxCallsPerChange,
  retryTaskCallsBodySchema,
  revokeTaskCallsBodySchema,
  taskCallChangesSchema,
  taskChangeListSchema,
  textSchema,
  type RevokeTaskCallsBody,
  type TaskCallChangesView,
} from '@celeriac/contracts'
import { AppError, mayUse } from '@celeriac/core'
import { jsonBody } from '@celeriac/runtime/http'
import {
  continueInBackground,
  listCallChanges,
  retryCalls,
  revokeCalls,
  type CallDeps,
} from '@celeriac/task-history'
import { z } from 'zod'
import type { Accounts } from '../accounts/accounts.ts'
import { nameOf, type Caller } from '../http/caller.ts'
import { defineRoute, type AuditSpec, type Route, type RouteAnswer, type RouteInput } from '../http/route.ts'
import { callsRetried } from './call-routes.ts'

export interface CallChangeDeps extends CallDeps {
  readonly accounts: Pick<Accounts, 'audit'>
  readonly teamGuard?: { readonly touchedTeam: string | undefined }
}

const callsRevoked = { action: 'task.revoke', text: 'calls of plain tasks were revoked' }
const auditedIds = 20

const storesFilter = (answer: TaskCallChangesView): boolean =>
  answer.covers_unrecorded === true && !answer.dry_run

function auditChanges(action: Pick<AuditSpec, 'action' | 'text'>): Required<AuditSpec> {
  const changedIds = (answer: object): string[] => {
    const { items, dry_run: isDryRun } = answer as TaskCallChangesView
    return items.flatMap(({ id, outcome }) =>
      !isDryRun && (outcome === 'retried' || outcome === 'revoked') ? [id] : [],
    )
  }
  return {
    ...action,
    isChange: (answer) => changedIds(answer).length > 0 || storesFilter(answer as TaskCallChangesView),
    target: (_params, answer) => (changedIds(answer).length === 1 ? changedIds(answer)[0] : null),
    details: (answer) => ({
      calls: changedIds(answer).length,
      task_ids: changedIds(answer).slice(0, auditedIds),
    }),
  }
}

const changes = { 200: { description: 'The outcome for each call', schema: taskCallChangesSchema } }
const paging = `A request handles up to ${maxCallsPerChange} calls, newest first. Repeat it with \`cursor\` until \`next_cursor\` is null, or set \`background\`.`

const listed = { 200: { description: 'The latest changes', schema: taskChangeListSchema } }

const identify = (caller: Caller | null): string => caller?.user?.id ?? caller?.token?.id ?? ''
const ownerFilter = (caller: Caller | null): string | null =>
  caller !== null && mayUse(caller, 'admin') ? null : identify(caller)

export const callChangeRoutes: readonly Route<CallChangeDeps>[] = [
  defineRoute('POST /api/v1/task-retries', {
    operationId: 'retryTaskCalls',
    reads: 'filtered',
    summary: 'Retries calls by id or by filter. Each call is retried once at most.',
    description: `A filter selects calls that were not retried yet, by default the failed and rejected ones. ${paging}`,
    access: 'editor',
    ownership: 'task_retry',
    audit: auditChanges(callsRetried),
    body: jsonBody(retryTaskCallsBodySchema),
    answers: changes,
    errors: ['CONFLICT_HISTORY_OFF', 'CONFLICT_NO_TASK_WORKER', 'BROKER_UNAVAILABLE'],
    handle: (input, deps) => changeCalls('retry', retryCalls, input, deps),
  }),
  defineRoute('POST /api/v1/task-revocations', {
    operationId: 'revokeTaskCalls',
    reads: 'filtered',
    summary: 'Revokes calls by id or by filter, also for workers that start later. Safe to repeat.',
    description: `An id need not be in the history. By default, a filter selects unfinished calls, also those that the history did not sample. ${paging}`,
    access: 'editor',
    ownership: 'in_handler',
    audit: auditChanges(callsRevoked),
    body: jsonBody(revokeTaskCallsBodySchema),
    answers: changes,
    errors: ['CONFLICT_HISTORY_OFF', 'CONFLICT_HISTORY_INCOMPLETE', 'BROKER_UNAVAILABLE'],
    handle: (input, deps) => changeCalls('revoke', revokeCalls, input, deps),
  }),
  defineRoute('GET /api/v1/task-changes', {
    operationId: 'listTaskChanges',
    reads: 'in_handler',
    summary: 'Lists the latest 20 retries and revocations that were sent with `background` in the last week.',
    access: 'viewer',
    answers: listed,
    errors: ['CONFLICT_HISTORY_OFF'],
    handle: ({ caller }, deps) => listChanges(caller, deps),
  }),
  defineRoute('POST /api/v1/task-changes/{id}/stop', {
    operationId: 'stopTaskChange',
    reads: 'in_handler',
    summary: 'Stops a retry or revocation that you started, after its current page. Admins can stop any.',
    access: 'editor',
    // A bulk change of calls belongs to whoever started it.
    ownership: 'in_handler',
    audit: {
      action: 'task.stop_change',
      text: 'a bulk retry or revocation was stopped',
      target: ({ id }) => id,
    },
    params: z.object({ id: textSchema(36).describe('The `change_id` of the request.') }),
    answers: listed,
    errors: ['NOT_FOUND_TASK'],
    async handle({ params: { id }, caller }, deps) {
      if ((await deps.history?.stopCallChange({ id, owner: ownerFilter(caller) })) !== true)
        throw new AppError('NOT_FOUND_TASK', 'you have started no retry or revocation with this id')
      return listChanges(caller, deps)
    },
  }),
]

async function listChanges(caller: Caller | null, deps: CallDeps): Promise<RouteAnswer> {
  return { status: 200, body: { items: await listCallChanges(ownerFilter(caller), deps) } }
}

async function changeCalls<Body extends Omit<RevokeTaskCallsBody, 'terminate'>>(
  action: 'retry' | 'revoke',
  change: (body: Body, deps: CallDeps) => Promise<TaskCallChangesView>,
  { body, caller, address }: RouteInput<unknown, unknown, Body>,
  deps: CallChangeDeps,
): Promise<RouteAnswer> {
  const first = await change(body, deps)
  if (body.background !== true || body.dry_run) return { status: 200, body: first }
  const audit = auditChanges(action === 'retry' ? callsRetried : callsRevoked)
  const changePage = async (selection: object): Promise<TaskCallChangesView> => {
    const page = await change({ ...body, ...selection }, deps)
    const entry = { ...audit, caller, address, team: deps.teamGuard?.touchedTeam, target: null }
    if (audit.isChange(page)) await deps.accounts.audit.record({ ...entry, details: audit.details(page) })
    return page
  }
  const id = await continueInBackground(
    { action, owner: identify(caller), startedBy: nameOf(caller), filter: body.filter, first, changePage },
    deps,
  )
  return { status: 200, body: { ...first, change_id: id } }
}
