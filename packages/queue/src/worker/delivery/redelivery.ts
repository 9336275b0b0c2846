/**
 * This is everything that brings a task back to its queue, with what bounds it.
 * - A worker stops or loses its subscription. That is no fault of the task, and the next worker has it.
 *   The same goes for a task that the signal of that stop may have ended.
 * - A plain task waits long for a slot. `prefetch-renewal.ts` returns it, which counts once at most.
 * - A worker dies. The broker delivers again up to the delivery limit of the queue, if it has one. The queue of predictions
 *   has none, so they are bounded by {@link mostLostWorkers}. Plain tasks are bounded by `plain/quarantine.ts`
 *   and by `plain/crash-counter.ts`.
 * - A plain task rejects itself with `requeue`, {@link mostRejections} times at most and later each time. Then it has failed.
 * - The process of a task with `rejectOnWorkerLost` is lost, {@link mostLostProcesses} times at most. Then it has failed.
 * - A malformed message cannot be parked. `parkMalformed` of the broker package bounds that.
 * No other fault does: a service that is away is waited for, and what can never be told is left out.
 */
import { headersSentAgain, sentAgain } from '@celeriac/broker'
import { returnsHeader } from '@celeriac/celery'
import type { Delivery, JsonObject, OutgoingMessage } from '@celeriac/core'
import type { ResultPublisher } from './result-publisher.ts'

/** This is below the limit of RabbitMQ 4's quorum queues, which drop a message after 20 returns and tell nobody. */
export const mostRejections = 15
export const rejectionBackoff = { firstMs: 1_000, longestMs: 60_000 }
/** It is more than one, because a harmless call comes back too when it was beside one that ends workers. */
export const mostLostWorkers = 3
/** An executor queue allows five returns, and RabbitMQ 4.2 has counted three for the death of one cluster node. */
const mostCleanReturns = 2

/** A classic queue does not count deliveries, so only a single return can be bounded there. */
export const mostLostProcesses = (deliveries: readonly Delivery[]): number =>
  deliveries.some(({ deliveryCount }) => deliveryCount > 0) ? 5 : 1

/** The count that a worker wrote into a header when it replaced the message with a copy. */
export function notedReturns({ headers }: Delivery, header: string): number {
  const noted = headers?.[header]
  return typeof noted === 'number' && Number.isSafeInteger(noted) && noted > 0 ? noted : 0
}

/** How often a worker had the task before. A classic queue tells that a message came before, but not how often. */
export const returnsOf = (delivery: Delivery, header: string): number =>
  notedReturns(delivery, header) + (delivery.redelivered ? Math.max(delivery.deliveryCount, 1) : 0)

/** The message once more, for the same queue and with further headers. */
export const copyOf = (delivery: Delivery, noted: JsonObject = {}): OutgoingMessage => ({
  ...sentAgain(delivery, delivery.queue, { ...headersSentAgain(delivery.headers), ...noted }),
  ...(delivery.priority === undefined ? {} : { priority: delivery.priority }),
})

/**
 * Returns a task to an executor queue without using up its delivery limit. RabbitMQ before 4.3 counts each return as it
 * counts a lost worker, so the third is a copy, which restarts the count but loses its place. The connection must be open.
 */
export async function returnUnspent(delivery: Delivery, publisher: ResultPublisher): Promise<void> {
  const needsCopy = delivery.deliveryCount >= mostCleanReturns
  if (needsCopy && (await publisher.offer(sentAgain(delivery, delivery.queue)))) delivery.ack()
  else delivery.requeue()
}

/**
 * Returns a plain task that has not started, without counting a delivery. RabbitMQ marks whatever is requeued, so there a
 * copy takes its place, at the end of the queue. With `canCopy` false, or if the copy is refused, the return does count.
 */
export async function returnUnstarted(
  delivery: Delivery,
  publisher: ResultPublisher,
  canCopy: boolean,
): Promise<void> {
  if (delivery.giveBack !== undefined) return delivery.giveBack()
  if (canCopy && (await offerCopy(delivery, publisher))) delivery.ack()
  else delivery.requeue()
}

/** Publishes a copy that keeps the count of returns, and tells whether the broker took it. */
export function offerCopy(delivery: Delivery, publisher: ResultPublisher): Promise<boolean> {
  const returns = returnsOf(delivery, returnsHeader)
  return publisher.offer(copyOf(delivery, returns === 0 ? {} : { [returnsHeader]: returns }))
}
