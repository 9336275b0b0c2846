/** Stamps calls as they are sent and received. */
import {
  callHeader,
  deriveSalt,
  doubtMark,
  readSaltTime,
  readStamp,
  writeIdentity,
  type PlannedCall,
  type PublishStep,
  type TaskCall,
  type TaskValue,
} from '@celeriac/celery'
import type { Instant } from '@celeriac/core'
import { sentHeader } from '../limits/call-note.ts'
import { madeAt, madeHeader, replacesHeader } from '../revocation/call-time.ts'

const tickMs = 0.001

/** The applications of a process have one `origin`, whose order workers trust, so they share the latest time of a clock. */
const latestTimes = new WeakMap<object, { time: Instant }>()

export type Stamper = (call: PlannedCall, now: Instant, isLimited: boolean) => PlannedCall['headers']

/** Makes a function that gives the headers of an outgoing call. Calls of the same millisecond get increasing times. */
export function createStamper(clock: object): Stamper {
  const latest = latestTimes.get(clock) ?? { time: 0 }
  latestTimes.set(clock, latest)
  return (call, now, isLimited) => {
    const { time: given, salt, isBound, isDeferred } = readStamp(call)
    const keepsTime = isBound || (given !== null && !isDeferred)
    const time = keepsTime ? given : (latest.time = Math.max(now, latest.time + tickMs))
    const headers: Record<string, TaskValue> = Object.assign({}, call.headers)
    headers[callHeader] = writeIdentity(time, salt, call.id, isDeferred)
    // Workers of 0.4 read only these two.
    const made = readSaltTime(salt)
    if (made !== null) headers[madeHeader] = made.toFixed(4)
    if (isLimited && time !== null) headers[sentHeader] = time.toFixed(4)
    return headers
  }
}

export const withStamp = (step: PublishStep, stamp: TaskValue): PublishStep => ({
  ...step,
  call: { ...step.call, headers: { ...step.call.headers, [callHeader]: stamp } },
})

/** Transactions commit in any order, so a run that started after such a call was made may not have seen its data. */
export const deferToCommit = (step: PublishStep, now: Instant): PublishStep =>
  withStamp(step, writeIdentity(now, readStamp(step.call).salt, undefined, true))

/** Completes the stamp of a call from Python or an older release. Every delivery of a message gets the same one. */
export function stampReceived(call: TaskCall, body: Uint8Array): TaskCall {
  // Fast path for a stamp that ends with a UUID, which no other field can be taken for.
  const text = call.headers[callHeader]
  if (call.id.length === 36 && typeof text === 'string' && text.endsWith(call.id) && text.at(-37) === ' ')
    return call
  const { time, salt, isBound, isDeferred } = readStamp(call)
  if (isBound) return call
  const stamp = writeIdentity(time, salt || saltByContent(call, time, body), call.id, isDeferred)
  return { ...call, headers: Object.assign({}, call.headers, { [callHeader]: stamp }) }
}

function saltByContent(call: TaskCall, time: number | null, body: Uint8Array): string {
  const { task, origin, rootId, parentId, group, eta, headers } = call
  const head = JSON.stringify([task, origin, rootId, parentId, group, eta, time, headers[sentHeader]])
  const isSentOn = parentId !== null || call.retries > 0 || call.replacedTaskNesting > 0
  const salt = (isSentOn ? doubtMark : '') + deriveSalt(head, body)
  const made = madeAt(call)
  return Number.isFinite(made) ? `${salt}@${made.toFixed(4)}${replacesHeader in headers ? '!' : ''}` : salt
}
