/** Reads the history for the HTTP API. No view holds the stored message. */
import type {
  TaskCallPageView,
  TaskCallsQuery,
  TaskCallSummaryView,
  TaskCallView,
  TaskState,
  TaskStatsQuery,
  TaskStatsView,
  TaskView,
} from '@celeriac/contracts'
import {
  AppError,
  callStates,
  type CallAttempt,
  type CallState,
  type RecordedCall,
  type RecordedCallDetails,
  type TaskHistoryStore,
} from '@celeriac/core'
import {
  isPresumed,
  parseReprArguments,
  stringifyExactJson,
  unfinishedStates,
} from '@celeriac/queue/failures'
import { isoOf, isoOrNull } from '@celeriac/runtime'
import { findStoredEnds, requireHistory, toCallFilter, type CallDeps } from './call-selection.ts'
import { toProgress } from './plain-task-view.ts'
import { toStepViews } from './step-views.ts'

interface Reader {
  readonly maySeeArguments: boolean
}

const maxRelatives = 50
const maxIntervals = 500
const dayMs = 86_400_000

export async function listCalls(
  { limit, cursor, state, retried, ...given }: TaskCallsQuery,
  reader: Reader,
  deps: CallDeps,
): Promise<TaskCallPageView> {
  // The filter would tell which values the arguments have.
  if (given.tag !== undefined && !reader.maySeeArguments)
    throw new AppError('AUTH_FORBIDDEN', 'tags are made from arguments, so this filter needs the editor role')
  const states = state?.split(',') as CallState[] | undefined
  const filter = { ...toCallFilter(given), states, isRetried: retried }
  const history = requireHistory(deps)
  const [page, isSampled] = await Promise.all([
    history.listCalls({ ...filter, limit, ...(cursor !== undefined && { cursor }) }),
    cursor === undefined ? history.hasUnrecordedCalls(filter) : undefined,
  ])
  const calls = await withStoredEnds(page.items, deps)
  return {
    items: calls
      .filter((call) => states?.includes(call.state) ?? true)
      .map((call) => summaryView(call, reader)),
    next_cursor: page.cursor,
    is_sampled: isSampled,
  }
}

/** @throws AppError NOT_FOUND_TASK */
export async function readCall(id: string, reader: Reader, deps: CallDeps): Promise<TaskCallView> {
  const history = requireHistory(deps)
  const [recorded] = await history.findCalls([id])
  if (recorded === undefined)
    throw new AppError('NOT_FOUND_TASK', 'the history has no such call', { details: { task_id: id } })
  const call = await withStoredEnd(recorded, deps)
  const family = await history.listCalls({ rootId: call.rootId ?? id, limit: maxRelatives + 1 })
  const relatives = (await withStoredEnds(family.items, deps))
    .filter(({ taskId }) => taskId !== id)
    .slice(0, maxRelatives)
    .toReversed()
  const summary = summaryView(call, reader)
  const values = parseReprArguments(summary.args ?? '', summary.kwargs ?? '')
  return {
    ...summary,
    args_json: values && stringifyExactJson(values.args),
    kwargs_json: values && stringifyExactJson(values.kwargs),
    run: await findRun(call, deps),
    root_group_id: await findRootGroup(call, history),
    attempts: call.attempts.map((attempt) => ({ ...attemptView(attempt), error: attempt.error })),
    // The names and values of steps are made from arguments, and events are input too.
    ...(recorded.steps && {
      steps: reader.maySeeArguments ? toStepViews(recorded.steps, recorded.state) : null,
      step_count: recorded.steps.count,
    }),
    relatives: relatives.map(({ taskId, name, state, parentId }) => ({
      id: taskId,
      name,
      state,
      parent_id: parentId === taskId ? null : parentId,
    })),
  }
}

async function findRootGroup(call: RecordedCall, history: TaskHistoryStore): Promise<string | null> {
  const rootId = call.rootId ?? call.taskId
  const [root] = rootId === call.taskId ? [call] : await history.findCalls([rootId])
  const groupId = root?.groupId ?? null
  // Calls that an earlier release recorded cannot be found by their group.
  return groupId !== null && (await history.listCalls({ groupId, limit: 1 })).items.length > 0
    ? groupId
    : null
}

/** The engine gives the task of an operator the id of its run as root. A run knows only its operators' latest attempts. */
async function findRun({ taskId, rootId }: RecordedCall, { store }: CallDeps): Promise<TaskCallView['run']> {
  const run = rootId === null || rootId === taskId ? null : await store.findRunOutline(rootId)
  if (run === null) return null
  const ordinal = run.tasks.find(({ attemptId }) => attemptId === taskId)?.ordinal ?? -1
  return { id: run.id, dag_name: run.dagName, operator_id: run.plan.operators[ordinal]?.id ?? null }
}

/** Takes only the state from the result backend, because its values are not redacted. */
async function withStoredEnds(calls: readonly RecordedCall[], deps: CallDeps): Promise<RecordedCall[]> {
  const open = calls.flatMap((call) =>
    call.finishedAt === null || unfinishedStates.includes(call.state) || isPresumed(call) ? call.taskId : [],
  )
  const ends = open.length === 0 ? undefined : await findStoredEnds(open, deps)
  return calls.map((call) => {
    const state = ends?.get(call.taskId)
    return state === undefined ? call : { ...call, state, error: null, reason: null }
  })
}

async function withStoredEnd(call: RecordedCallDetails, deps: CallDeps): Promise<RecordedCallDetails> {
  const [ended = call] = await withStoredEnds([call], deps)
  if (ended === call) return call
  const { state } = ended
  const attempts = call.attempts.map((attempt) =>
    attempt === call.attempts.at(-1) && (attempt.finishedAt === null || isPresumed(attempt))
      ? { ...attempt, state, reason: null }
      : attempt,
  )
  return { ...call, state, error: null, reason: null, attempts }
}

/** @throws AppError VALIDATION_BODY_INVALID */
export async function measureCalls(
  { interval_s: intervalS, ...given }: TaskStatsQuery,
  deps: CallDeps,
): Promise<TaskStatsView> {
  const filter = toCallFilter(given)
  const until = filter.until ?? deps.clock.now() + 1
  const since = filter.since ?? until - dayMs
  if (since >= until)
    throw new AppError('VALIDATION_BODY_INVALID', 'since must be before until, which is now by default')
  const intervalMs = intervalS === undefined ? until - since : intervalS * 1_000
  if ((until - since) / intervalMs > maxIntervals)
    throw new AppError(
      'VALIDATION_BODY_INVALID',
      `the period has more than ${maxIntervals} intervals; raise interval_s`,
    )
  const found = await requireHistory(deps).measureCalls({ ...filter, since, until, intervalMs })
  const items = found.map(({ name, from, counts, runtimeMs, meanWaitMs }) => ({
    name,
    from: isoOf(from),
    counts: Object.fromEntries(callStates.map((state) => [state, counts[state] ?? 0])) as Record<
      CallState,
      number
    >,
    runtime_ms: runtimeMs,
    mean_wait_ms: meanWaitMs,
  }))
  return { since: isoOf(since), until: isoOf(until), items }
}

const attemptView = (attempt: Omit<CallAttempt, 'error'>) => ({
  attempt: attempt.attempt,
  state: attempt.state,
  worker: attempt.worker,
  sent_at: isoOrNull(attempt.sentAt),
  eta: isoOrNull(attempt.eta),
  started_at: isoOrNull(attempt.startedAt),
  finished_at: isoOrNull(attempt.finishedAt),
  runtime_ms: attempt.runtimeMs,
  reason: attempt.reason,
  ...(attempt.executions && { executions: attempt.executions }),
})

const summaryView = (call: RecordedCall, { maySeeArguments }: Reader): TaskCallSummaryView => ({
  id: call.taskId,
  name: call.name,
  queue: call.queue,
  ...attemptView(call),
  changed_at: isoOf(call.changedAt),
  source: call.source,
  args: maySeeArguments ? call.args : null,
  kwargs: maySeeArguments ? call.kwargs : null,
  tags: maySeeArguments ? [...(call.tags ?? [])] : null,
  ...(call.waitsFor && unfinishedStates.includes(call.state) && { waits_for: [...call.waitsFor] }),
  result: call.result,
  error: call.error && { type: call.error.type, message: call.error.message },
  root_id: call.rootId,
  // Celery names a call as the parent of its own retry.
  parent_id: call.parentId === call.taskId ? null : call.parentId,
  group_id: call.groupId,
  retry_of: call.retryOf,
  retried_as: call.retriedAs,
  revoked_at: isoOrNull(call.revokedAt),
})

const taskStates: Readonly<Record<CallState, TaskState>> = {
  waiting: 'QUEUED',
  running: 'STARTED',
  retrying: 'RETRY',
  replaced: 'STARTED',
  ignored: 'REVOKED',
  succeeded: 'SUCCESS',
  failed: 'FAILURE',
  rejected: 'FAILURE',
  revoked: 'REVOKED',
}

const progressFields = ['current', 'total'].map(
  (name) => new RegExp(`[{,] ?'?${name}'?: (\\d{1,15}(?:\\.\\d+)?)(?:,| ?})`),
)

/** The result of a running call is the display text of its progress, in the notation of Python or JavaScript. */
function readProgress(text: string): { readonly current: number; readonly total: number } | null {
  const [current, total] = progressFields.map((field) => field.exec(text)?.[1])
  return current === undefined || total === undefined
    ? null
    : { current: Number(current), total: Number(total) }
}

/** A recorded call in the shape of `GET /tasks/{id}`. Its value is display text. */
export function recordedTaskView(call: RecordedCallDetails): TaskView {
  const told = call.state === 'running' ? readProgress(call.result ?? '') : null
  const state = told === null ? taskStates[call.state] : 'PROGRESS'
  const hasEnded = state === 'SUCCESS' || state === 'FAILURE' || state === 'REVOKED'
  const error = {
    code: 'TASK_FAILED',
    message: call.error === null ? `the task was ${call.state}` : `${call.error.type}: ${call.error.message}`,
    traceback: call.attempts.at(-1)?.error?.traceback ?? null,
    operator_id: null,
    details: {},
  }
  return {
    id: call.taskId,
    state,
    is_cancelling: call.revokedAt !== null && !hasEnded,
    progress: toProgress(told ?? { current: Number(state === 'SUCCESS'), total: 1 }, state),
    run_id: null,
    dag_name: null,
    stages: [],
    result: state === 'SUCCESS' ? { model: null, metrics: {}, outputs: [], value: call.result } : null,
    error: state === 'FAILURE' ? error : null,
    created_at: isoOrNull(call.sentAt),
    started_at: isoOrNull(call.startedAt),
    finished_at: hasEnded ? isoOrNull(call.finishedAt) : null,
  }
}
