import { defined } from '@celeriac/celery/protocol'
import type { QueueSpec } from '@celeriac/core'

/**
 * Gives the queue's arguments in RabbitMQ's words. A stock Celery worker that declares the queue itself must use the same
 * ones. A quorum queue with a dead-letter exchange hands messages over "at least once": the default strategy may lose the
 * message on its way, and with it the end of its run. That strategy demands `reject-publish`.
 */
export function queueArguments(queue: QueueSpec): Readonly<Record<string, string | number | boolean>> {
  const { type, deadLetter, maxLength } = queue
  const { overflow = maxLength === undefined ? undefined : 'reject-publish' } = queue
  const isSafelyDeadLettered = type === 'quorum' && deadLetter !== undefined && overflow !== 'drop-head'
  const known = defined({
    // A plain classic queue has no arguments at all, because Celery's clients declare `celery` without any.
    'x-queue-type': type === 'quorum' ? type : null,
    'x-delivery-limit': queue.deliveryLimit,
    'x-single-active-consumer': queue.isSingleActiveConsumer === true ? true : null,
    'x-max-length': maxLength,
    'x-max-priority': queue.maxPriority,
    'x-message-ttl': queue.messageTtlMs,
    'x-expires': queue.expiresMs,
    'x-dead-letter-exchange': deadLetter?.exchange,
    'x-dead-letter-routing-key': deadLetter?.routingKey,
    'x-dead-letter-strategy': isSafelyDeadLettered ? 'at-least-once' : null,
    'x-overflow': isSafelyDeadLettered ? 'reject-publish' : overflow,
  })
  return { ...known, ...queue.arguments }
}
