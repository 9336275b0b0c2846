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
import { AppError, type CallReport, type PublishOutcome, type RecordedCall } from '@celeriac/core'
import {
  hasNewArguments,
  isPresumed,
  planRetry,
  retryRefusals,
  type RetryPlan,
  type RetryRefusal,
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
  if (outcome.outcome !== 'refused') return outcome
  const { reason, message } = outcome
  const code =
    reason === 'not_found'
      ? 'NOT_FOUND_TASK'
      : reason === 'unconfirmed'
        ? 'BROKER_UNAVAILABLE'
        : 'CONFLICT_TASK_RETRY'
  throw new AppError(code, `the call was not retried: ${message}`, { details: { task_id: id, reason } })
}

export async function retryCalls(request: RetryTaskCallsBody, deps: CallDeps): Promise<TaskCallChangesView> {
  const { ids, page } = await selectCalls(request, { states: ['failed', 'rejected'], isRetried: false }, deps)
  const mode = { isDryRun: request.dry_run, isByFilter: request.filter !== undefined }
  const items = await mapInBatches(ids, (batch) => retryBatch(batch, request, mode, deps))
  return { ...page, items: request.dry_run ? items : await unparkRetried(items, deps) }
}

async function retryBatch(
  ids: readonly string[],
  options: RetryTaskCallBody,
  { isDryRun, isByFilter }: { readonly isDryRun: boolean; readonly isByFilter: boolean },
  deps: CallDeps,
): Promise<TaskCallOutcomeView[]> {
  await prepareCompression()
  const outcomes = new Map<string, TaskCallOutcomeView>()
  const planned = new Map<string, PlannedRetry>()
  const calls = await requireHistory(deps).findCalls(ids)
  const runs = await findOperatorRuns(calls, deps)
  for (const call of calls) {
    const { taskId: id, name, retriedAs } = call
    // Retrying all failures must not repeat a call whose worker is only busy, or that the broker will deliver again.
    if (isByFilter && retriedAs === null && isPresumed(call) && call.state !== 'revoked') {
      outcomes.set(id, { ...refused(id, name, 'unfinished'), message: onlyPresumed })
      continue
    }
    const plan = retriedAs === null ? planRetry(call, options, deps.topology.prefix, runs.has(id)) : null
    if (plan === null) {
      const message = `it was already retried as ${retriedAs}`
      outcomes.set(id, {
        id,
        name,
        outcome: 'unchanged',
        reason: 'already_retried',
        message,
        retried_as: retriedAs,
      })
    } else if (typeof plan === 'string') outcomes.set(id, refused(id, name, plan))
    else if (isDryRun) outcomes.set(id, retried({ ...plan, call }, null))
    else {
      planned.set(id, { ...plan, call })
      outcomes.set(id, refused(id, name, 'in_progress'))
    }
  }
  if (planned.size > 0)
    for (const outcome of await send(planned, options, deps)) outcomes.set(outcome.id, outcome)
  return ids.map((id) => outcomes.get(id) ?? refused(id, null, 'not_found'))
}

const publishFaults: Readonly<Record<Exclude<PublishOutcome, 'confirmed'>, RetryRefusal>> = {
  unroutable: 'queue_missing',
  rejected: 'broker_refused',
  unknown: 'unconfirmed',
}

/** Returns the outcomes of the calls that this request could claim. */
async function send(
  planned: ReadonlyMap<string, PlannedRetry>,
  options: RetryTaskCallBody,
  deps: CallDeps,
): Promise<TaskCallOutcomeView[]> {
  const history = requireHistory(deps)
  requireTaskBroker(deps)
  const retries = [...planned.keys()].map((taskId) => ({ taskId, retryId: deps.newId() }))
  const claimed = (await history.claimCallRetries({ retries, leaseMs })).flatMap(
    ({ taskId, retryId, outcome }) => {
      const plan = planned.get(taskId)
      return outcome === 'claimed' && plan !== undefined ? [{ ...plan, retryId }] : []
    },
  )
  const at = deps.clock.now()
  const published = await publishCalls(
    claimed.map(({ toMessage, retryId }) => toMessage(retryId)),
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

const refused = (id: string, name: string | null, reason: RetryRefusal): TaskCallOutcomeView => ({
  id,
  name,
  outcome: 'refused',
  reason,
  message: retryRefusals[reason],
  retried_as: null,
})
