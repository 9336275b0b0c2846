import { delayedRoute } from '@celeriac/broker'
import { returnsHeader } from '@celeriac/celery'
import type { Delivery } from '@celeriac/core'
import { backoffMs } from '@celeriac/runtime'
import type { Destinations } from '../../../destinations.ts'
import { copyOf, rejectionBackoff } from '../../delivery/redelivery.ts'
import type { DeliveryReport } from '../../delivery/result-publisher.ts'
import type { WorkerNode } from '../../node/worker-node.ts'
import type { PlainTask } from '../plain-task.ts'

/** Shorter waits usually come from clock skew, and are not worth a trip through the broker. */
const shortestDelayMs = 100

/**
 * Native delayed delivery as a worker uses it. Tasks that are not due are sent back to the broker, to wait there: they take
 * neither memory nor a prefetch slot of this worker. Where the delay queues cannot be declared (Celery declared them with
 * other arguments), tasks are held instead, and what is called with a delay goes to its queue at once, with its eta.
 */
export class DelayedReturn {
  readonly #node: WorkerNode
  #isAvailable = false

  constructor(node: WorkerNode) {
    this.#node = node
  }

  async declare(destinations: Destinations): Promise<void> {
    this.#isAvailable = await destinations.declareDelayQueues()
  }

  /** Publishes a copy with the `noted` headers that arrives after the delay. It is `unroutable` where it cannot wait. */
  async send(delivery: Delivery, delayMs: number, noted = {}): Promise<DeliveryReport> {
    const { broker, publisher, topology } = this.#node
    if (broker.canDelay === true)
      return delayMs < shortestDelayMs
        ? 'unroutable'
        : publisher.deliver({ ...copyOf(delivery, noted), delayMs: Math.ceil(delayMs) })
    const route = this.#isAvailable ? delayedRoute(delayMs, delivery.queue, topology.prefix) : null
    return route === null ? 'unroutable' : publisher.deliver({ ...copyOf(delivery, noted), ...route })
  }

  /** Like `send`, for a task that the worker holds until the copy is confirmed. */
  async sendHeld(task: PlainTask, delayMs: number, noted = {}): Promise<DeliveryReport> {
    task.isSentBack = true
    const report = await this.send(task.deliveries[0], delayMs, noted)
    task.isSentBack = report !== 'unroutable'
    return report
  }

  /** A task that has rejected itself returns at once, then after 1, 2, 4 … seconds. The copies count, so the queue need not. */
  async returnRejected(received: PlainTask): Promise<void> {
    const { returns, deliveries } = received
    if (returns === 0) return received.acknowledge('requeue')
    const noted = { [returnsHeader]: returns + 1 }
    let report = await this.send(deliveries[0], backoffMs(rejectionBackoff, returns - 1), noted)
    // Where nothing can wait at the broker, it comes again at once.
    if (report === 'unroutable') report = await this.#node.publisher.deliver(copyOf(deliveries[0], noted))
    received.acknowledge(report === 'confirmed' ? 'ack' : 'requeue')
  }
}
