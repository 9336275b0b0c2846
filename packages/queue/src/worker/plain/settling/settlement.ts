import {
  afterFailure,
  afterRetry,
  afterRevoked,
  afterSuccess,
  exceptionOf,
  callKeyOf,
  NotRegistered,
  replaceTask,
  TaskRevokedError,
  TimeLimitExceeded,
  WorkerLostError,
  type CanvasStep,
  type CurrentTask,
  type EndedTask,
  type IsInline,
  type PlanContext,
  type TaskFailure,
  type TaskMeta,
} from '@celeriac/celery'
import { isAppError } from '@celeriac/core'
import { addReplacedCall, readReplacedCalls, type ReplacedCall } from '../../../canvas/replaced-calls.ts'
import { joinCall, keepIdentity } from '../../../identity/identify-canvas.ts'
import { StoredCall } from '../../../limits/stored-call.ts'
import { madeAt, readEarlierIds } from '../../../revocation/call-time.ts'
import type { Acknowledgement } from '../../delivery/received-task.ts'
import { mostLostProcesses, mostRejections } from '../../delivery/redelivery.ts'
import type { JobEnd } from '../../pool/task-pool.ts'
import { failureOf } from '../handler-outcome.ts'
import type { TaskOutcome } from '../metrics.ts'
import type { PlainTask } from '../plain-task.ts'

export type RefusalReason = 'revoked' | 'expired' | 'unknown'
export type TaskEnd = JobEnd | { readonly kind: 'refused'; readonly reason: RefusalReason }

/** What follows from the end of a task. The functions of this file plan it and touch nothing. */
export interface Settlement {
  readonly outcome: TaskOutcome
  /** They are carried out in order, before the message is acknowledged. */
  readonly steps: readonly CanvasStep[]
  /** @default `ack` */
  readonly acknowledgement?: Acknowledgement
  readonly failure?: TaskFailure | null
}

interface Planner {
  readonly context: PlanContext & { readonly current: CurrentTask }
  readonly isInline: IsInline
}

const returned: Settlement = { outcome: 'returned', steps: [], acknowledgement: 'requeue' }

/** @throws AppError TASK_CANVAS_INVALID when what follows cannot be carried out; the task has then failed */
export function settle(end: TaskEnd, task: PlainTask, planner: Planner, limitS: number | null): Settlement {
  const { context } = planner
  const ended = endedTask(task, planner)
  switch (end.kind) {
    case 'returned':
      return { outcome: 'succeeded', steps: afterSuccess(ended, end.value, context) }
    case 'failed':
      return failed(end.failure, task, planner)
    case 'retry': {
      const { failure } = end
      const retry = { ...end, cameFrom: { exchange: '', routingKey: task.queue } }
      return {
        outcome: 'retried',
        steps: keepIdentity(afterRetry(ended, retry, failure, context), task.call),
        failure,
      }
    }
    case 'replaced':
      return {
        outcome: 'replaced',
        steps: replaceTask(
          ended,
          joinCall(end.signature, task.call),
          context,
          JSON.stringify(describeReplaced(task)),
        ).steps,
      }
    case 'settled':
      return { outcome: end.outcome, steps: [], acknowledgement: end.acknowledgement }
    case 'waiting':
      return { outcome: 'waiting', steps: [] }
    case 'ignored':
      return { outcome: 'ignored', steps: [] }
    case 'rejected':
      if (returnsWhenRejected(end, task)) return { ...returned, outcome: 'rejected' }
      if (end.requeue) return failed(end.failure, task, planner)
      return { ...failed(end.failure, task, planner), outcome: 'rejected', acknowledgement: 'reject' }
    case 'lost':
      return returnsWhenLost(task) ? returned : failed(lostFailure(end.detail), task, planner)
    case 'killed':
      if (end.reason === 'handed_back') return returned
      if (end.reason === 'terminated') return revoked(end.reason, ended, planner)
      return failed(timeLimitFailure(limitS), task, planner)
    case 'refused':
      if (end.reason !== 'unknown') return revoked(end.reason, ended, planner)
      return { ...failed(untraced(new NotRegistered([task.name])), task, planner), acknowledgement: 'reject' }
  }
}

export function failed(failure: TaskFailure, received: PlainTask, planner: Planner): Settlement {
  const ended = endedTask(received, planner)
  const storesResult = ended.storesResult || received.task.options.storeErrorsEvenIfIgnored === true
  const steps = withReadable({ ...ended, storesResult }, (each) =>
    afterFailure(each, failure, planner.context, planner.isInline),
  )
  return { outcome: 'failed', steps, failure }
}

/**
 * What is left to do for a redelivered task with this stored state, or null when it has not ended. What follows a success
 * was published before it was stored, so only its chord may not have heard of it. A failure may have told nobody.
 */
export function stepsLeft(meta: TaskMeta, task: PlainTask, planner: Planner): readonly CanvasStep[] | null {
  const { status, result, traceback } = meta
  const { context, isInline } = planner
  const ended = endedTask(task, planner)
  if (status === 'SUCCESS')
    return afterSuccess(ended, result, context).filter(({ kind }) => kind === 'return_part')
  if (status !== 'FAILURE' && status !== 'REVOKED') return null
  const failure = { exception: exceptionOf(meta), traceback }
  return status === 'FAILURE'
    ? afterFailure(ended, failure, context, isInline)
    : afterRevoked(ended, failure, context)
}

/** A call that a newer one has replaced stores nothing under its id, but its chain and chord must not wait for ever. */
export const stepsOfReplaced = (task: PlainTask, planner: Planner): readonly CanvasStep[] =>
  revoked('revoked', endedTask(task, planner), planner).steps.filter(
    (step) => step.kind !== 'store' || step.taskId !== task.id,
  )

export function endedTask({ call, children, storesResult }: PlainTask, { context }: Planner): EndedTask {
  return { call, children, storesResult, priority: context.current.priority }
}

/** Lists the calls that the task's replacement stands for. */
export function describeReplaced({ id, name, queue, call, deliveries }: PlainTask): readonly ReplacedCall[] {
  const { key, position, burst } = StoredCall.of(deliveries[0])?.note ?? {}
  const holds = key !== undefined && position && burst === undefined ? { [key]: position.arrivedAt } : {}
  const own = {
    id,
    task: name,
    queue,
    token: callKeyOf(call),
    time: Math.max(0, madeAt(call)),
    nesting: call.replacedTaskNesting + 1,
    holds,
    earlier: readEarlierIds(call) ?? undefined,
  }
  return addReplacedCall(readReplacedCalls(call), own)
}

/** The failure that {@link settle} reports for this end, or null if the task has not failed. */
export function finalFailure(end: JobEnd, task: PlainTask, limitS: number | null): TaskFailure | null {
  if (end.kind === 'failed') return end.failure
  if (end.kind === 'rejected') return returnsWhenRejected(end, task) ? null : end.failure
  if (end.kind === 'lost') return returnsWhenLost(task) ? null : lostFailure(end.detail)
  return end.kind === 'killed' && end.reason === 'time_limit' ? timeLimitFailure(limitS) : null
}

const returnsWhenRejected = ({ requeue }: { readonly requeue: boolean }, { returns }: PlainTask): boolean =>
  requeue && returns < mostRejections

const returnsWhenLost = ({
  task,
  isAcknowledged,
  isWorkerStopping,
  returns,
  deliveries,
}: PlainTask): boolean =>
  !isAcknowledged &&
  (isWorkerStopping || (task.options.rejectOnWorkerLost === true && returns < mostLostProcesses(deliveries)))

const lostFailure = (detail: string): TaskFailure =>
  failureOf(new WorkerLostError([`Worker exited prematurely: ${detail}`]))

const timeLimitFailure = (limitS: number | null): TaskFailure => failureOf(new TimeLimitExceeded([limitS]))

const untraced = (error: Error): TaskFailure => ({ ...failureOf(error), traceback: null })

function revoked(
  reason: 'revoked' | 'expired' | 'terminated',
  ended: EndedTask,
  { context }: Planner,
): Settlement {
  const failure = untraced(new TaskRevokedError([reason]))
  return {
    outcome: 'revoked',
    steps: withReadable(ended, (each) => afterRevoked(each, failure, context)),
    failure,
  }
}

/** What was to follow may be no canvas at all. Then nobody waits for it, and only the task itself ends. */
function withReadable(
  ended: EndedTask,
  stepsOf: (ended: EndedTask) => readonly CanvasStep[],
): readonly CanvasStep[] {
  try {
    return stepsOf(ended)
  } catch (error) {
    if (!isAppError(error)) throw error
    return stepsOf({ ...ended, call: { ...ended.call, chain: null, errbacks: null } })
  }
}
