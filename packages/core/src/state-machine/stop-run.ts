/**
 * Stops a run that was cancelled or has timed out. Running attempts get a grace period to report their end, and child
 * runs as long as they need. `finally` operators are spared, and then get as long as their own timeouts and retries allow.
 */
import { awaitsStoppedChild, cancelChild, isCall } from './child-calls.ts'
import type { Instant } from '../encoding/json.ts'
import type { PlanOperator } from '../plans/plan.ts'
import type { RunStop } from '../runs/run.ts'
import type { RunDraft } from './run-draft.ts'
import type { IgnoredWhy } from './staleness.ts'
import { isFinalRunState, isFinalTaskState, isInFlightTaskState } from './states.ts'
import { isFinally } from '../plans/upstream.ts'
import { deadlineGraceMs, wakeOfRun } from './wake.ts'

/** How long a stopped run waits for each attempt of a `finally` operator that has no timeout: an hour. */
export const defaultFinallyTimeoutMs = 3_600_000

export function onCancelRequested(draft: RunDraft, isForced: boolean): IgnoredWhy | null {
  if (isFinalRunState(draft.head.state)) return 'already_final'
  if (draft.head.state !== 'cancelling') return stopRun(draft)
  return isForced ? giveUp(draft, openOperators(draft)) : 'duplicate'
}

export function onRunTimedOut(draft: RunDraft, at: Instant): IgnoredWhy | null {
  if (draft.head.state !== 'running' || wakeOfRun(draft.head, draft.plan)?.at !== at) return 'nothing_to_do'
  return stopRun(draft, { isTimeout: true })
}

function stopRun(draft: RunDraft, stop?: RunStop): null {
  const revoked: string[] = []
  for (const operator of openOperators(draft)) {
    // A run that has not started has nothing to clean up.
    if (draft.head.state !== 'queued' && isFinally(operator, draft.plan)) continue
    const task = draft.task(operator.ordinal)
    if (isInFlightTaskState(task.state) && task.attemptId !== null) revoked.push(task.attemptId)
    cancelChild(draft, task, 'cancel')
    // A running attempt reports its own end; what lies in a queue is final now and dropped by whoever receives it.
    // A `for_each` ends with its last item, so that no cleanup begins while one still runs.
    const parts = [operator.ordinal, ...draft.fanOut(operator.ordinal).ordinals]
    if (!parts.some((part) => isAtWork(draft, part))) draft.finish(task, 'cancelled', {})
  }
  if (draft.unfinished > 0) draft.startCancelling(draft.ctx.now + draft.ctx.cancelGraceMs, stop)
  else draft.finishRun(stop?.isTimeout ? 'failed' : 'cancelled', stop)
  // mutation point: cancel-revokes-nothing
  if (revoked.length > 0) draft.effects.push({ type: 'revoke', attemptIds: revoked })
  return null
}

function isAtWork(draft: RunDraft, ordinal: number): boolean {
  const { state } = draft.task(ordinal)
  return state === 'running' || (state === 'waiting' && isCall(draft.operator(ordinal)))
}

export function onCancelDeadline(draft: RunDraft): IgnoredWhy | null {
  if (draft.head.state !== 'cancelling') return 'already_final'
  if (draft.head.stop?.isFinishing) return 'duplicate'
  const overdue = openOperators(draft).filter(
    ({ ordinal, wait }) =>
      draft.isStopping(ordinal) && (wait?.kind !== 'run' || draft.task(ordinal).state !== 'waiting'),
  )
  giveUp(draft, overdue)
  // The deadline stays due, so this event comes again after the change that ends the last child.
  if (awaitsStoppedChild(draft)) return overdue.length > 0 ? null : 'nothing_to_do'
  const allowedMs = openOperators(draft).reduce((sum, operator) => sum + allowanceMs(draft, operator), 0)
  if (allowedMs > 0) draft.startFinishing(draft.ctx.now + Math.min(allowedMs, longestFinishMs))
  return null
}

function allowanceMs(draft: RunDraft, { ordinal, forEach, timeoutMs, retry }: PlanOperator): number {
  // Nobody knows yet how many items it will have.
  if (forEach !== undefined && draft.task(ordinal).state === 'pending') return Infinity
  const attemptMs = (timeoutMs ?? defaultFinallyTimeoutMs) + deadlineGraceMs
  return (retry.max + 1) * attemptMs + retry.max * retry.backoffMaxMs
}

/** The sum over many items or retries could otherwise pass the last date that the database can store. */
const longestFinishMs = 30 * 86_400_000

export function onFinallyDeadline(draft: RunDraft, at: Instant): IgnoredWhy | null {
  return draft.head.cancelDeadlineAt === at ? giveUp(draft, openOperators(draft)) : 'nothing_to_do'
}

/** Ends these operators without waiting for their workers. */
function giveUp(draft: RunDraft, operators: readonly PlanOperator[]): null {
  const revoked: string[] = []
  for (const { ordinal } of operators) {
    const task = draft.task(ordinal)
    if (isInFlightTaskState(task.state) && task.attemptId !== null) revoked.push(task.attemptId)
    cancelChild(draft, task, 'cancel', true)
    draft.finish(task, 'cancelled', {})
  }
  // No answer came in time, so the first revocation may have been lost with a scheduler or a connection.
  if (revoked.length > 0) draft.effects.push({ type: 'revoke', attemptIds: revoked })
  return null
}

const openOperators = (draft: RunDraft): PlanOperator[] =>
  draft.plan.operators.filter(({ ordinal }) => !isFinalTaskState(draft.task(ordinal).state))
