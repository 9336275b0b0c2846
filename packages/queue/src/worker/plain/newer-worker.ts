/** During a rolling deploy, a call that this worker does not know or accept may be meant for the next version. */
import { parkMalformed } from '@celeriac/broker'
import type { TaskCall } from '@celeriac/celery'
import { AppError, type Instant } from '@celeriac/core'
import { hasRunBefore } from '../../durable/journal-records.ts'
import { hasWaited } from '../../durable/left-calls.ts'
import { keepStored, leadsGroup } from '../../durable/kept-place.ts'
import { StoredCall } from '../../limits/stored-call.ts'
import { copyOf } from '../delivery/redelivery.ts'
import { findNewerWorkerWaitMs } from './app/task-app.ts'
import type { PlainTask } from './plain-task.ts'
import type { TaskEnd } from './settling/settlement.ts'
import type { StepDeps } from './settling/step-runner.ts'

/** Holds the time at which a worker first put the call back, as text. */
const sinceHeader = 'celeriac_unknown_since'
/** Names the attempt that has waited. A retry keeps the headers, but gets a wait of its own. */
const attemptHeader = 'celeriac_unknown_attempt'
const pauseMs = 5_000

const nameAttempt = ({ id, retries, replacedTaskNesting }: TaskCall): string =>
  `${id}/${retries}/${replacedTaskNesting}`

export const isArgumentsFailure = (end: TaskEnd): boolean =>
  end.kind === 'failed' && ['TypeError', 'ValidationError'].includes(end.failure.exception.exc_type)

export const isUnknownTask = (end: TaskEnd): boolean => end.kind === 'refused' && end.reason === 'unknown'

export async function mayNeedNewerWorker({ task, call }: PlainTask, end: TaskEnd): Promise<boolean> {
  // A durable call that has been parked waits for a newer worker in its journal instead.
  if (hasWaited(call)) return false
  // The handler may throw the same errors itself, after it has done some work.
  return isUnknownTask(end) || (await task.accepts?.(call.args, call.kwargs, call.headers)) === false
}

/** Gives null if the wait has not begun. */
function findStart({ call, deliveries }: PlainTask): Instant | null {
  const { [sinceHeader]: since, [attemptHeader]: attempt = nameAttempt(call) } = call.headers
  if (attempt === nameAttempt(call) && Number(since) > 0) return Number(since)
  return StoredCall.of(deliveries[0])?.note.unfitSince ?? null
}

/** The clock is read once, or a tick between two readings would turn a wait of 0 into a wait. */
export function mayStillWait(task: PlainTask, { app, clock }: StepDeps): boolean {
  const now = clock.now()
  return now < (findStart(task) ?? now) + findNewerWorkerWaitMs(app)
}

/** Tells whether the call goes back to its queue instead of ending in this way. */
export const willWait = async (task: PlainTask, end: TaskEnd, deps: StepDeps): Promise<boolean> =>
  (isUnknownTask(end) || isArgumentsFailure(end)) && mayStillWait(task, deps) && mayNeedNewerWorker(task, end)

/**
 * Some calls must not even start if they do not fit: Python would store their failure, and a unique, debounced or ordered
 * call would give up its key.
 */
export function isUnfitToStart({ call, task, limited, returns }: PlainTask, { app }: StepDeps): boolean {
  if (app.settler === undefined && !limited?.group) return false
  if (task.options.durable === true && hasRunBefore(call, returns > 0)) return false
  return task.accepts?.(call.args, call.kwargs, call.headers) === false
}

/** The call has failed because no newer worker came. */
export const hasWaitedInVain = (task: PlainTask): boolean => task.isUnfit && findStart(task) !== null

/** Sends the call back to wait. The time of a delayed call counts from when it is due. Never rejects. */
export async function waitForNewerWorker(
  task: PlainTask,
  { clock, delays, logger, patience, publisher }: StepDeps,
): Promise<'ack' | 'requeue'> {
  const { call } = task
  const dueInMs = call.eta === null ? 0 : Math.max(0, Date.parse(call.eta) - clock.now())
  const since = findStart(task)
  if (since === null)
    logger.warn(
      { task: call.task, task_id: call.id },
      'a call is unknown or invalid here; it waits for a newer worker',
    )
  if (leadsGroup(task) && StoredCall.of(task.deliveries[0]) !== undefined) {
    keepStored(task, pauseMs, { unfitSince: since ?? clock.now() })
    return 'ack'
  }
  const noted = { [sinceHeader]: String(since ?? clock.now() + dueInMs), [attemptHeader]: nameAttempt(call) }
  let report = await delays.sendHeld(task, Math.max(pauseMs, dueInMs), noted)
  if (report === 'unroutable') {
    // Nothing can wait at this broker, so the worker holds the call meanwhile.
    await patience.pause(pauseMs)
    task.isSentBack = true
    report = await publisher.deliver(copyOf(task.deliveries[0], noted))
  }
  return report === 'confirmed' ? 'ack' : 'requeue'
}

/** Keeps the message, because the list of failures may be missing, or withhold its arguments. Never rejects. */
export async function parkUnfit(task: PlainTask, { app, broker, topology, logger }: StepDeps): Promise<void> {
  if (app.queueDeclarations?.get(task.queue)?.queues?.[0]?.deadLetter !== undefined)
    return task.acknowledge('reject')
  if (task.isAcknowledged) return
  const [delivery, ...repeats] = task.deliveries
  const error = new AppError('TASK_ALGORITHM_NOT_FOUND', 'no worker knows this task with these arguments')
  task.isAcknowledged = true
  await parkMalformed(broker, topology, delivery, error, logger)
  for (const repeat of repeats) repeat.ack()
}
