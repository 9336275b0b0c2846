import type { OperatorTask, TaskFailure } from '../runs/run.ts'
import type { RunDraft } from './run-draft.ts'
import type { IgnoredWhy } from './staleness.ts'

/** An operator task gets this many new attempts for workers that were lost with it, and fails at the next loss. */
export const maxWorkerLosses = 5

/**
 * If the lost worker held an unacked delivery, the broker hands it on and the same attempt waits in its queue again. If
 * it held only a lease, a new attempt is made. That costs no retry, but is bounded, because the operator may be what
 * kills its workers.
 */
export function onLeaseExpired(draft: RunDraft, task: OperatorTask, worker: string): IgnoredWhy | null {
  if (task.state !== 'running' || task.worker !== worker) return 'duplicate'
  const error = {
    code: 'TASK_WORKER_LOST',
    message: `the worker ${worker} did not renew its lease on the attempt`,
  } as const
  // What was to be stopped has ended with its worker, or is told so when that comes back.
  if (draft.isStopping(task.ordinal)) draft.finish(task, 'cancelled', { error })
  else if (!task.isLeased) {
    // A job on a cluster outlives its worker.
    const startedAt = draft.operator(task.ordinal).executor === 'dc' ? task.startedAt : null
    draft.move(task, { state: 'queued', worker: null, startedAt, progress: null })
  } else if (task.losses >= maxWorkerLosses) draft.finish(task, 'failed', { error })
  else {
    draft.archive({ ...task, error })
    // mutation point: lost-lease-keeps-attempt (draft, task)
    draft.makeReady({ ...task, losses: task.losses + 1 })
  }
  if (task.isLeased && task.attemptId !== null)
    draft.effects.push({ type: 'revoke', attemptIds: [task.attemptId] })
  return null
}

/** The wait before the first repetition. It doubles, so that the other operators of the worker have time to end. */
const crowdedOutDelayMs = 10_000

/**
 * A worker whose container is full stops its largest operator. If that one was within its share, it is not at fault, and
 * runs again without using a retry. Returns whether it will.
 */
export function retryCrowdedOut(draft: RunDraft, task: OperatorTask, error: TaskFailure): boolean {
  const isCrowdedOut = error.code === 'TASK_OUT_OF_MEMORY' && error.details?.['within_share'] === true
  if (!isCrowdedOut || task.losses >= maxWorkerLosses || draft.isStopping(task.ordinal)) return false
  draft.archive({ ...task, error })
  const retryAt = draft.ctx.now + crowdedOutDelayMs * 2 ** task.losses
  draft.move(task, { state: 'retry_wait', error, losses: task.losses + 1, retryAt, progress: null })
  return true
}

/** The delivery of a returned attempt was acked, so the broker cannot hand it on and a new attempt is made. */
export function onReturned(draft: RunDraft, task: OperatorTask, worker: string | null): IgnoredWhy | null {
  // The broker still has its delivery, or another worker holds it meanwhile.
  if (!task.isLeased) return 'duplicate'
  if (worker !== null && task.worker !== null && worker !== task.worker) return 'stale_attempt'
  const error = {
    code: 'TASK_WORKER_STOPPED',
    message: 'the worker stopped and gave the attempt back',
  } as const
  if (draft.isStopping(task.ordinal)) draft.finish(task, 'cancelled', { error })
  else {
    draft.archive({ ...task, error })
    draft.makeReady(task)
  }
  return null
}

/**
 * RabbitMQ also counts deliveries that reached no worker, when a subscription changes or a cluster node dies. So an attempt
 * that it gave up on before anybody reported a start is replaced. That happens once, because an operator can kill its
 * worker before the report is sent. Returns whether the attempt was replaced.
 */
export function replaceUndelivered(draft: RunDraft, task: OperatorTask, failure: TaskFailure): boolean {
  const isUndelivered = failure.code === 'TASK_WORKER_LOST' && failure.details?.['deliveries'] !== undefined
  if (!isUndelivered || task.startedAt !== null || task.losses > 0 || draft.isStopping(task.ordinal))
    return false
  const message = 'the broker gave up on delivering the attempt to a worker'
  draft.archive({ ...task, error: { ...failure, message } })
  // The attempt was in a queue, even if the broker's confirmation has not arrived.
  draft.makeReady({ ...task, state: 'queued', losses: 1 })
  if (task.attemptId !== null) draft.effects.push({ type: 'revoke', attemptIds: [task.attemptId] })
  return true
}
