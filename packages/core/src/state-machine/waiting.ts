/** Operators that wait for a time, a poll, a decision or a child run. Only a wake or an event moves them on. */
import { AppError, isAppError } from '../errors/app-error.ts'
import { cancelChild, endAtTimeout, needsNewChild, onChildEnded } from './child-calls.ts'
import { skipEffects } from './dry-run.ts'
import type { EngineEvent, NotYetEvent } from './engine-event.ts'
import { awaitedLock } from './locks.ts'
import type { Instant } from '../encoding/json.ts'
import type { PlanOperator, PlanWait } from '../plans/plan.ts'
import { withRunValues } from '../values/resolved-operator.ts'
import type { OperatorTask, TaskWait } from '../runs/run.ts'
import type { RunDraft } from './run-draft.ts'
import type { IgnoredWhy } from './staleness.ts'
import { isFinalTaskState, isInFlightTaskState } from './states.ts'
import { showJson } from '../values/values.ts'
import { waitDeadlineOf, wakeOfTask } from './wake.ts'
import { parseInstant } from '../time/zone-clock.ts'

export const defaultPollMs = 60_000
const maxNoteCharacters = 2_000
const noResult = { outputs: {}, metrics: {}, compat: [] } as const

/** Begins the next attempt of a pending or retried task: on a worker, or in the engine if it only waits. */
export function beginAttempt(draft: RunDraft, task: OperatorTask): void {
  if (draft.head.isDryRun && skipEffects(draft, task)) return
  const operator = draft.operator(task.ordinal)
  const { wait } = operator
  // The only attempt of a `for_each` that can be retried is the one that collects its tables.
  if (wait === undefined || operator.forEach !== undefined) return draft.makeReady(task)
  if (wait.kind === 'poll') return draft.makeReady({ wait: { since: draft.ctx.now }, ...task })
  beginWait(draft, task, () => readWait(withRunValues(operator, draft), wait, draft.ctx.now))
  const begun = draft.task(task.ordinal)
  if (wait.kind !== 'run' || begun.state !== 'waiting') return
  if ((task.state === 'retry_wait' && !needsNewChild(task)) || task.wait?.resumes)
    draft.put({ ...begun, attemptId: task.attemptId, wait: { since: draft.ctx.now, resumes: true } })
  draft.effects.push({ type: 'start_child', ordinal: task.ordinal })
}

/** Lets a new attempt wait. If `read` throws because a value is missing or unfit, the task fails without a retry. */
export function beginWait(draft: RunDraft, task: OperatorTask, read: () => Omit<TaskWait, 'since'>): void {
  const { now } = draft.ctx
  draft.move(task, {
    state: 'waiting',
    attempt: task.attempt + 1,
    attemptId: draft.ctx.newAttemptId(),
    readyAt: now,
    startedAt: now,
    retryAt: null,
    error: null,
    wait: { since: now },
  })
  try {
    const wait = { since: now, ...read() }
    draft.put({ ...draft.task(task.ordinal), wait })
  } catch (error) {
    if (!isAppError(error)) throw error
    draft.fail(draft.task(task.ordinal), { code: error.code, message: error.message }, false)
  }
}

function readWait({ params }: PlanOperator, wait: PlanWait, now: Instant): Omit<TaskWait, 'since'> {
  const { until, message } = params
  if (wait.kind === 'approval' && message !== undefined)
    return {
      note: (typeof message === 'string' ? message : JSON.stringify(message)).slice(0, maxNoteCharacters),
    }
  if (wait.kind !== 'time') return {}
  if (until === undefined) return { until: now + wait.delayMs }
  const instant = typeof until === 'string' ? parseInstant(until, wait.timeZone) : null
  if (instant !== null) return { until: instant + wait.delayMs }
  throw new AppError(
    'TASK_INVALID_PARAMS',
    `until must be a date and time such as 2026-01-31 06:00; got ${showJson(until)}`,
  )
}

/** A poll spends no retry and leaves no history. The last one is made at the deadline. */
export function onNotYet(draft: RunDraft, task: OperatorTask, { afterMs, note }: NotYetEvent): null {
  const { now } = draft.ctx
  const operator = draft.operator(task.ordinal)
  const { since = task.startedAt ?? now, polls = 0 } = task.wait ?? {}
  const wait = { since, polls: polls + 1, note: note.slice(0, maxNoteCharacters) }
  const deadlineAt = waitDeadlineOf(operator, wait)
  const everyMs = operator.wait?.kind === 'poll' ? operator.wait.everyMs : defaultPollMs
  // mutation point: poll-without-pause (afterMs)
  if (draft.isStopping(task.ordinal)) draft.finish(task, 'cancelled', {})
  else if (now >= deadlineAt) timeOut(draft, { ...task, wait })
  else
    draft.move(task, {
      state: 'waiting',
      wait: { ...wait, until: Math.min(now + (afterMs ?? everyMs), deadlineAt) },
      worker: null,
      isLeased: false,
      progress: null,
    })
  return null
}

export function onLockGranted(draft: RunDraft, task: OperatorTask, attempt: number): IgnoredWhy | null {
  if (task.attempt !== attempt) return 'stale_attempt'
  if (awaitedLock(draft.operator(task.ordinal), task) === undefined) return 'duplicate'
  const { now } = draft.ctx
  // The timeout of an operator that polls must not include this wait either.
  const wait = task.wait && { ...task.wait, since: task.wait.since + now - (task.readyAt ?? now) }
  draft.move(task, { state: 'ready', readyAt: now, ...(wait && { wait }) })
  draft.effects.push({ type: 'dispatch', ordinal: task.ordinal })
  return null
}

type WaitEvent = Extract<EngineEvent, { type: 'wait_due' | 'decided' | 'child_ended' }>

export function onWaitEvent(draft: RunDraft, task: OperatorTask, event: WaitEvent): IgnoredWhy | null {
  // mutation point: wait-event-of-any-attempt
  if (task.attempt !== event.attempt) return 'stale_attempt'
  if (event.type === 'wait_due' && isInFlightTaskState(task.state))
    return onPollOverdue(draft, task, event.at)
  if (task.state !== 'waiting') return isFinalTaskState(task.state) ? 'already_final' : 'duplicate'
  const { wait, forEach } = draft.operator(task.ordinal)
  if (forEach !== undefined) return 'nothing_to_do'
  if (event.type === 'wait_due') return onWaitDue(draft, task, event.at)
  if (event.type === 'child_ended')
    return wait?.kind === 'run' ? onChildEnded(draft, task, event) : 'nothing_to_do'
  if (wait?.kind !== 'approval') return 'nothing_to_do'
  const { isApproved, by, comment } = event
  const message = `rejected by ${by}${comment === null ? '' : `: ${comment}`}`
  if (isApproved) draft.finish(task, 'succeeded', { result: { ...noResult, values: { by, comment } } })
  else draft.fail(task, { code: 'TASK_REJECTED', message, details: { by, comment } }, false)
  return null
}

function onWaitDue(draft: RunDraft, task: OperatorTask, at: Instant): IgnoredWhy | null {
  if (wakeOfTask(draft, task)?.at !== at) return 'nothing_to_do'
  // mutation point: timeout-taken-for-due (task, at)
  if (task.wait?.until !== at) timeOut(draft, task)
  else if (task.wait.polls !== undefined) draft.makeReady(task)
  else draft.finish(task, 'succeeded', { result: noResult })
  return null
}

function onPollOverdue(draft: RunDraft, task: OperatorTask, at: Instant): IgnoredWhy | null {
  const wake = wakeOfTask(draft, task)
  if (task.wait === undefined || wake?.event.type !== 'wait_due' || wake.at !== at) return 'duplicate'
  if (task.attemptId !== null) draft.effects.push({ type: 'revoke', attemptIds: [task.attemptId] })
  // Nobody has looked, so the wait fails even with `on_timeout: skip`.
  const note = 'no worker took its poll'
  const { connection } = draft.operator(task.ordinal).params
  const needs = typeof connection === 'string' ? ` and the connection ${connection}` : ''
  const message = `still waiting at its timeout: ${note}; check that a worker has a free slot${needs}, and rerun`
  draft.fail({ ...task, wait: { ...task.wait, note } }, { code: 'TASK_TIMED_OUT', message }, false)
  return null
}

function timeOut(draft: RunDraft, task: OperatorTask): void {
  if (!cancelChild(draft, task, 'timeout')) endAtTimeout(draft, task)
}
