/** Marks whatever carries the outcome of a sensitive call, so that other workers and the scheduler hide it too. */
import {
  stepFailedName,
  takesFailure,
  taskFailedName,
  type CanvasStep,
  type PublishStep,
  type TaskFailure,
  type TaskMeta,
} from '@celeriac/celery'
import { maskedValue } from '@celeriac/core'

/** The mark of a call is Celery's `argsrepr`, so Python workers obey it too. */
export const markSensitive = (
  steps: readonly CanvasStep[],
  getsOutcome: (call: PublishStep['call']) => boolean,
): CanvasStep[] =>
  steps.map((step) => {
    if (step.kind === 'store' || step.kind === 'return_part' || step.kind === 'call_errback')
      return { ...step, isSensitive: true }
    if (step.kind !== 'publish') return step
    const getsFailure =
      [taskFailedName, stepFailedName].includes(step.call.task) || takesFailure(step.call.headers)
    if (!getsFailure && !getsOutcome(step.call)) return step
    return { ...step, call: { ...step.call, argsrepr: '(...)', kwargsrepr: '{...}' } }
  })

/**
 * A sensitive member of a chord stores this before its part, because Celery's parts have no room for a mark. The worker
 * that completes the chord looks for it. `celeriac/history/sensitive_calls.py` does the same.
 */
export const chordMarker = (groupId: string): TaskMeta => ({
  task_id: `sensitive-${groupId}`,
  status: 'SUCCESS',
  result: null,
  traceback: null,
  children: [],
  date_done: null,
})

const stackFrame = /^ +at .*:\d+:\d+\)?$/

/** Keeps the type of an error and its stack frames. */
export const hideFailure = ({ exception, traceback }: TaskFailure): TaskFailure => ({
  exception: { ...exception, exc_message: [maskedValue] },
  traceback:
    traceback
      ?.split('\n')
      .filter((line) => stackFrame.test(line))
      .join('\n') || null,
})
