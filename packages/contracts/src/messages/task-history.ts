/**
 * Batches of task history, which workers and callers publish for the recorder. Batches may arrive twice and in any order.
 * Times are Unix milliseconds. An absent field and null mean the same: this sender does not know.
 */
import type { Delivery, OutgoingMessage } from '@celeriac/core'
import { z } from 'zod'
import { decodeJson, encodeJson, jsonObject, parseWith } from './json-body.ts'
import { requireKnownVersion, versionHeaders } from './versions.ts'

export const historyMessageType = 'celeriac.task-history'
/** Header of Celery event messages from a worker that sends exact records. The recorder ignores those events. */
export const sendsHistoryHeader = 'celeriac_history'
/** Header of a call that a user has retried, with the old call's id. Its success is never sampled out. */
export const retryOfHeader = 'celeriac_retry_of'

/** Marks a call whose end a schedule waits for. Workers report that end even if they record nothing else. */
export const awaitedHeader = 'celeriac_awaited'

/** The states that end an attempt. After `retried` and `replaced`, the call goes on under the same id. */
export const historyOutcomes = [
  'succeeded',
  'failed',
  'retried',
  'revoked',
  'ignored',
  'replaced',
  'rejected',
] as const
export type HistoryOutcome = (typeof historyOutcomes)[number]
export const historyStates = ['waiting', 'running', ...historyOutcomes] as const
export type HistoryState = (typeof historyStates)[number]

/** Texts are limited in characters, and the rest in bytes. */
export const historyLimits = {
  name: 255,
  value: 2_048,
  traceback: 16_384,
  /** A call with a larger body is recorded without its message. */
  messageBody: 262_144,
  batch: 2_097_152,
  /** A record describes this many steps of a durable call, and names this many children of each. */
  steps: 50,
  stepChildren: 5,
  stepOutcome: 200,
  /** A call has this many tags of this length. */
  tags: 10,
  tag: 128,
  /** A record holds the end of its attempt's log. A line can be as long as a traceback. */
  logLines: 500,
  logCharacters: 32_000,
} as const

export { maskedValue, secretKeyPattern } from '@celeriac/core'

/** With the `u` flag, the range matches only surrogates that have no partner. */
// oxlint-disable-next-line no-control-regex
const unstorable = /[\0\ud800-\udfff]/gu

/** Cuts a text to a length, and replaces the characters that PostgreSQL refuses. */
export const toStorableText = (text: string, maxLength: number): string =>
  (text.length > maxLength ? `${text.slice(0, maxLength - 3)}...` : text).replace(unstorable, '\ufffd')

const text = (maxLength: number) => z.string().transform((given) => toStorableText(given, maxLength))
const name = text(historyLimits.name)
const value = text(historyLimits.value)
/** Up to the year 9999. */
const instant = z.number().min(0).max(253_402_300_799_999).transform(Math.round)
const count = z.int32().nonnegative()

/** A task message as it was delivered. Its texts are not cleaned, so store it as JSON text and not as `jsonb`. */
const messageSchema = z.object({
  /** In base64, still serialized, compressed and signed as the caller sent it. */
  body: z.string(),
  content_type: z.string().nullish(),
  content_encoding: z.string().nullish(),
  headers: jsonObject,
  correlation_id: z.string().nullish(),
  reply_to: z.string().nullish(),
  priority: z.int().nullish(),
})
export type HistoryMessage = z.output<typeof messageSchema>

const list = <Item extends z.ZodType>(item: Item, maxLength: number) =>
  z.array(item).transform((items) => items.slice(0, maxLength))

const stepSchema = z.object({
  name,
  /** `step`, `sleep`, `waitFor` or `call`. More may follow. */
  kind: name,
  /** `waiting`, `succeeded`, `failed`, `timed_out` or `abandoned`. More may follow. */
  state: name,
  at: instant,
  due_at: instant.nullable(),
  outcome: text(historyLimits.stepOutcome).nullable(),
  child_ids: list(name, historyLimits.stepChildren),
  child_count: count,
})

export const callLogLineSchema = z.object({ at: instant, level: name, text: text(historyLimits.traceback) })
export type HistoryLogLine = z.output<typeof callLogLineSchema>

/** The latest of the `count` records that an attempt has logged, masked. */
export const callLogSchema = z.object({ count, lines: list(callLogLineSchema, historyLimits.logLines) })
export type HistoryLog = z.output<typeof callLogSchema>

/** One state of one attempt. `id`, `retries` and `nesting` identify the attempt. */
const recordSchema = z.object({
  id: name,
  retries: count,
  /** Celery's `replaced_task_nesting`: a replacement keeps the id of the task that it replaces. */
  nesting: count.default(0),
  /** Empty for a malformed message that names no task. */
  name,
  state: z.enum(historyStates),
  /** When the attempt entered the state. For an outcome, this is when it finished. */
  at: instant,
  /** Absent if a caller sent to an exchange. */
  queue: name.nullish(),
  /** Absent if the record only says that the attempt was sent. */
  worker: name.nullish(),
  sent_at: instant.nullish(),
  started_at: instant.nullish(),
  /** Run time of the handler. */
  runtime_ms: z.number().nonnegative().nullish(),
  eta: instant.nullish(),
  expires: instant.nullish(),
  root_id: name.nullish(),
  parent_id: name.nullish(),
  group_id: name.nullish(),
  /** Display text in Python's notation: masked, cut, and never read back. */
  args: value.nullish(),
  kwargs: value.nullish(),
  /** An empty list overrides the tags of the caller's record. */
  tags: list(text(historyLimits.tag), historyLimits.tags).nullish(),
  result: value.nullish(),
  exception_type: name.nullish(),
  exception_message: value.nullish(),
  traceback: text(historyLimits.traceback).nullish(),
  /** `unknown_task`, `malformed`, `poison`, `worker_lost`, `time_limit`, `expired` or `terminated`. More may follow. */
  reason: name.nullish(),
  /** Kept for a retry when the state is `failed`, `revoked` or `rejected`, and `running` if the call could be lost. */
  message: messageSchema.nullish(),
  /** Why such a record has no message: `redacted`, `too_large` or `malformed`. More may follow. */
  message_omitted: name.nullish(),
  /** The call that this one was sent to retry. */
  retry_of: name.nullish(),
  /** The due time, if workers have fired the call for a schedule. */
  scheduled_at: instant.nullish(),
  /** Some of the `count` steps of a durable call, masked. `at` is their latest change, by the journal's clock. */
  steps: z.object({ at: instant, count, items: list(stepSchema, historyLimits.steps) }).nullish(),
  log: callLogSchema.nullish(),
})
export type HistoryRecord = z.output<typeof recordSchema>

/** All attempts that ended at one worker since its previous batch, whether they have a record or not. */
const countSchema = z.object({
  name,
  queue: name,
  outcome: z.enum(historyOutcomes),
  count,
  /** The sum of their run times. */
  runtime_ms: z.number().nonnegative(),
  /** How many of them have no record. An earlier `waiting` record of one of these gets no successor. */
  unrecorded: count,
})
export type HistoryCount = z.output<typeof countSchema>

const batchSchema = z.object({
  /** A batch that is sent again keeps its id. Add its counts only once. */
  id: name,
  /** When the batch was closed. Its counts cover about a second before that. */
  at: instant,
  /** Absent in the batches of callers. */
  worker: name.nullish(),
  records: z.array(z.unknown()),
  counts: z.array(countSchema).default([]),
  /** The worker exports no metrics, so the scheduler does that for it. */
  needs_metrics: z.boolean().optional(),
  /** The queues that were purged at `at`. */
  purged: z.array(name).optional(),
  /** That purge also deleted the delayed calls on RabbitMQ. */
  purged_delayed: z.boolean().optional(),
  /** That purge deleted this many messages, and may not have reached the limit store. */
  purged_at_most: z.int().nonnegative().optional(),
})

export interface HistoryBatch extends Omit<z.output<typeof batchSchema>, 'records'> {
  readonly records: readonly HistoryRecord[]
}

/** The message is mandatory, so that its sender learns when no recorder has declared the queue. */
export const encodeHistoryBatch = (queue: string, batch: HistoryBatch): OutgoingMessage => ({
  exchange: '',
  routingKey: queue,
  type: historyMessageType,
  contentType: 'application/json',
  contentEncoding: 'utf-8',
  persistent: true,
  headers: versionHeaders('history'),
  body: encodeJson(batch),
  maxBytes: historyLimits.batch,
})

/**
 * Reads a batch, with every text bounded and storable. An invalid record is left out and counted, so that it does not
 * cost the others.
 * @throws AppError BROKER_MESSAGE_MALFORMED, also for an unknown version
 */
export function decodeHistoryBatch(
  delivery: Pick<Delivery, 'body' | 'headers'>,
): HistoryBatch & { readonly invalidRecords: number } {
  requireKnownVersion('history', delivery)
  const batch = parseWith(batchSchema, decodeJson(delivery.body), 'history')
  const records = batch.records.flatMap((record) => recordSchema.safeParse(record).data ?? [])
  return { ...batch, records, invalidRecords: batch.records.length - records.length }
}
