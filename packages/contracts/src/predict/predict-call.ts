/**
 * A predict worker is called with the Celery task `celeriac.predict`, which any Celery client may send as well. It stands
 * on the hot path of every prediction, so its body is put together as text: the rows of many requests, each encoded once,
 * become the rows of one message.
 */
import {
  bodyTextOf,
  decodeTaskJson,
  isPlainBodyV2,
  jsonContent,
  newCall,
  readHeaders,
  writeTask,
} from '@celeriac/celery/protocol'
import type { Delivery, JsonValue, OutgoingMessage } from '@celeriac/core'
import { explainTaskName, leaseHeader, predictTaskName } from '../messages/names.ts'
import { versionHeader } from '../messages/versions.ts'

export interface PredictCall {
  readonly id: string
  readonly modelUri: string
  /** Each text holds the rows of one request as JSON without the outer brackets: `[1,2],[3,4]`. None is empty. */
  readonly rowTexts: readonly string[]
  readonly explain?: boolean
  readonly replyTo: string
  readonly origin: string
  /** Nobody waits longer for the answer, so this is the time to live of the message. */
  readonly remainingMs: number
  /** Other machines get the same deadline in milliseconds since the epoch. */
  readonly expiresAt: number
}

/** A body has at most this many bytes beside its rows and its URI. */
export const predictCallOverhead = 256

/** Addresses the call to `queue` through the default exchange. Rows are lists in the order of the signature. */
export function encodePredictCall(prediction: PredictCall, queue: string): OutgoingMessage {
  const { id, modelUri, rowTexts, remainingMs } = prediction
  const call = newCall(id, prediction.explain === true ? explainTaskName : predictTaskName, [], {})
  call.replyTo = prediction.replyTo
  call.origin = prediction.origin
  call.timelimit = [remainingMs / 1_000, null]
  call.expires = new Date(prediction.expiresAt).toISOString()
  call.argsrepr = '[]'
  call.kwargsrepr = "{'model_uri': …, 'rows': …, 'columns': …}"
  const kwargs = `{"model_uri":${JSON.stringify(modelUri)},"rows":[${rowTexts.join(',')}],"columns":null}`
  const content = jsonContent(bodyTextOf(kwargs))
  const message = writeTask(call, { exchange: '', routingKey: queue }, content, 'transient')
  message.expirationMs = remainingMs
  return message
}

/** A worker reads this of a call. The rows are not checked here. */
export interface PlainPredictCall {
  readonly id: string
  readonly replyTo: string
  readonly modelUri: string
  readonly rows: readonly JsonValue[]
  readonly columns: readonly string[] | null
  /** The time is in ISO 8601. */
  readonly expires: string | null
}

/**
 * Reads a usual call, such as a scheduler sends, without the schemas, which take as long as the scoring. Any other
 * gives null, and `decodeTaskMessage` then reads it or says what is wrong with it. Throws
 * BROKER_MESSAGE_MALFORMED when the body is not JSON.
 */
export function plainPredictCall({
  headers = {},
  contentType,
  replyTo = '',
  body,
}: Pick<Delivery, 'headers' | 'contentType' | 'replyTo' | 'body'>): PlainPredictCall | null {
  if (headers[leaseHeader] !== undefined || headers[versionHeader] !== undefined) return null
  const checked = readHeaders(headers)
  if (checked?.task !== predictTaskName || contentType !== 'application/json') return null
  const content = decodeTaskJson(body)
  if (!isPlainBodyV2(content)) return null
  const { model_uri: modelUri, rows, columns = null } = content[1] ?? {}
  if (typeof modelUri !== 'string' || modelUri === '' || !Array.isArray(rows)) return null
  if (columns !== null && !isListOfTexts(columns)) return null
  return { id: checked.id, replyTo, modelUri, rows, columns, expires: checked.expires ?? null }
}

const isListOfTexts = (value: unknown): value is string[] =>
  Array.isArray(value) && value.every((item) => typeof item === 'string')
