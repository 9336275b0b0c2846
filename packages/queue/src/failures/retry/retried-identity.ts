/** A retry has an id of its own, but is the call that failed. These headers carry that across. */
import { callHeader, defined, parseIdentity, takesFailureHeader, writeIdentity } from '@celeriac/celery'
import { retryOfHeader } from '@celeriac/contracts/task-messages'
import type { Instant, JsonObject } from '@celeriac/core'
import { waitedHeader } from '../../durable/journal-records.ts'
import { readTimes, sentHeader } from '../../limits/call-note.ts'
import { resumeHolds } from '../../limits/resumed-holds.ts'
import { StoredCall } from '../../limits/stored-call.ts'
import { earlierIdsHeader, madeHeader, writeEarlierIds, type Resending } from '../../revocation/call-time.ts'
import type { PlainTask } from '../../worker/plain/plain-task.ts'
import { dueHeader, laneHeader } from '../failure-headers.ts'

/** The headers and times of a failed call. Its message may have been withheld, or have come from Python without a time. */
export interface FailedIdentity {
  readonly taskId: string
  readonly headers: JsonObject
  readonly sentAt?: Instant | null | undefined
  readonly startedAt?: Instant | null | undefined
}

const pick = (headers: Readonly<Record<string, unknown>>, ...names: readonly string[]): JsonObject =>
  Object.fromEntries(names.flatMap((name) => (name in headers ? [[name, headers[name]]] : []))) as JsonObject

/** Gives the headers that the record of a failure needs for its retry. None holds an argument. */
export function describeForRetry({ call, limited, deliveries }: PlainTask): JsonObject {
  const kept = pick(call.headers, callHeader, madeHeader, dueHeader, earlierIdsHeader, retryOfHeader)
  if (limited === null) return kept
  const { key, position } = StoredCall.of(deliveries[0])?.note ?? {}
  // A call without a time counts from its arrival.
  const time = readTimes(call).madeAt ?? position?.order
  const isOrdered = limited.group !== '' && key === undefined
  return {
    ...kept,
    ...defined({ [sentHeader]: time?.toFixed(4) }),
    ...(isOrdered && { [laneHeader]: limited.group }),
  }
}

/** Tells whether the task is a retry from the failure list or the history that has not run yet. */
export const isNewRetry = ({ call }: PlainTask): boolean =>
  earlierIdsHeader in call.headers && call.retries === 0 && !(waitedHeader in call.headers)

/** Gives the time at which the call was first made. Failed calls are retried in that order. */
export function findTime({ taskId, headers, sentAt, startedAt }: FailedIdentity): Instant | null {
  const noted = retryOfHeader in headers ? 0 : Number(headers[sentHeader])
  return noted || (parseIdentity(headers[callHeader], taskId).time ?? sentAt ?? startedAt ?? null)
}

/** Gives the headers of the retry that is sent now under this id. */
export function identifyRetry(failed: FailedIdentity, id: string, resending: Resending): JsonObject {
  const { at: now } = resending
  const { taskId, headers } = failed
  const { isDeferred } = parseIdentity(headers[callHeader], taskId)
  const time = findTime(failed) ?? now
  // Without its headers, the call may have had a chosen id, which an older revocation does not cover.
  const old = { id: taskId, headers: callHeader in headers ? headers : { [madeHeader]: time.toFixed(4) } }
  return {
    ...pick(headers, dueHeader, takesFailureHeader),
    ...resumeHolds({ id: taskId, headers }),
    [callHeader]: writeIdentity({ time, isDeferred, id }),
    [earlierIdsHeader]: writeEarlierIds(old, id, resending),
  }
}
