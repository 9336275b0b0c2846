import { identityOf, prefersTaskBroker } from '@celeriac/broker'
import { executedOperator, messageOf, type Broker, type Delivery, type PlanOperator } from '@celeriac/core'
import type { EngineDeps } from '../engine-deps.ts'
import type { DispatchDeps } from './ready-attempt.ts'

const prefetch = 128
const retryMs = 1_000

export const usesTaskBroker = (
  operator: PlanOperator | undefined,
  deps: Pick<EngineDeps, 'broker' | 'taskBroker'>,
): boolean =>
  deps.taskBroker !== undefined && prefersTaskBroker(operator && executedOperator(operator).task, deps.broker)

/** It differs from the event queue's name, in case the URLs of both brokers lead to the same virtual host. */
export const answerQueue = ({ answerExchange }: EngineDeps['topology'], partition: number): string =>
  `${answerExchange}.${partition}`

/**
 * Brings the answers of task operators from the task broker to the engine. Each partition gets a queue there when one of
 * its runs first needs it, so the answers wait while no scheduler runs.
 */
export class TaskBrokerLink {
  readonly #deps: DispatchDeps
  readonly #subscriptions = new Map<number, Promise<boolean>>()
  readonly #cancels: (() => unknown)[] = []
  #isStopped = false

  constructor(deps: DispatchDeps) {
    this.#deps = deps
  }

  get isUsed(): boolean {
    return this.#subscriptions.size > 0
  }

  /** Resolves to whether answers are heard. If they are not, it keeps trying in the background. */
  listen(partition: number): Promise<boolean> {
    const subscription = this.#subscriptions.get(partition) ?? this.#subscribe(partition)
    this.#subscriptions.set(partition, subscription)
    return subscription
  }

  stop(): void {
    this.#isStopped = true
    for (const cancel of this.#cancels.splice(0)) cancel()
  }

  async #subscribe(partition: number): Promise<boolean> {
    const { taskBroker, topology, clock, logger } = this.#deps
    if (this.#isStopped) return false
    try {
      if (taskBroker?.state === 'open') return await this.#consume(taskBroker, partition)
    } catch (error) {
      const queue = answerQueue(topology, partition)
      logger.warn(
        { err: messageOf(error), queue },
        'task operators wait: their answers cannot be read from the task broker',
      )
    }
    clock.after(retryMs, () => this.#subscriptions.set(partition, this.#subscribe(partition)))
    return false
  }

  async #consume(taskBroker: Broker, partition: number): Promise<true> {
    const { answerExchange: exchange } = this.#deps.topology
    const queue = answerQueue(this.#deps.topology, partition)
    await taskBroker.declare({
      exchanges: [{ name: exchange, type: 'direct', isDurable: true }],
      queues: [{ name: queue, type: 'classic' }],
      bindings: [{ exchange, routingKey: queue, queue }],
    })
    const onDelivery = (delivery: Delivery): void => void this.#passOn(partition, delivery)
    const consumer = await taskBroker.consume({ queue, prefetch, onDelivery })
    // The broker may be unreachable, which must not hold up the engine's stop.
    this.#cancels.push(() => consumer.cancel().catch(() => undefined))
    if (this.#isStopped) this.stop()
    return true
  }

  async #passOn(partition: number, delivery: Delivery): Promise<void> {
    const { broker, topology, inbox, ownership, clock } = this.#deps
    // A queue in memory would lose the answer in a crash. This is the only engine, and it acknowledges after its commit.
    if (!broker.isDurable)
      return inbox.add({ kind: 'delivery', partition, delivery, term: ownership.termOf(partition) })
    const { body, headers = {} } = delivery
    const route = { exchange: '', routingKey: topology.eventQueue(partition) }
    const answer = { ...identityOf(delivery), ...route, body, headers, persistent: true, maxBytes: Infinity }
    const [outcome] = await broker.publish([answer]).catch(() => [])
    if (outcome === 'confirmed') delivery.ack()
    else clock.after(retryMs, () => this.#isStopped || void this.#passOn(partition, delivery))
  }
}
