import { createHash } from 'node:crypto'
import { backoffMs, type Broker, type Delivery } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'

/** The second return of a message waits this long, and each further one twice as long, up to the longest. */
const pauseMs = { second: 5_000, longest: 320_000 } as const
/** After this many returns, about a quarter of an hour after it first came, a message is rejected. */
const mostReturns = 10
const mostRemembered = 1_000
const returnsByBroker = new WeakMap<Broker, Map<string, number>>()

export const forgetReturns = (broker: Broker, delivery: Delivery): void =>
  void returnsByBroker.get(broker)?.delete(keyOf(delivery))

/**
 * Returns a message that can neither be read nor parked, because the dead-letter queue is missing or full. It goes back
 * at once, then after longer and longer pauses, and in the end it is rejected, so that it goes where its queue sends
 * dead letters. Only quorum queues count returns, so they are counted here. While the broker is away or blocked, the
 * message waits and nothing is counted.
 */
export function returnUnparked(broker: Broker, delivery: Delivery, logger?: Logger): void {
  if (broker.state !== 'open') {
    // When the broker has stopped for good, the message goes back with the connection.
    broker.opened().then(
      () => delivery.requeue(),
      () => {},
    )
    return
  }
  const counts = returnsByBroker.get(broker) ?? new Map<string, number>()
  returnsByBroker.set(broker, counts)
  const key = keyOf(delivery)
  // What another process has returned comes here for the second time at least.
  const returns = counts.get(key) ?? Number(delivery.redelivered)
  counts.delete(key)
  if (returns >= mostReturns) {
    const { queue, correlationId } = delivery
    logger?.error(
      { queue, correlation_id: correlationId, returns },
      'a message can neither be read nor parked; it is rejected. Is the dead-letter queue full?',
    )
    return delivery.reject()
  }
  counts.set(key, returns + 1)
  const [oldest = key] = counts.keys()
  if (counts.size > mostRemembered) counts.delete(oldest)
  if (returns === 0) return delivery.requeue()
  const delayMs = backoffMs({ firstMs: pauseMs.second, longestMs: pauseMs.longest }, returns - 1)
  setTimeout(() => delivery.requeue(), delayMs).unref()
}

const keyOf = ({ queue, correlationId, body }: Delivery): string =>
  createHash('sha256')
    .update(JSON.stringify([queue, correlationId]))
    .update(body)
    .digest('base64')
