import { headersSentAgain, headersWithDeaths, sentAgain } from '@celeriac/broker'
import { backoffMs, type Delivery, type JsonObject, type OutgoingMessage } from '@celeriac/core'

/** How often a message of an event queue was returned to it. */
const returnsHeader = 'x-celeriac-returns'
/** After this many returns a message is parked. With RabbitMQ's own limit it has had some 400 deliveries by then. */
const mostReturns = 20
/** The first pause comes before the second return, and each further one is twice as long, up to the longest. */
const returnPauseMs = { second: 1_000, longest: 10_000 } as const

/**
 * Names the queue that dead-lettered the message last, which stands first in its history. `x-first-death-queue` would
 * name a queue of long ago if somebody has published the message again with its headers.
 */
export function queueOfDeath({ headers }: Delivery): string | null {
  const deaths = headers?.['x-death']
  const [newest] = Array.isArray(deaths) ? (deaths as readonly (JsonObject | null)[]) : []
  const queue = newest?.['queue']
  return typeof queue === 'string' ? queue : null
}

/** Copies the message for the queue that it was in. */
export const returnedMessage = (delivery: Delivery, queue: string): OutgoingMessage =>
  sentAgain(delivery, queue, {
    ...headersSentAgain(delivery.headers),
    [returnsHeader]: returnsOf(delivery) + 1,
  })

/**
 * After this many deliveries a copy takes the place of an undelivered message. Its queue has no dead-letter queue, and
 * RabbitMQ 4 drops what has come back to a quorum queue twenty times, as it does after twenty killed consumers.
 */
const mostDeliveries = 10

export const isNearItsLimit = ({ deliveryCount }: Delivery): boolean => deliveryCount >= mostDeliveries

/** Copies the message for the queue of undelivered ones. The broker's count begins anew, and ours counts the copy. */
export const renewedMessage = (delivery: Delivery): OutgoingMessage =>
  sentAgain(delivery, delivery.queue, {
    ...headersWithDeaths(delivery.headers),
    [returnsHeader]: returnsOf(delivery) + 1,
  })

/** It was returned so often that it may be what ends the schedulers that read it. */
export const isReturnedTooOften = (delivery: Delivery): boolean => returnsOf(delivery) >= mostReturns

function returnsOf({ headers }: Delivery): number {
  const returns = headers?.[returnsHeader]
  return typeof returns === 'number' && returns > 0 ? returns : 0
}

/**
 * Nothing goes round between two queues without a pause, whatever delivery limit a policy sets. What a stop or a crash
 * of this consumer has returned has paused already, and this queue has a limit, too: it goes at once.
 */
export function pauseBefore(delivery: Delivery): number {
  const returns = returnsOf(delivery)
  if (returns === 0 || delivery.redelivered) return 0
  return backoffMs({ firstMs: returnPauseMs.second, longestMs: returnPauseMs.longest }, returns - 1)
}
