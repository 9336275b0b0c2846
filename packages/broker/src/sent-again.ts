import { isBrokerHeader, routingHeaders } from '@celeriac/celery/protocol'
import type { Delivery, JsonValue, MessageProperties, OutgoingMessage } from '@celeriac/core'
import { identityOf } from './message-properties.ts'

type Headers = Readonly<Record<string, JsonValue>>

/**
 * Gives the headers that may be published again, which excludes further routing keys and the history of dead-lettering.
 * With that history RabbitMQ before 4.0.1 takes a second delay for a cycle and drops the message silently.
 */
export const headersSentAgain = (headers: Headers = {}): Headers =>
  Object.keys(headers).some(isBrokerHeader)
    ? Object.fromEntries(Object.entries(headers).filter(([name]) => !isBrokerHeader(name)))
    : { ...headers }

/** Keeps that history, for a reader who learns from it where the message belongs. */
export const headersWithDeaths = (headers: Headers = {}): Headers =>
  Object.fromEntries(Object.entries(headers).filter(([name]) => !routingHeaders.has(name)))

/**
 * Copies a received message for a queue. Every copy is made here, so that what the first sender told the broker is not
 * told again. The `headers` must come from one of the functions above.
 */
export const sentAgain = (
  delivery: MessageProperties & Pick<Delivery, 'body'>,
  queue: string,
  headers: Headers = headersSentAgain(delivery.headers),
): OutgoingMessage => ({
  exchange: '',
  routingKey: queue,
  persistent: true,
  ...identityOf(delivery),
  headers,
  body: delivery.body,
  // The broker has taken it once.
  maxBytes: delivery.body.byteLength,
})
