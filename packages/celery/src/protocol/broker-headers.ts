/**
 * These headers hold further routing keys of a message (RabbitMQ's sender-selected distribution); `x-cc` is their name in
 * AMQP 1.0. The broker obeyed them when the message was published, but the receiver still reads `CC`. A copy that kept it
 * would be routed to those queues again, so a parked message would come back to the queue that it was parked from.
 */
export const routingHeaders: ReadonlySet<string> = new Set(['CC', 'BCC', 'x-cc'])

/** Tells whether the broker added this header when it dead-lettered the message. */
export const isDeathHeader = (name: string): boolean =>
  name === 'x-death' || name.startsWith('x-first-death-') || name.startsWith('x-last-death-')

/** Tells whether a header was meant for the broker or came from it. Such a header must not be published again. */
export const isBrokerHeader = (name: string): boolean => routingHeaders.has(name) || isDeathHeader(name)

/** Drops the dead-letter headers. RabbitMQ would take a copy that carries them for a cycle and discard it. */
export const withoutDeaths = <T>(headers: Readonly<Record<string, T>>): Record<string, T> =>
  Object.fromEntries(Object.entries(headers).filter(([name]) => !isDeathHeader(name)))
