import { isBrokerHeader, routingHeaders } from '@celeriac/celery/protocol'
import type { Delivery, JsonValue, MessageProperties, OutgoingMessage } from '@celeriac/core'
import { identityOf } from './message-properties.ts'

type Headers = Readonly<Record<string, JsonValue>>

/**
 * Headers of a received message as they may be published again: without further routing keys, and without the history of
 * its dead-lettering, by which RabbitMQ before 4.0.1 takes a second delay for a cycle and drops the message silently.
 */
export const headersSentAgain = (headers: Headers = {}): Headers =>
  Object.fromEntries(Object.entries(headers).filter(([name]) => !isBrokerHeader(name)))

/** The older name of the same function. */
export const withoutDeaths = headersSentAgain

/** The same, with that history: for whoever finds in it where the message belongs. */
export const headersWithDeaths = (headers: Headers = {}): Headers =>
  Object.fromEntries(Object.entries(headers).filter(([name]) => !routingHeaders.has(name)))

/**
 * A received message as it is published again to a queue. Every copy that leaves this system is made here, so that what
 * the first sender told the broker is not told again. `headers`: made by one of the functions above.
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
