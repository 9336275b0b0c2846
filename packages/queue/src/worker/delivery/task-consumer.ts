import { parkMalformed, type Topology } from '@celeriac/broker'
import {
  isAppError,
  type AppError,
  type Broker,
  type Clock,
  type ConsumeOptions,
  type Delivery,
} from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import { PacedConsumer, type Room } from './paced-consumer.ts'

export interface ConsumerOptions {
  /** The name of the node. */
  readonly worker: string
  readonly broker: Broker
  readonly topology: Topology
  readonly clock: Clock
  readonly logger: Logger
}

/**
 * The life of a delivery, for operators, plain tasks and predictions alike:
 *   consumed ─▶ read ─┬─ malformed: its sender is told, and it is parked in the dead-letter queue
 *                     └─ taken ─▶ executed or refused ─▶ the answer is confirmed ─▶ acknowledged
 * The acknowledgement comes last, so whatever breaks before leads to a repetition and never to a loss. A worker that stops
 * first takes no more deliveries, and then drains what it has taken. `SlotConsumer` adds the wait for a slot.
 */
export abstract class TaskConsumer<Call, Options extends ConsumerOptions> {
  protected readonly options: Options
  protected isStopping = false
  protected isPaused = false
  protected readonly subscriptions = new Map<string, PacedConsumer>()
  #pending = 0
  readonly #onDrained: (() => void)[] = []

  constructor(options: Options) {
    this.options = options
  }

  abstract start(): Promise<void>
  /** How many deliveries the broker may send from each queue. */
  protected abstract room(queue: string): Room
  /** Throws an AppError when the message is malformed. */
  protected abstract read(delivery: Delivery): Call
  protected abstract take(delivery: Delivery, call: Call): void
  /** Counts a malformed message or tells its sender. The message is parked afterwards. */
  protected abstract onMalformed(delivery: Delivery, error: AppError): void | Promise<void>
  /** The subscription was lost, so the broker delivers again what it has not seen acknowledged. */
  protected onLost?(queue: string): void
  /** Declares a queue that has been deleted. The broker's adapter restores only those that this process created. */
  protected onMissing?(queue: string): Promise<void>
  /** The broker has named the time within which it expects an acknowledgement. */
  protected onTimeout?(queue: string, timeoutMs: number): void
  /** Gives the queue's `whenFiled`, if its order must be kept across workers. */
  protected orderIntake?(queue: string): ConsumeOptions['whenFiled']
  /** It is set for a worker that must not fetch ahead. */
  protected readonly countFree: ConsumeOptions['countFree']
  /** The broker is about to park a message that was delivered too often. Must not reject. */
  protected onPoison?(delivery: Delivery, error: AppError): Promise<void>

  /** Whether every queue has its consumer at the broker. */
  get isConsuming(): boolean {
    return [...this.subscriptions.values()].every(({ isActive }) => isActive)
  }

  /** Whether the queue is one of its own, at which it has no consumer for the time being. */
  isAwayFrom(queue: string): boolean {
    return this.subscriptions.get(queue)?.isSubscribed === false
  }

  /** What the queue has delivered so far is still executed. */
  async cancel(queue: string): Promise<void> {
    const subscription = this.subscriptions.get(queue)
    this.subscriptions.delete(queue)
    await subscription?.settled()
  }

  async stopTaking(): Promise<void> {
    this.isStopping = true
    await this.adjusted()
  }

  /** Resolves when nothing runs and nothing is left to tell. */
  async drained(): Promise<void> {
    while (this.#pending > 0) await new Promise<void>((resolve) => this.#onDrained.push(resolve))
  }

  protected get isTaking(): boolean {
    return !this.isStopping && !this.isPaused
  }

  protected loggerOf(queue: string): Logger {
    return this.options.logger.child({ queue })
  }

  /** Does nothing for a queue that is consumed already. Rejects with BROKER_UNAVAILABLE. */
  protected async consume(queue: string): Promise<void> {
    if (this.subscriptions.has(queue)) return
    const subscription: PacedConsumer = new PacedConsumer({
      broker: this.options.broker,
      logger: this.loggerOf(queue),
      queue,
      room: () => (this.isTaking && this.subscriptions.get(queue) === subscription ? this.room(queue) : null),
      whenFiled: this.orderIntake?.(queue),
      countFree: this.countFree,
      onDelivery: (delivery) => this.onDelivery(delivery),
      onPoison: async (delivery, error) => this.onPoison?.(delivery, error),
      onLost: () => this.onLost?.(queue),
      onMissing: async () => this.onMissing?.(queue),
      onTimeout: (timeoutMs) => this.onTimeout?.(queue, timeoutMs),
    })
    this.subscriptions.set(queue, subscription)
    await subscription.follow().catch((error: unknown) => {
      this.subscriptions.delete(queue)
      throw error
    })
  }

  /** Lets the subscriptions follow `room`. Resolves when none asks for more than there is room for, and never rejects. */
  protected async adjusted(): Promise<void> {
    await Promise.all([...this.subscriptions.values()].map((subscription) => subscription.settled()))
  }

  protected onDelivery(delivery: Delivery): void {
    let call: Call
    try {
      call = this.read(delivery)
    } catch (error) {
      if (isAppError(error)) return this.track(this.#park(delivery, error))
      this.options.logger.error({ err: error }, 'a delivery could not be read')
      return delivery.reject()
    }
    this.take(delivery, call)
  }

  /** The worker does not end before this work has. */
  protected track(work: Promise<unknown>): void {
    this.#pending += 1
    work.then(this.#onDone, this.#onFailed)
  }

  readonly #onDone = (): void => {
    if (--this.#pending === 0) while (this.#onDrained.length > 0) this.#onDrained.pop()?.()
  }

  readonly #onFailed = (err: unknown): void => {
    this.options.logger.error({ err }, 'the work on a delivery failed')
    this.#onDone()
  }

  async #park(delivery: Delivery, error: AppError): Promise<void> {
    const { broker, topology, logger } = this.options
    const fields = { err: error, task_id: delivery.correlationId }
    this.loggerOf(delivery.queue).warn(fields, 'a malformed message is parked')
    await this.onMalformed(delivery, error)
    await parkMalformed(broker, topology, delivery, error, logger)
  }
}
