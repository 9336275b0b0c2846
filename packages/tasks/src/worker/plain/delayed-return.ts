import {
  delayedDeliveryBinding,
  delayedDeliveryTopology,
  delayedRoute,
  isDelayLevel,
  undelayedRoutingKey,
} from '@celeriac/broker'
import { returnsHeader } from '@celeriac/celery'
import { isAppError, messageOf, type Declaration, type Delivery, type OutgoingMessage } from '@celeriac/core'
import { backoffMs } from '@celeriac/runtime'
import { copyOf, rejectionBackoff } from '../delivery/redelivery.ts'
import type { DeliveryReport } from '../delivery/result-publisher.ts'
import type { WorkerNode } from '../node/worker-node.ts'
import type { PlainTask } from './plain-task.ts'
import type { TaskApp } from './task-app.ts'

/**
 * Native delayed delivery as a worker uses it. Tasks that are not due are sent back to the broker, to wait there: they take
 * neither memory nor a prefetch slot of this worker. Where the delay queues cannot be declared (Celery declared them with
 * other arguments), tasks are held instead, and what is called with a delay goes to its queue at once, with its eta.
 */
export class DelayedReturn {
  readonly #node: WorkerNode
  readonly #bound = new Set<string>()
  #isAvailable = false

  constructor(node: WorkerNode) {
    this.#node = node
  }

  async declare({ delayQueueType: queueType = 'quorum' }: TaskApp): Promise<void> {
    const { broker, topology, logger } = this.#node
    try {
      await broker.declare(delayedDeliveryTopology({ prefix: topology.prefix, queueType }))
      this.#isAvailable = true
    } catch (error) {
      logger.warn(
        { reason: messageOf(error) },
        'the queues of delayed delivery cannot be declared; tasks that are not due are held in memory',
      )
    }
  }

  /** Makes sure that the queue exists, and that delayed messages find it. */
  async prepareQueue(queue: string, declaration?: Declaration): Promise<void> {
    const { broker, topology } = this.#node
    const [existing] = await broker.depths([queue])
    // A queue that is there may have arguments that we do not know, so it is taken as it is.
    if (existing === undefined)
      await broker.declare(declaration ?? { queues: [{ name: queue, type: 'classic' }] })
    if (!this.#isAvailable || this.#bound.has(queue)) return
    await broker.declare({ bindings: [delayedDeliveryBinding(queue, { prefix: topology.prefix })] })
    this.#bound.add(queue)
  }

  /**
   * Gives the message as it can be published. What waits at the broker must find its queue afterwards, also where no worker
   * has bound it yet. Rejects with BROKER_UNAVAILABLE.
   */
  async prepared(message: OutgoingMessage): Promise<OutgoingMessage> {
    if (!isDelayLevel(message.exchange, this.#node.topology.prefix)) return message
    const queue = undelayedRoutingKey(message.routingKey)
    try {
      if (this.#isAvailable && !this.#bound.has(queue)) await this.prepareQueue(queue)
    } catch (error) {
      // A declaration that the broker refuses is refused again, but a connection that broke comes back.
      if (!isAppError(error) || error.details['reply_code'] === undefined) throw error
      this.#node.logger.warn({ queue, reason: error.message }, 'a queue cannot be bound to delayed delivery')
    }
    return this.#bound.has(queue) ? message : { ...message, exchange: '', routingKey: queue }
  }

  /** Publishes a copy with the `noted` headers that arrives after the delay. It is `unroutable` where it cannot wait. */
  async send(delivery: Delivery, delayMs: number, noted = {}): Promise<DeliveryReport> {
    const { publisher, topology } = this.#node
    const route = this.#isAvailable ? delayedRoute(delayMs, delivery.queue, topology.prefix) : null
    return route === null ? 'unroutable' : publisher.deliver({ ...copyOf(delivery, noted), ...route })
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
