import {
  maxTtlMs,
  type Delivery,
  type Instant,
  type JsonObject,
  type JsonValue,
  type OutgoingMessage,
} from '@celeriac/core'
import { isoTextOf } from '../serializers/iso-date.ts'
import { isTaggedValue } from '../serializers/tagged-values.ts'
import type { MessageCodec } from './message-codec.ts'
import { pythonRepr } from './python-repr.ts'
import { bodyOf, hasNone, readTask, signatureHeader, writeTask } from '../protocol/index.ts'
import type { TaskCall, TaskRoute } from '../protocol/task-call.ts'
import type { TaskObject, TaskValue } from '../protocol/task-value.ts'

/**
 * Encodes a call as Celery and kombu do, and signs it when the codec has keys.
 *
 * A call that expires gets a time to live of as long at the broker, counted from `now`, so that nobody has to fetch it
 * to drop it. One with an `eta` does not: the broker might drop it while it waits to be due, and nothing would tell. Nor does
 * one that expires later than the broker can tell.
 * @throws AppError BROKER_MESSAGE_TOO_LARGE, BROKER_MESSAGE_UNENCODABLE, BROKER_CONTENT_REFUSED, CONFIG_INVALID
 * @internal
 */
export function encodeTaskCall(
  call: TaskCall,
  route: TaskRoute,
  codec: MessageCodec,
  now: Instant,
): OutgoingMessage {
  const content = codec.encodeBody(bodyOf(call), route)
  const message = writeTask(call, route, content)
  message.maxBytes = codec.maxBytes
  const { headers } = message
  headers['argsrepr'] ??= call.args.length === 0 ? '()' : pythonRepr(call.args, { isTuple: true })
  headers['kwargsrepr'] ??= hasNone(call.kwargs) ? '{}' : pythonRepr(call.kwargs)
  headers['stamped_headers'] = call.stampedHeaders
  headers['stamps'] = hasNone(call.stamps) ? {} : jsonHeaders(call.stamps)
  if (content.compression !== null) headers['compression'] = content.compression
  for (const name in call.headers) headers[name] = headerValue(call.headers[name] as TaskValue)
  if (call.expires !== null && call.eta === null) {
    const expirationMs = Math.max(0, Math.ceil(Date.parse(call.expires) - now))
    if (expirationMs <= maxTtlMs) message.expirationMs = expirationMs
  }
  if (codec.signer !== null) headers[signatureHeader] = codec.signer.sign(message)
  return message
}

/**
 * @throws AppError BROKER_MESSAGE_MALFORMED with every problem, BROKER_CONTENT_REFUSED, BROKER_SIGNATURE_INVALID
 * @internal
 */
export const decodeTaskCall = (delivery: Delivery, codec: MessageCodec): TaskCall =>
  readTask(delivery, codec.decodeBody(delivery))

const jsonHeaders = (headers: TaskObject): JsonObject =>
  Object.fromEntries(Object.entries(headers).map(([name, value]) => [name, headerValue(value)]))

/** Headers know fewer types than bodies: what has no place there is written as text. */
function headerValue(value: TaskValue): JsonValue {
  if (typeof value === 'bigint') return Number.isSafeInteger(Number(value)) ? Number(value) : value.toString()
  if (typeof value === 'number') return Number.isFinite(value) ? value : String(value)
  if (typeof value !== 'object' || value === null) return value
  if (value instanceof Date) return isoTextOf(value)
  if (value instanceof Uint8Array) return Buffer.from(value).toString('utf8')
  if (isTaggedValue(value)) return value.toString()
  if (Array.isArray(value)) return (value as readonly TaskValue[]).map(headerValue)
  return jsonHeaders(value as TaskObject)
}
