import type { EngineEvent } from './engine-event.ts'
import { awaitedLock } from './locks.ts'
import type { Instant } from '../encoding/json.ts'
import type { DagPlan, PlanOperator } from '../plans/plan.ts'
import type { OperatorTask, Run, RunHead, TaskWait } from '../runs/run.ts'

/** An event that the engine owes a run at a later time. A wake that has become stale is ignored by `advance`. */
export interface Wake {
  readonly at: Instant
  readonly event: EngineEvent
}

/** Time beyond an attempt's limit after which the engine stops waiting for the worker to enforce it. */
export const deadlineGraceMs = 30_000

/**
 * How long the engine waits for the end of a plain task that has no time limit: its worker may be one that never tells
 * of a loss, and a run must not wait for it for ever. A day, in milliseconds.
 */
export const defaultPlainTaskTimeoutMs = 86_400_000

/** When a task must be looked at again without a message; null when only a message can move it. */
export function wakeOfTask(run: Pick<Run, 'plan'>, task: OperatorTask): Wake | null {
  const { ordinal, attempt } = task
  if (task.state === 'retry_wait' && task.retryAt !== null)
    return { at: task.retryAt, event: { type: 'retry_due', ordinal, attempt } }
  const operator = run.plan.operators[ordinal]
  // The time limit of a `for_each` applies to each of its items.
  if (operator?.forEach !== undefined || awaitedLock(operator, task) !== undefined) return null
  // A child run that is being stopped has deadlines of its own.
  if (task.wait?.stop !== undefined) return null
  if (task.state === 'waiting' && task.wait !== undefined && operator !== undefined) {
    const at = Math.min(task.wait.until ?? Infinity, waitDeadlineOf(operator, task.wait))
    return at === Infinity ? null : { at, event: { type: 'wait_due', ordinal, attempt, at } }
  }
  if (
    (task.state === 'ready' || task.state === 'queued') &&
    task.wait !== undefined &&
    operator !== undefined
  ) {
    // Earlier answers may be out of date, so only the answer to the last poll can skip the operator.
    if (operator.onTimeout === 'skip' && task.wait.polls !== undefined) return null
    // No worker may ever take the poll. The last one still gets its chance.
    const at = Math.max(waitDeadlineOf(operator, task.wait), task.readyAt ?? 0) + deadlineGraceMs
    return at === Infinity ? null : { at, event: { type: 'wait_due', ordinal, attempt, at } }
  }
  const isPlainTask = operator?.task !== undefined
  const timeoutMs = operator?.timeoutMs ?? (isPlainTask ? defaultPlainTaskTimeoutMs : null)
  const since = timedSince(task, isPlainTask)
  if (timeoutMs === null || since === null) return null
  return { at: since + timeoutMs + deadlineGraceMs, event: { type: 'deadline_passed', ordinal, attempt } }
}

/**
 * From when the time limit counts. Most Celery workers report no start, so a plain task is timed from when it became
 * ready, until a start is reported.
 */
function timedSince(
  { state, startedAt, readyAt, progress }: OperatorTask,
  isPlainTask: boolean,
): Instant | null {
  if (state === 'running') return progress?.preparing === true ? null : startedAt
  return isPlainTask && state === 'queued' ? readyAt : null
}

/** When the operator has waited too long. It is infinite without a timeout. */
export const waitDeadlineOf = ({ timeoutMs }: PlanOperator, { since }: TaskWait): Instant =>
  since + (timeoutMs ?? Infinity)

export function wakeOfRun(head: RunHead, plan?: Pick<DagPlan, 'timeoutMs'>): Wake | null {
  if (head.cancelDeadlineAt !== null) {
    const at = head.cancelDeadlineAt
    return {
      at,
      event: head.stop?.isFinishing ? { type: 'finally_deadline', at } : { type: 'cancel_deadline' },
    }
  }
  if (head.state !== 'running' || head.startedAt === null || plan?.timeoutMs === undefined) return null
  const at = head.startedAt + plan.timeoutMs
  return { at, event: { type: 'run_timed_out', at } }
}
