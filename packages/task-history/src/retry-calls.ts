/**
 * Retries go claim, publish, settle. A call counts as retried only after the broker's confirm. After a crash in between, a
 * repeated request sends the same message under the same id.
 */
import { prepareCompression } from '@celeriac/celery'
import type {
  RetryTaskCallBody,
  RetryTaskCallsBody,
  TaskCallChangesView,
  TaskCallOutcomeView,
} from '@celeriac/contracts'
import { lostCallError, type CallReport, type RecordedCall, type RecordedCallDetails } from '@celeriac/core'
import {
  alreadyRetried,
  findPlace,
  hasNewArguments,
  outOfOrder,
  isPresumed,
  planRetry,
  publishFaults,
  refused,
  requireRetried,
  retryCauses,
  type RetryPlan,
} from '@celeriac/queue/failures'
import {
  mapInBatches,
  requireHistory,
  requireTaskBroker,
  selectCalls,
  type CallDeps,
} from './call-selection.ts'
import { findOperatorRuns } from './operator-calls.ts'
import { publishCalls } from './publish-calls.ts'
import { unparkRetried } from './unpark-retried.ts'

const leaseMs = 30_000

const onlyPresumed = 'no worker reported its end, so it may still run; check that, then retry it by its id'

interface RetryMode {
  readonly isDryRun: boolean
  readonly isByFilter: boolean
  /** The filter asks for lost calls, whose ends are all presumed. */
  readonly isForLost?: boolean
  /** The calls are retried for a replaced call. Their own causes are not followed, which rules out a cycle. */
  readonly isCause?: boolean
}

interface PlannedRetry extends RetryPlan {
  readonly call: RecordedCall
}

/** @throws AppError NOT_FOUND_TASK, CONFLICT_TASK_RETRY, BROKER_UNAVAILABLE */
export async function retryCall(
  id: string,
  options: RetryTaskCallBody,
  deps: CallDeps,
): Promise<TaskCallOutcomeView> {
  const outcomes = await retryBatch([id], options, { isDryRun: false, isByFilter: false }, deps)
  const [outcome = refused(id, null, 'not_found')] = await unparkRetried(outcomes, deps)
  return requireRetried(outcome)
}

export async function retryCalls(request: RetryTaskCallsBody, deps: CallDeps): Promise<TaskCallChangesView> {
  const defaults = { states: ['failed', 'rejected'], isRetried: false, isOldestFirst: true } as const
  const { ids, page } = await selectCalls(request, defaults, deps)
  const isForLost = request.filter?.error_type === lostCallError
  const mode = { isDryRun: request.dry_run, isByFilter: request.filter !== undefined, isForLost }
  const sorted = await sortOldestFirst(ids, deps)
  const outcomes = await mapInBatches(sorted, (batch) => retryBatch(batch, request, mode, deps))
  const items = request.filter
    ? outcomes
    : outcomes.sort((left, right) => ids.indexOf(left.id) - ids.indexOf(right.id))
  return { ...page, items: request.dry_run ? items : await unparkRetried(items, deps) }
}

/** A page is sorted by when its calls failed. A call that has failed again must still go before the later ones. */
async function sortOldestFirst(ids: readonly string[], deps: CallDeps): Promise<readonly string[]> {
  const findOrders = async (batch: readonly string[]): Promise<(readonly [string, number])[]> =>
    (await requireHistory(deps).findCalls(batch)).map((call) => [call.taskId, findPlace(call).order] as const)
  const orders = new Map(await mapInBatches(ids, findOrders))
  return ids.toSorted((left, right) => (orders.get(left) ?? 0) - (orders.get(right) ?? 0))
}

/** Warns if an older failed call of the same ordered key, among the latest failures of the task, is left behind. */
async function checkOrder(
  call: RecordedCallDetails,
  retried: readonly string[],
  deps: CallDeps,
): Promise<string | null> {
  const { order, lane } = findPlace(call)
  if (lane === undefined) return null
  const history = requireHistory(deps)
  const { items } = await history.listCalls({
    name: call.name ?? undefined,
    states: ['failed'],
    isRetried: false,
    until: call.changedAt + 1,
    limit: 50,
  })
  const others = await history.findCalls(
    items.map(({ taskId }) => taskId).filter((id) => !retried.includes(id)),
  )
  const older = others.find((each) => findPlace(each).lane === lane && findPlace(each).order < order)
  return older === undefined ? null : outOfOrder(older.taskId)
}

async function retryBatch(
  ids: readonly string[],
  options: RetryTaskCallBody,
  { isDryRun, isByFilter, isForLost = false, isCause = false }: RetryMode,
  deps: CallDeps,
): Promise<TaskCallOutcomeView[]> {
  await prepareCompression()
  const outcomes = new Map<string, TaskCallOutcomeView>()
  const planned = new Map<string, PlannedRetry>()
  const calls = (await requireHistory(deps).findCalls(ids)).toSorted(
    (left, right) => ids.indexOf(left.taskId) - ids.indexOf(right.taskId),
  )
  const runs = await findOperatorRuns(calls, deps)
  for (const call of calls) {
    const { taskId: id, name, retriedAs } = call
    // Retrying all failures must not repeat a call whose worker is only busy, or that the broker will deliver again.
    if (isByFilter && !isForLost && retriedAs === null && isPresumed(call) && call.state !== 'revoked') {
      outcomes.set(id, { ...refused(id, name, 'unfinished'), message: onlyPresumed })
      continue
    }
    if (retriedAs !== null) {
      outcomes.set(id, alreadyRetried(id, name, retriedAs))
      continue
    }
    const plan = planRetry(call, options, deps.topology.prefix, runs.has(id))
    if (typeof plan === 'string') {
      outcomes.set(id, refused(id, name, plan))
      continue
    }
    const disorder = isByFilter ? null : await checkOrder(call, ids, deps)
    const checked = { ...plan, call, warning: [plan.warning, disorder].filter(Boolean).join('; ') || null }
    if (isDryRun) outcomes.set(id, retried(checked, null))
    else {
      planned.set(id, checked)
      outcomes.set(id, refused(id, name, 'in_progress'))
    }
  }
  if (planned.size > 0)
    for (const outcome of await send(planned, options, deps)) outcomes.set(outcome.id, outcome)
  for (const call of isCause ? [] : calls.filter(({ retriedAs }) => retriedAs === null)) {
    const outcome = await retryCauses(call, options, async (causes) => {
      await deps.admitCalls?.(causes)
      return mapInBatches(causes, (batch) =>
        retryBatch(batch, options, { isDryRun, isByFilter, isCause: true }, deps),
      )
    })
    if (outcome === null) continue
    outcomes.set(call.taskId, outcome)
    if (!isDryRun && outcome.retried_as !== null) await markRetried(call.taskId, outcome.retried_as, deps)
  }
  return ids.map((id) => outcomes.get(id) ?? refused(id, null, 'not_found'))
}

async function markRetried(taskId: string, retryId: string, deps: CallDeps): Promise<void> {
  const history = requireHistory(deps)
  await history.claimCallRetries({ retries: [{ taskId, retryId }], leaseMs })
  await history.settleCallRetries({ sent: [taskId], released: [] })
}

/** Returns the outcomes of the calls that this request could claim. */
async function send(
  planned: ReadonlyMap<string, PlannedRetry>,
  options: RetryTaskCallBody,
  deps: CallDeps,
): Promise<TaskCallOutcomeView[]> {
  const history = requireHistory(deps)
  requireTaskBroker(deps)
  for (const { queue } of planned.values()) deps.checkTaskQueue?.(queue)
  const retries = [...planned.keys()].map((taskId) => ({ taskId, retryId: deps.newId() }))
  const claims = new Map(
    (await history.claimCallRetries({ retries, leaseMs })).map((claim) => [claim.taskId, claim]),
  )
  const claimed = [...planned].flatMap(([id, plan]) => {
    const claim = claims.get(id)
    return claim?.outcome === 'claimed' ? [{ ...plan, retryId: claim.retryId }] : []
  })
  const at = deps.clock.now()
  const published = await publishCalls(
    claimed.map(({ toMessage, retryId }) => toMessage(retryId, at)),
    deps,
  )
  const sent = claimed.filter((_, index) => published[index] === 'confirmed')
  const released = claimed.filter((_, index) => published[index] !== 'confirmed')
  await history.recordCalls(
    sent.map((each) => waitingReport(each, each.retryId, !hasNewArguments(options), at)),
  )
  await history.settleCallRetries({
    sent: sent.map(({ call }) => call.taskId),
    released: released.map(({ call }) => call.taskId),
  })
  return claimed.map((each, index) => {
    const outcome = published[index] ?? 'unknown'
    return outcome === 'confirmed'
      ? retried(each, each.retryId)
      : refused(each.call.taskId, each.call.name, publishFaults[outcome])
  })
}

/** New arguments are left to the worker's report, because only the worker knows how to redact them. */
const waitingReport = (
  { call, queue }: PlannedRetry,
  retryId: string,
  hasSameArguments: boolean,
  at: number,
): CallReport => ({
  taskId: retryId,
  source: call.source,
  attempt: 0,
  state: 'waiting',
  at,
  sentAt: at,
  name: call.name ?? undefined,
  queue,
  retryOf: call.taskId,
  ...(hasSameArguments && { args: call.args ?? undefined, kwargs: call.kwargs ?? undefined }),
})

const retried = ({ call, warning }: PlannedRetry, retryId: string | null): TaskCallOutcomeView => ({
  id: call.taskId,
  name: call.name,
  outcome: 'retried',
  reason: null,
  message: warning,
  retried_as: retryId,
})
