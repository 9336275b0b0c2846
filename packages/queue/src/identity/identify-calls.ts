/** Gives calls their identity as they are sent and received. */
import {
  callHeader,
  deriveInstance,
  hasFullIdentity,
  readIdentity,
  writeIdentity,
  type CallInstance,
  type PlannedCall,
  type PublishStep,
  type TaskCall,
  type TaskObject,
  type TaskValue,
} from '@celeriac/celery'
import type { Instant } from '@celeriac/core'
import { sentHeader } from '../limits/call-note.ts'
import { madeAt, madeHeader, replacesHeader } from '../revocation/call-time.ts'

const tickMs = 0.001

/** The applications of a process have one `origin`, whose order workers trust, so they share the latest time of a clock. */
const latestTimes = new WeakMap<object, { time: Instant }>()

export type Identifier = (call: PlannedCall, now: Instant, isLimited: boolean) => PlannedCall['headers']

/** Makes a function that gives the headers of an outgoing call. Calls of the same millisecond get increasing times. */
export function createIdentifier(clock: object): Identifier {
  const latest = latestTimes.get(clock) ?? { time: 0 }
  latestTimes.set(clock, latest)
  return (call, now, isLimited) => {
    const { time: given, instance, id, isDeferred } = readIdentity(call)
    const keepsTime = id !== null || (given !== null && !isDeferred)
    const time = keepsTime ? given : (latest.time = Math.max(now, latest.time + tickMs))
    const headers: Record<string, TaskValue> = Object.assign({}, call.headers)
    headers[callHeader] = writeIdentity({ time, isDeferred, instance, id: call.id })
    // A handler may pass its headers on. With this one, they do not make the next call a replacement too.
    if (instance.appliedAt !== null && replacesHeader in headers)
      headers[madeHeader] = instance.appliedAt.toFixed(4)
    // A time that was passed on in this way would take precedence over the call's own.
    if (isLimited && time !== null && sentHeader in headers) delete headers[sentHeader]
    return headers
  }
}

export const withHeaders = (step: PublishStep, headers: TaskObject): PublishStep => ({
  ...step,
  call: { ...step.call, headers: { ...step.call.headers, ...headers } },
})

/** Transactions commit in any order, so a run that started after such a call was made may not have seen its data. */
export const deferToCommit = (step: PublishStep, time: Instant): PublishStep =>
  withHeaders(step, {
    [callHeader]: writeIdentity({ time, isDeferred: true, instance: readIdentity(step.call).instance }),
  })

/** Completes the identity of a call from Python or an older release. Every delivery of a message gets the same one. */
export function identifyReceived(call: TaskCall, body: Uint8Array): TaskCall {
  if (hasFullIdentity(call)) return call
  const given = readIdentity(call)
  const instance = given.instance.text === '' ? deriveFromContent(call, given.time, body) : given.instance
  const text = writeIdentity({ ...given, instance, id: call.id })
  return { ...call, headers: Object.assign({}, call.headers, { [callHeader]: text }) }
}

function deriveFromContent(call: TaskCall, time: number | null, body: Uint8Array): CallInstance {
  const { task, origin, rootId, parentId, group, eta, headers } = call
  const head = JSON.stringify([task, origin, rootId, parentId, group, eta, time, headers[sentHeader]])
  const made = madeAt(call)
  return deriveInstance(head, body, {
    appliedAt: Number.isFinite(made) ? made : null,
    isReplacing: replacesHeader in headers,
    isUncertain: parentId !== null || call.retries > 0 || call.replacedTaskNesting > 0,
  })
}
