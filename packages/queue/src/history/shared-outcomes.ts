/** An outcome that passes to another call may repeat secrets, which that call's own arguments do not reveal as such. */
import { encodeJson, newCall, type CanvasStep, type TaskValue } from '@celeriac/celery'
import { historyLimits } from '@celeriac/contracts/messages'
import type { PlainTask } from '../worker/plain/plain-task.ts'
import type { Settlement } from '../worker/plain/settlement.ts'
import { findSecrets, type Secrets } from './find-secrets.ts'
import { readSentCall, type RecordContext } from './worker-records.ts'

const searchCall = (task: PlainTask, { policies, codec }: RecordContext): Secrets =>
  findSecrets(readSentCall(task, codec), policies, historyLimits.messageBody)

export function hasSecrets(task: PlainTask, context: RecordContext): boolean {
  return trueIfUnreadable(() => {
    const { values, hidesOutput, withheld } = searchCall(task, context)
    return values.length > 0 || hidesOutput || withheld !== null
  })
}

/** The history must not fail a task whose values cannot be searched. */
function trueIfUnreadable(check: () => boolean): boolean {
  try {
    return check()
  } catch {
    return true
  }
}

/** Marks the calls that get a private result as sensitive. The mark is Celery's `argsrepr`, so Python workers obey it too. */
export function hidePrivateResult(
  settlement: Settlement,
  value: TaskValue,
  task: PlainTask,
  context: RecordContext,
): Settlement {
  const { chain, callbacks } = task.call
  if (value === null || (!chain?.length && !callbacks?.length)) return settlement
  if (!trueIfUnreadable(() => isPrivate(value, task, context))) return settlement
  const steps = settlement.steps.map((step): CanvasStep =>
    step.kind === 'publish' && Object.is(step.call.args[0], value)
      ? { ...step, call: { ...step.call, argsrepr: '(...)' } }
      : step,
  )
  return { ...settlement, steps }
}

function isPrivate(value: TaskValue, task: PlainTask, context: RecordContext): boolean {
  const { policies } = context
  const { isSensitive, redact } = policies.of(task.name)
  if (isSensitive || task.hasPrivateOutcome || task.call.argsrepr === '(...)') return true
  if (redact.size === 0) return false
  const { values, hidesOutput, withheld } = searchCall(task, context)
  if (hidesOutput) return true
  // The next task masks the application's names itself, but does not know those of this task.
  const asArgument = newCall('', task.name, [], { '': value })
  const hasOwnNames = redact.size > policies.undeclared.redact.size
  if (hasOwnNames && findSecrets(asArgument, policies, historyLimits.messageBody).withheld !== null)
    return true
  if (withheld !== 'redacted') return false
  const text = encodeJson(value, { nonFinite: 'write' })
  return values.some((secret) => text.includes(encodeJson(secret).slice(1, -1)))
}
