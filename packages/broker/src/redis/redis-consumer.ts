import { AppError, type Broker, type ConsumeOptions, type Delivery, type JsonValue } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import { declareMissingQueues } from '../declare-missing-queues.ts'
import { guardedConsumer } from '../guarded-consumer.ts'
import { deadLettered, storeMessage, type DeathReason } from '../memory/stored-message.ts'
import { parkMalformed } from '../park-malformed.ts'
import type { Topology } from '../topology.ts'
import { readEnvelope } from './kombu-envelope.ts'
import type { StoredSpec } from './redis-declarations.ts'

/** An `unseen` message returns to its queue without being counted. */
export type Settlement = 'ack' | 'requeue' | 'unseen'

/** A message from a channel. Only this process holds it. */
export interface Broadcast {
  readonly queue: string
  readonly envelope: Buffer
  readonly receivedAt: number
  returns: number
}

/** Identifies a delivery: the tag under which Redis holds it, or the broadcast itself. */
export type Receipt = string | Broadcast

export interface ConsumerContext {
  readonly broker: Broker
  readonly topology: Topology
  readonly logger: Logger
  readonly settle: (receipt: Receipt, how: Settlement, queue: string) => void
}

/** Applies to tasks in queues without a limit. It equals that of RabbitMQ 4, which the worker's quarantine expects. */
const defaultDeliveryLimit = 20

class RedisDelivery implements Delivery {
  readonly queue: string
  exchange = ''
  routingKey: string
  body: Uint8Array
  redelivered = false
  deliveryCount = 0
  declare headers?: Readonly<Record<string, JsonValue>>
  #consumer: RedisConsumer | null
  readonly #receipt: Receipt

  constructor(consumer: RedisConsumer, receipt: Receipt, envelope: Buffer) {
    this.queue = this.routingKey = consumer.queue
    this.body = envelope
    this.#consumer = consumer
    this.#receipt = receipt
  }

  ack(): void {
    this.#take()?.settle(this.#receipt, 'ack')
  }

  requeue(): void {
    this.#take()?.settle(this.#receipt, 'requeue')
  }

  giveBack(): void {
    this.#take()?.settle(this.#receipt, 'unseen')
  }

  reject(reason: DeathReason = 'rejected'): void {
    void this.#take()?.discard(this, this.#receipt, reason)
  }

  #take(): RedisConsumer | null {
    const consumer = this.#consumer
    this.#consumer = null
    return consumer
  }
}

/** One consumer of a queue. Redis knows nothing of expiry, delivery limits and dead letters, so they are applied here. */
export class RedisConsumer {
  readonly queue: string
  spec: StoredSpec = {}
  isActive = false
  /** Room that batches under way may fill. */
  reserved = 0
  mayHaveMessages = true
  /** The last batch left messages behind. */
  hasBacklog = false
  /** The priority steps whose lists are worth a blocking read: those that have had a message. */
  readonly steps = new Set<number>()
  readonly #options: ConsumeOptions
  readonly #context: ConsumerContext
  readonly prefetch: number
  #unsettled = 0

  constructor(options: ConsumeOptions, context: ConsumerContext) {
    this.queue = options.queue
    this.#options = guardedConsumer(options, context.logger)
    this.#context = context
    this.prefetch = options.prefetch === 0 || options.noAck === true ? Infinity : options.prefetch
  }

  get room(): number {
    return this.isActive ? Math.max(0, this.prefetch - this.#unsettled - this.reserved) : 0
  }

  get whenFiled(): ConsumeOptions['whenFiled'] {
    return this.#options.whenFiled
  }

  get countFree(): ConsumeOptions['countFree'] {
    return this.#options.countFree
  }

  /** Broadcasts ignore reservations, which every poll of an empty list makes. */
  get takesBroadcast(): boolean {
    return this.isActive && this.#unsettled < this.prefetch
  }

  /** False for the short-lived queues of replies and remote control. */
  get isWorkQueue(): boolean {
    return this.spec.owner === undefined && this.spec.expiresMs === undefined
  }

  setActive(isActive: boolean): void {
    if (this.isActive === isActive) return
    this.isActive = isActive
    this.#options.onState?.(isActive ? 'active' : 'lost')
  }

  /** `now` is Redis's time. */
  receive(receipt: Receipt, envelope: Buffer, now: number): void {
    const delivery = new RedisDelivery(this, receipt, envelope)
    const expiresAt = readEnvelope(delivery, envelope)
    this.#unsettled += 1
    if (typeof receipt !== 'string' && receipt.returns > 0)
      Object.assign(delivery, { redelivered: true, deliveryCount: receipt.returns })
    if (expiresAt === null)
      void this.#park(
        delivery,
        new AppError('BROKER_MESSAGE_MALFORMED', "the entry is not in kombu's format"),
      )
    else if (expiresAt < now) delivery.reject('expired')
    else if (delivery.deliveryCount > 0 && this.#isPoison(delivery)) void this.#refusePoison(delivery)
    else {
      if (this.#options.noAck === true) delivery.ack()
      this.#options.onDelivery(delivery)
    }
  }

  settle(receipt: Receipt, how: Settlement): void {
    this.#unsettled -= 1
    if (how !== 'ack') this.mayHaveMessages = true
    this.#context.settle(receipt, how, this.queue)
  }

  /** Drops the message, once its queue's dead-letter exchange has a copy. */
  async discard(delivery: RedisDelivery, receipt: Receipt, reason: DeathReason): Promise<void> {
    const { deadLetter } = this.spec
    if (deadLetter === undefined) return this.settle(receipt, 'ack')
    const now = Date.now()
    const copy = deadLettered(storeMessage(delivery, now, undefined), deadLetter, this.queue, reason, now)
    const [outcome] = await this.#context.broker.publish([{ ...copy, maxBytes: copy.body.byteLength }])
    if (outcome === 'confirmed' || outcome === 'unroutable') this.settle(receipt, 'ack')
    // A full dead-letter queue would otherwise cause a busy loop.
    else setTimeout(() => this.settle(receipt, 'requeue'), 1_000).unref()
  }

  #isPoison({ deliveryCount, headers }: RedisDelivery): boolean {
    const isTask = headers?.['task'] !== undefined && this.queue !== this.#context.topology.deadLetter
    return deliveryCount > (this.spec.deliveryLimit ?? (isTask ? defaultDeliveryLimit : Infinity))
  }

  async #refusePoison(delivery: RedisDelivery): Promise<void> {
    const details = { deliveries: delivery.deliveryCount }
    const error = new AppError('TASK_WORKER_LOST', 'the message was delivered too often', { details })
    if (this.#options.onPoison !== undefined) await this.#options.onPoison(delivery, error)
    if (this.spec.deadLetter !== undefined) delivery.reject('delivery_limit')
    else await this.#park(delivery, error)
  }

  async #park(delivery: RedisDelivery, error: AppError): Promise<void> {
    const { broker, topology, logger } = this.#context
    logger.warn({ queue: this.queue, reason: error.message }, 'a message is parked')
    await declareMissingQueues([topology.deadLetter], this.#context)
    await parkMalformed(broker, topology, delivery, error, logger)
  }
}
