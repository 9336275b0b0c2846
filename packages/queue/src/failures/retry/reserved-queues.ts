/** Queues of the platform, of RabbitMQ and of remote control, and the keys that Celery keeps next to its queues in Redis. */
const reservedQueue =
  /celeriac\.|^amq\.|\.pidbox$|^celeryev\.|^celery_delayed_|^_kombu\.|^unacked(?:_index|_mutex)?$|^celery-task(?:set)?-meta-/

export const isReservedQueue = (queue: string, prefix: string): boolean =>
  reservedQueue.test(queue.startsWith(prefix) ? queue.slice(prefix.length) : queue)
