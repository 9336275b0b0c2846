/** During a rolling deploy, a call that this worker does not know or accept may be meant for the next version. */
import { hasWaited } from '../../durable/left-calls.ts'
import type { PlainTask } from './plain-task.ts'
import type { TaskEnd } from './settling/settlement.ts'
import type { StepDeps } from './settling/step-runner.ts'

/** Holds the time at which a worker first put the call back, as text. */
const sinceHeader = 'celeriac_unknown_since'
const pauseMs = 5_000

export const isArgumentsFailure = (end: TaskEnd): boolean =>
  end.kind === 'failed' && ['TypeError', 'ValidationError'].includes(end.failure.exception.exc_type)

export function mayNeedNewerWorker({ task, call }: PlainTask, end: TaskEnd): boolean {
  // A durable call that has been parked waits for a newer worker in its journal instead.
  if (hasWaited(call)) return false
  if (end.kind === 'refused') return end.reason === 'unknown'
  // The handler may throw the same errors itself, after it has done some work.
  return isArgumentsFailure(end) && task.accepts?.(call.args, call.kwargs) === false
}

/** Sends the call back to wait. Resolves with null if its time is over or it cannot wait, so that it has to fail. */
export async function waitForNewerWorker(
  task: PlainTask,
  { app, clock, delays, logger }: StepDeps,
): Promise<'ack' | 'requeue' | null> {
  const { call } = task
  const noted = Number(call.headers[sinceHeader])
  const since = noted > 0 ? noted : clock.now()
  if (clock.now() >= since + (app.waitForNewerWorkerMs ?? 0)) return null
  if (since !== noted)
    logger.warn(
      { task: call.task, task_id: call.id },
      'a call is unknown or invalid here; it waits for a newer worker',
    )
  const report = await delays.sendHeld(task, pauseMs, { [sinceHeader]: String(since) })
  if (report === 'unroutable') return null
  return report === 'confirmed' ? 'ack' : 'requeue'
}
