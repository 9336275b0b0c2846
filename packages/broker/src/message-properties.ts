import { defined, hasNone, type Mutable } from '@celeriac/celery/protocol'
import type { JsonObject, JsonValue, MessageProperties } from '@celeriac/core'

const copyJson = (value: JsonValue): JsonValue => {
  if (value === null || typeof value !== 'object') return value
  return Array.isArray(value) ? value.map(copyJson) : copyHeaders(value as JsonObject)
}

const copyHeaders = (headers: JsonObject): JsonObject => {
  const copy: Record<string, JsonValue> = {}
  for (const key of Object.keys(headers)) copy[key] = copyJson(headers[key] as JsonValue)
  return copy
}

/**
 * Picks the properties that stay when a message is published again. Whoever publishes it decides on the queue, the
 * persistence, the priority, the time to live and the headers.
 */
export function identityOf(source: MessageProperties): MessageProperties {
  const { contentType, contentEncoding, correlationId, replyTo, messageId, type, appId, otherProperties } =
    source
  return defined({
    contentType,
    contentEncoding,
    correlationId,
    replyTo,
    messageId,
    type,
    appId,
    otherProperties,
  })
}

/** Copies the properties, because a change by the publisher or by one consumer must not reach another. */
export function copyProperties(source: MessageProperties): MessageProperties {
  const { priority, persistent, expirationMs, headers } = source
  const copy: Mutable<MessageProperties> = identityOf(source)
  if (priority !== undefined) copy.priority = priority
  copy.persistent = persistent ?? false
  if (expirationMs !== undefined) copy.expirationMs = expirationMs
  // An empty table counts as none, because on the wire there is always one.
  if (headers !== undefined && !hasNone(headers)) copy.headers = copyHeaders(headers)
  return copy
}
