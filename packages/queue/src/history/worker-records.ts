/** Builds the records of the tasks that a worker holds. */
import { headersSentAgain } from '@celeriac/broker'
import {
  decodeTaskCall,
  callKeyOf,
  type MessageCodec,
  type Mutable,
  type TaskCall,
  type TaskFailure,
  type TaskValue,
} from '@celeriac/celery'
import {
  historyLimits,
  retryOfHeader,
  toStorableText,
  type HistoryMessage,
  type HistoryRecord,
  type HistoryState,
} from '@celeriac/contracts/task-messages'
import type { AppError, CallError, Delivery, Instant, JsonObject } from '@celeriac/core'
import type { ReplacedCall } from '../canvas/replaced-calls.ts'
import { causesHeader, dueHeader, journalHeader, callKeyHeader } from '../failures/failure-headers.ts'
import { describeForRetry } from '../failures/retry/retried-identity.ts'
import { identifyReceived } from '../identity/identify-calls.ts'
import type { PlainTask } from '../worker/plain/plain-task.ts'
import type { TaskEnd } from '../worker/plain/settling/settlement.ts'
import { attemptRecord, toInstant, toName } from './attempt-record.ts'
import { CallDisplay } from './call-display.ts'
import { findTags } from './call-input.ts'
import type { HistoryPolicies } from './history-options.ts'

export interface RecordContext {
  readonly policies: HistoryPolicies
  readonly codec: MessageCodec
  /** The worker's journal of failures, if it has one. */
  readonly failures?: object | null
}

export interface Ending {
  readonly end: TaskEnd
  readonly failure?: TaskFailure | null | undefined
  readonly runtimeMs: number
}

/** Users retry the calls in these states, so their records carry the message. */
const retryableStates: ReadonlySet<HistoryState> = new Set(['failed', 'revoked', 'rejected'])
const mostHeaderCharacters = 65_536
const mostCauses = 5_000

/** A handler may have changed its arguments, for example by deleting a secret that the message still holds. */
export function readSentCall(
  { call, deliveries: [delivery], startedAt }: PlainTask,
  codec: MessageCodec,
): TaskCall {
  const isSmall = delivery.body.byteLength <= historyLimits.messageBody
  return isSmall && startedAt !== null
    ? identifyReceived(decodeTaskCall(delivery, codec), delivery.body)
    : call
}

export function taskRecord(
  task: PlainTask,
  state: HistoryState,
  at: Instant,
  { policies, codec, failures }: RecordContext,
  ending?: Ending,
  progress?: TaskValue,
): Mutable<HistoryRecord> {
  const [delivery] = task.deliveries
  const isSmall = delivery.body.byteLength <= historyLimits.messageBody
  // If the worker dies, the record of its start is all that is left of an acknowledged call.
  const isAtRisk = state === 'running' && task.isAcknowledged
  const keepsMessage = retryableStates.has(state) || isAtRisk
  const call = readSentCall(task, codec)
  const display = new CallDisplay(call, policies, keepsMessage ? 'message' : 'display')
  if (task.hasPrivateOutcome) display.hideOutput()
  const record = attemptRecord(call, state, at)
  record.queue = toName(task.queue)
  record.worker = toName(task.worker)
  record.eta = toInstant(call.eta)
  record.expires = toInstant(call.expires)
  record.args = display.args()
  record.kwargs = display.kwargs()
  record.tags = findTags(call, policies)
  const retryOf = call.headers[retryOfHeader]
  if (typeof retryOf === 'string') record.retry_of = toName(retryOf)
  if (dueHeader in call.headers) record.scheduled_at = toInstant(call.headers[dueHeader])
  if (task.startedAt !== null && state !== 'waiting') record.started_at = task.startedAt
  if (progress !== undefined) record.result = display.result(progress)
  if (ending !== undefined) {
    const { end, failure, runtimeMs } = ending
    if (task.startedAt !== null) record.runtime_ms = runtimeMs
    if (end.kind === 'returned' && state === 'succeeded') record.result = display.result(end.value)
    if (failure)
      Object.assign(record, display.failure(failure, end.kind === 'refused' || end.kind === 'killed'))
    if (end.kind === 'settled') Object.assign(record, end.shown)
    record.reason = reasonOf(end, task)
  } else if (!isAtRisk) return record
  if (!keepsMessage) return record
  const { withheld } = display.secrets
  // The journal cannot finish the chord of a lost call, or one that Celery's own code counts.
  const isJournalled =
    failures && state !== 'revoked' && ending !== undefined && ending.end.kind !== 'settled'
  const notes = isJournalled ? { [callKeyHeader]: callKeyOf(task.call), [journalHeader]: true } : {}
  record.message =
    withheld === null && isSmall
      ? storedMessage(delivery, { ...describeForRetry(task), ...notes })
      : undefined
  if (record.message === undefined) record.message_omitted = withheld ?? 'too_large'
  return record
}

/** The attempt that a retry has published. The recorder has its arguments from the attempt before. */
export function nextAttemptRecord(
  { call, queue }: { readonly call: TaskCall; readonly queue: string },
  { options }: Extract<TaskEnd, { kind: 'retry' }>,
  at: Instant,
): HistoryRecord {
  const record = attemptRecord({ ...call, retries: call.retries + 1 }, 'waiting', at)
  record.queue = toName(options.queue ?? queue)
  record.sent_at = at
  record.eta = toInstant(options.eta ?? new Date(at + (options.countdown ?? 0) * 1_000))
  return record
}

/** Only the headers of a malformed message can be read. Its body is not recorded, because nothing can redact it. */
export function malformedRecord(
  { queue, headers = {} }: Delivery,
  identity: { readonly id: string; readonly name: string; readonly worker: string },
  error: AppError,
  at: Instant,
): HistoryRecord {
  const countOf = (value: unknown): number =>
    typeof value === 'number' && value === (value & 0xffff) ? value : 0
  return {
    id: toName(identity.id),
    retries: countOf(headers['retries']),
    nesting: countOf(headers['replaced_task_nesting']),
    name: toName(identity.name),
    state: 'failed',
    at,
    queue: toName(queue),
    worker: toName(identity.worker),
    exception_type: error.code,
    exception_message: toStorableText(error.message, historyLimits.value),
    reason: 'malformed',
    message_omitted: 'malformed',
  }
}

export type UnreachedCall = Pick<ReplacedCall, 'id' | 'token' | 'task' | 'queue' | 'nesting'>

/** The record of a call that has no message, and has ended because of other calls. Without `causes`, it was revoked. */
export const unreachedRecord = (
  { id, task, queue, nesting }: UnreachedCall,
  rootId: string,
  error: Pick<CallError, 'type' | 'message'>,
  causes: readonly string[] | null,
  at: Instant,
): HistoryRecord => ({
  id: toName(id),
  retries: 0,
  nesting,
  name: toName(task),
  state: causes === null ? 'revoked' : 'failed',
  at,
  queue: toName(queue),
  root_id: toName(rootId),
  exception_type: toName(error.type),
  exception_message: toStorableText(error.message, historyLimits.value),
  reason: 'dependency',
  message: {
    body: '',
    headers: { [causesHeader]: causes !== null && causes.length <= mostCauses ? causes : [] },
  },
})

function reasonOf(end: TaskEnd, { isQuarantined, isParked }: PlainTask): string | undefined {
  if (end.kind === 'failed' && isParked) return 'malformed'
  if (end.kind === 'settled') return end.reason === 'revoked' ? undefined : (end.reason ?? undefined)
  if (end.kind === 'lost') return isQuarantined ? 'poison' : 'worker_lost'
  if (end.kind === 'killed') return end.reason
  if (end.kind !== 'refused' || end.reason === 'revoked') return undefined
  return end.reason === 'unknown' ? 'unknown_task' : end.reason
}

function storedMessage(delivery: Delivery, notes: JsonObject): HistoryMessage | undefined {
  const { buffer, byteOffset, byteLength } = delivery.body
  const headers = { ...headersSentAgain(delivery.headers), ...notes }
  if (JSON.stringify(headers).length > mostHeaderCharacters) return undefined
  return {
    body: Buffer.from(buffer, byteOffset, byteLength).toString('base64'),
    content_type: delivery.contentType,
    content_encoding: delivery.contentEncoding,
    headers,
    correlation_id: delivery.correlationId,
    reply_to: delivery.replyTo,
    priority: delivery.priority,
  }
}
