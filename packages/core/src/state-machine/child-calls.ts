/**
 * An operator that calls a DAG ends only after its child run has, even if it is cancelled or times out. Its next attempt
 * keeps the id of the last one, and so resumes the same child.
 */
import type { ChildEndedEvent } from './engine-event.ts'
import type { PlanOperator } from '../plans/plan.ts'
import type { OperatorTask, TaskFailure, TaskWait } from '../runs/run.ts'
import type { RunDraft } from './run-draft.ts'
import type { IgnoredWhy } from './staleness.ts'
import { markUnlisted } from '../values/unlisted-values.ts'

/** A `for_each` waits for its items, and each of them for a child. */
export const isCall = ({ wait, forEach }: PlanOperator): boolean =>
  wait?.kind === 'run' && forEach === undefined

/** Cancels the child run of a waiting task, if it has one. Returns whether the task now waits for that child to end. */
export function cancelChild(
  draft: RunDraft,
  task: OperatorTask,
  stop: NonNullable<TaskWait['stop']>,
  isForced = false,
): boolean {
  const { ordinal, state, attemptId: childId, wait } = task
  if (state !== 'waiting' || !isCall(draft.operator(ordinal)) || childId === null || !wait) return false
  draft.put({ ...task, wait: { ...wait, stop } })
  // mutation point: cancel-spares-children
  draft.effects.push({ type: 'cancel_child', childId, ...(isForced && { isForced }) })
  return true
}

export function onChildEnded(
  draft: RunDraft,
  waiting: OperatorTask,
  { outcome, version, datasets }: ChildEndedEvent,
): IgnoredWhy | null {
  const task = waiting.wait && datasets ? { ...waiting, wait: { ...waiting.wait, datasets } } : waiting
  const { ordinal, attemptId: childId, wait } = task
  if ('result' in outcome) {
    if (outcome.isSensitive) draft.markSensitive(ordinal)
    draft.finish(task, outcome.result.skipped === undefined ? 'succeeded' : 'skipped', {
      result: markUnlisted(draft, task, outcome.result),
    })
    return null
  }
  if (draft.isStopping(ordinal)) draft.finish(task, 'cancelled', {})
  else if (wait?.stop === 'timeout') endAtTimeout(draft, task)
  // The engine read a cancel from its memory, and the commit of that cancel was refused.
  else if (outcome.failure.code === 'TASK_CANCELLED') return 'nothing_to_do'
  else if (version !== undefined && version <= (wait?.resumedFrom ?? 0)) return 'duplicate'
  else if (version !== undefined && childId !== null && wait?.resumes && wait.resumedFrom === undefined) {
    // The version is stored first, so that after a crash this end of the child is not taken for the next one.
    draft.put({ ...task, wait: { ...wait, resumedFrom: version } })
    draft.effects.push({ type: 'resume_child', childId, version })
  } else draft.fail(task, outcome.failure, outcome.retryable)
  return null
}

/** Ends the attempt of any operator that has waited too long. */
export function endAtTimeout(draft: RunDraft, task: OperatorTask): void {
  const { wait, onTimeout } = draft.operator(task.ordinal)
  const lastAnswer = wait?.kind !== 'approval' && task.wait?.note ? `: ${task.wait.note}` : ''
  const failure: TaskFailure = {
    code: 'TASK_TIMED_OUT',
    message: `still waiting at its timeout${lastAnswer}`,
  }
  const result = { outputs: {}, metrics: {}, compat: [], skipped: failure.message }
  if (onTimeout === 'skip') draft.finish(task, 'skipped', { result })
  // A child run may finish in a second attempt, but a second wait would only double the timeout.
  else draft.fail(task, failure, wait?.kind === 'run')
}

/** Whether a run that is being stopped still waits for a child run. Items count through their operator. */
export function awaitsStoppedChild(draft: RunDraft): boolean {
  for (const { ordinal, wait, itemOf } of draft.plan.operators) {
    if (itemOf !== undefined) break
    if (wait?.kind === 'run' && draft.task(ordinal).state === 'waiting' && draft.isStopping(ordinal))
      return true
  }
  return false
}

/** A child keeps its pins, so one whose data set has changed under it would only fail again. */
export const needsNewChild = ({ error }: OperatorTask): boolean =>
  error?.details?.['code'] === 'CONFLICT_DATASET_CHANGED'

/** Whether a rerun may resume the child of this task. It must not if the child was given values that are out of date. */
export function canResumeChild(draft: RunDraft, ordinal: number, outdated: ReadonlySet<number>): boolean {
  const { wait, state } = draft.task(ordinal)
  const operator = draft.operator(ordinal)
  if (!isCall(operator) || wait === undefined || state === 'succeeded' || state === 'skipped') return false
  if (needsNewChild(draft.task(ordinal))) return false
  const whole = draft.operator(operator.itemOf ?? ordinal)
  const sources = whole.upstream.flatMap((each) =>
    each === whole.guard ? draft.operator(each).upstream : each,
  )
  return (
    !outdated.has(whole.ordinal) &&
    !outdated.has(ordinal) &&
    sources.every((each) => (draft.task(each).finishedAt ?? 0) <= wait.since)
  )
}
