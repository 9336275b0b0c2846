/** kombu's JSON form of a message. The scripts add `x-returns` and `x-expires-at` in front, which kombu ignores. */
import { randomUUID } from 'node:crypto'
import { hasNone, type Mutable } from '@celeriac/celery/protocol'
import type { Delivery, JsonValue, OutgoingMessage } from '@celeriac/core'
import { timeToLiveOf } from '../time-to-live.ts'

export type ReceivedMessage = Omit<Delivery, 'queue' | 'ack' | 'requeue' | 'giveBack' | 'isGone' | 'reject'>

export function encodeEnvelope(message: OutgoingMessage): string {
  const { body } = message
  const rest = JSON.stringify({
    'content-encoding': message.contentEncoding,
    'content-type': message.contentType,
    headers: message.headers ?? {},
    properties: {
      ...message.otherProperties,
      correlation_id: message.correlationId,
      reply_to: message.replyTo,
      message_id: message.messageId,
      type: message.type,
      app_id: message.appId,
      priority: message.priority,
      expiration: timeToLiveOf(message)?.toString(),
      delivery_mode: message.persistent === true ? 2 : 1,
      delivery_info: { exchange: message.exchange, routing_key: message.routingKey },
      body_encoding: 'base64',
      // The publish script expects this at the end.
      delivery_tag: randomUUID(),
    },
  })
  const base64 = Buffer.from(body.buffer, body.byteOffset, body.byteLength).toString('base64')
  return `{"body":"${base64}",${rest.slice(1)}`
}

type Table = Record<string, unknown>

const isTable = (value: unknown): value is Table =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/**
 * Copies an envelope to `target`. It comes from anyone, and values of the wrong type count as absent.
 * @returns the time at which it expires by Redis's clock, or null if it is not an envelope
 */
export function readEnvelope(target: Mutable<ReceivedMessage>, bytes: Buffer): number | null {
  let envelope: unknown
  try {
    envelope = JSON.parse(bytes.toString())
  } catch {
    return null
  }
  if (!isTable(envelope)) return null
  const { body, properties, headers } = envelope
  if (typeof body !== 'string' || !isTable(properties)) return null
  target.body = Buffer.from(body, properties['body_encoding'] === 'base64' ? 'base64' : 'utf8')
  const { 'content-type': contentType, 'content-encoding': contentEncoding } = envelope
  if (typeof contentType === 'string') target.contentType = contentType
  if (typeof contentEncoding === 'string') target.contentEncoding = contentEncoding
  readProperties(target, properties)
  if (isTable(headers)) {
    // kombu adds this header when it restores a message.
    if (headers['redelivered'] === true && target.redelivered) delete headers['redelivered']
    if (!hasNone(headers)) target.headers = headers as Record<string, JsonValue>
  }
  const { 'x-returns': returns, 'x-expires-at': expiresAt } = envelope
  if (typeof returns === 'number' && returns > 0) {
    target.deliveryCount = returns
    target.redelivered = true
  }
  return typeof expiresAt === 'number' ? expiresAt : Infinity
}

const knownProperties: ReadonlySet<string> = new Set([
  'correlation_id',
  'reply_to',
  'message_id',
  'type',
  'app_id',
  'priority',
  'expiration',
  'delivery_mode',
  'delivery_info',
  'body_encoding',
  'delivery_tag',
])

function readProperties(target: Mutable<ReceivedMessage>, properties: Table): void {
  const {
    correlation_id: correlationId,
    reply_to: replyTo,
    message_id: messageId,
    app_id: appId,
  } = properties
  const { type, priority, expiration, delivery_info: info } = properties
  if (typeof correlationId === 'string') target.correlationId = correlationId
  if (typeof replyTo === 'string' && replyTo !== '') target.replyTo = replyTo
  if (typeof messageId === 'string') target.messageId = messageId
  if (typeof type === 'string') target.type = type
  if (typeof appId === 'string') target.appId = appId
  if (typeof priority === 'number') target.priority = priority
  if (typeof expiration === 'string' && /^\d+$/.test(expiration)) target.expirationMs = Number(expiration)
  target.persistent = properties['delivery_mode'] === 2
  const others = Object.keys(properties).filter((name) => !knownProperties.has(name))
  if (others.length > 0)
    target.otherProperties = Object.fromEntries(others.map((name) => [name, properties[name] as JsonValue]))
  if (!isTable(info)) return
  if (typeof info['exchange'] === 'string') target.exchange = info['exchange']
  if (typeof info['routing_key'] === 'string') target.routingKey = info['routing_key']
  target.redelivered = info['redelivered'] === true
}
