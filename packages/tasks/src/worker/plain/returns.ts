/**
 * DESIGN
 *
 * What hands the delivery of a plain task back to its queue, and what bounds it:
 * - the worker stops, or has lost the consumer: the next worker has it;
 * - the task rejects itself with `requeue`: {@link mostRejections} times, each later than the one before; then it has failed;
 * - the process of a task with `rejectOnWorkerLost` is lost: once on a classic queue, which does not count, five times on
 *   one that does; then it has failed;
 * - a malformed message cannot be parked: once; then the broker dead-letters or drops it. Where the dead-letter queue is
 *   full or missing, every five seconds until somebody mends that.
 * No fault does: a service that is away is waited for, and what can never be told is left out (step-runner.ts).
 *
 * A worker that dies hands nothing back: the broker delivers again, up to the delivery limit of the queue, if it has one.
 */
import { returnsHeader } from '@celeriac/celery'
import type { Logger } from '@celeriac/runtime'
import type { DelayedReturn } from './delayed-return.ts'
import type { ReceivedTask } from './received-task.ts'
import { Abandoned } from './result-writer.ts'

/** Below the limit of RabbitMQ 4's quorum queues, which drop a message after 20 returns, and tell nobody. */
export const mostRejections = 15

const pauseMs = { first: 1_000, longest: 60_000 }

/**
 * Sends a task back that has rejected itself: at once the first time, then after 1, 2, 4 … seconds. The copies count, so
 * that the queue need not.
 */
export async function returnRejected(received: ReceivedTask, delays: DelayedReturn): Promise<void> {
  const { returns, deliveries } = received
  const [delivery] = deliveries
  if (returns === 0 || delivery === undefined) return received.acknowledge('requeue')
  const delayMs = Math.min(pauseMs.longest, pauseMs.first * 2 ** (returns - 1))
  const noted = { [returnsHeader]: returns + 1 }
  const report = await delays.send(delivery, delayMs, noted)
  // Where nothing can wait at the broker, it comes again at once.
  const isSent = (report === 'hold' ? await delays.sendNow(delivery, noted) : report) === 'returned'
  received.acknowledge(isSent ? 'ack' : 'requeue')
}

/**
 * The end of a task was not told: the worker ends, and the next one has the task; or there is a fault that nobody has
 * foreseen, which another run would only repeat.
 */
export function giveUp(received: ReceivedTask, error: unknown, logger: Logger): 'returned' | 'failed' {
  if (error instanceof Abandoned) {
    received.acknowledge('requeue')
    return 'returned'
  }
  const { task, id: taskId } = received.call
  logger.error(
    { err: error, task, task_id: taskId, queue: received.queue },
    'the end of a task was not told; it is rejected',
  )
  received.acknowledge('reject')
  return 'failed'
}
