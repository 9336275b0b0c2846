/**
 * Implements the Broker port on RabbitMQ with amqplib.
 *
 *   ConnectionPair ─┬─ Session (a physical connection) ─── Publisher: two confirm channels
 *                   └─ Session ─┬─ Subscription ×n: a channel each
 *                               └─ short-lived channels: declarations, depths
 *
 * Roles: the pair makes a new session when one ends; publisher and subscriptions outlive sessions and are attached to
 * each new one. Nothing is shared between channels, so a channel error costs that channel only. What is published while
 * there is no connection waits for the next one, `publishTimeoutMs` at most.
 */
import {
  AppError,
  isAppError,
  messageOf,
  type Broker,
  type BrokerState,
  type ConsumeOptions,
  type Consumer,
  type Declaration,
  type OutgoingMessage,
  type PrivateQueueOptions,
  type PublishOutcome,
  type QueueDepth,
  type ReadBodies,
  type RetryPolicy,
} from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import { StateCell, stoppedError } from '../state-cell.ts'
import { fixedQueue, type Topology } from '../topology.ts'
import { defaultHeartbeatS, parseBrokerUrls } from './broker-url.ts'
import { ConnectionPair } from './connection-pair.ts'
import { Declarations } from './declarations.ts'
import { declareAll } from './declare-topology.ts'
import { pause } from './pause.ts'
import { Publisher } from './publisher.ts'
import { deleteQueue, purgeQueue, readDepths } from './queue-operations.ts'
import { readAll } from './read-all.ts'
import { replicateQueue, type ReplicatedQueue } from './replicate-queue.ts'
import type { Session } from './session.ts'
import { Subscription } from './subscription.ts'

export interface AmqpBrokerOptions {
  /** The URL has the form `amqp://user:password@host:port/vhost`, or begins with `amqps:`. Semicolons separate failover URLs. */
  readonly url: string
  readonly topology: Topology
  /** RabbitMQ's management tools show this name. The connection that publishes adds ` (publishing)` to it. */
  readonly name: string
  readonly logger: Logger
  /** The first connection may take this long, and so may each later attempt. @default 10,000 */
  readonly connectTimeoutMs?: number
  /** `start` goes on trying an unreachable server for this long. @default connectTimeoutMs for each URL */
  readonly startWaitMs?: number
  /** A dead peer is noticed after two to three of these. Default 10, or 3 with failover URLs; 0 = never. A `heartbeat` in the URL wins. */
  readonly heartbeatS?: number
  /** Set this in a process that runs user code on its event loop: the connections then survive while it is busy. */
  readonly mayBlockEventLoop?: boolean
  /** Set this for a worker of plain tasks: it then keeps its deliveries through a pause of half a minute. */
  readonly toleratesPauses?: boolean
  /** With `toleratesPauses`, this heartbeat is offered to RabbitMQ, which waits for two of them. @default 30 */
  readonly patientHeartbeatS?: number
  /** A message without an outcome becomes `unknown` after this time, sent or not. Default 10,000. */
  readonly publishTimeoutMs?: number
  /** `stop` waits this long for confirms, and as long again for the broker's goodbye. @default 2,000 */
  readonly stopGraceMs?: number
  /** The jittered delay between attempts to connect doubles from `minMs` to `maxMs`. @default 100 and 5,000 */
  readonly reconnect?: { readonly minMs: number; readonly maxMs: number }
}

export interface RabbitBroker extends Broker {
  /** Converts a classic queue without arguments into a quorum queue, and keeps its messages. */
  replicateQueue(queue: string): Promise<ReplicatedQueue>
}

/** Makes the adapter; `start` connects. Throws CONFIG_INVALID for a URL that is not one. */
export const createAmqpBroker = (options: AmqpBrokerOptions): RabbitBroker => new AmqpBroker(options)

class AmqpBroker implements RabbitBroker {
  readonly isDurable = true
  readonly #stopGraceMs: number
  readonly #prefix: string
  readonly #logger: Logger
  readonly #backoff: RetryPolicy
  readonly #state: StateCell
  readonly #connections: ConnectionPair
  readonly #publisher: Publisher
  readonly #declarations: Declarations
  readonly #subscriptions = new Set<Subscription>()
  #stopped: Promise<void> | null = null

  constructor(options: AmqpBrokerOptions) {
    const { url, name, connectTimeoutMs = 10_000, publishTimeoutMs = 10_000 } = options
    // RabbitMQ gives up after two silent intervals, and the last beat before a pause may be half an interval old.
    const { patientHeartbeatS = 30 } = options
    const heartbeatS = options.heartbeatS ?? defaultHeartbeatS(url)
    const { minMs, maxMs } = options.reconnect ?? { minMs: 100, maxMs: 5_000 }
    this.#stopGraceMs = options.stopGraceMs ?? 2_000
    this.#prefix = options.topology.prefix
    this.#logger = options.logger.child({ component: 'broker' })
    this.#state = new StateCell(this.#logger)
    this.#backoff = { max: Infinity, backoffMs: minMs, backoffMaxMs: maxMs, jitter: true }
    this.#declarations = new Declarations(options.topology, this.#logger)
    this.#publisher = new Publisher({
      logger: this.#logger,
      backoff: this.#backoff,
      timeoutMs: publishTimeoutMs,
      isKnownExchange: (name) => this.#declarations.hasExchange(name),
      repair: (session) => this.#declarations.repair(session),
      onReturned: (exchange, routingKey) =>
        this.#declarations.onReturned(this.#connections.session, exchange, routingKey),
    })
    const addresses = parseBrokerUrls(url, heartbeatS, options.mayBlockEventLoop)
    if (options.mayBlockEventLoop === true && addresses.some((each) => each.hasHeartbeatThread !== true))
      this.#logger.info(
        'the heartbeat thread is off with TLS and on Windows; heartbeats pause while a handler blocks',
      )
    this.#connections = new ConnectionPair({
      addresses,
      // A heartbeat in the URL is its owner's choice.
      patientHeartbeatS:
        options.toleratesPauses === true && !/[?&]heartbeat=/.test(url) ? patientHeartbeatS : 0,
      startWaitMs: options.startWaitMs,
      name,
      connectTimeoutMs,
      backoff: this.#backoff,
      logger: this.#logger,
      state: this.#state,
      declare: (session) => this.#declarations.prepare(session),
      publish: (session) => this.#publisher.attach(session),
      consume: (session) => {
        for (const subscription of this.#subscriptions) subscription.attach(session)
      },
      onBlocked: (isBlocked) => this.#publisher.setBlocked(isBlocked),
    })
  }

  get state(): BrokerState {
    return this.#state.value
  }

  async start(): Promise<void> {
    if (this.#stopped !== null) throw stoppedError()
    try {
      await this.#connections.start()
    } catch (error) {
      await this.stop()
      throw error
    }
  }

  stop(): Promise<void> {
    this.#stopped ??= this.#stop()
    return this.#stopped
  }

  opened(): Promise<void> {
    return this.#state.opened()
  }

  publish(messages: readonly OutgoingMessage[]): Promise<readonly PublishOutcome[]> {
    return this.#publisher.publish(messages)
  }

  async consume(options: ConsumeOptions): Promise<Consumer> {
    this.#assertStarted()
    const subscription = new Subscription(options, {
      logger: this.#logger,
      backoff: this.#backoff,
      repair: (session, queue) => this.#declarations.repair(session, queue),
      resolve: (queue) => this.#declarations.privateQueues.resolve(queue),
      onStranded: (session, queue) => void this.#declarations.onStranded(session, queue),
      onGone: (gone) => this.#subscriptions.delete(gone),
    })
    this.#subscriptions.add(subscription)
    const { session } = this.#connections
    if (session !== null) subscription.attach(session)
    await subscription.activated
    return subscription
  }

  async declarePrivateQueue(options: PrivateQueueOptions): Promise<void> {
    this.#assertStarted()
    this.#declarations.privateQueues.add(options)
    const { session } = this.#connections
    // Without a connection the next one declares it.
    if (session === null) return this.opened()
    try {
      await this.#declarations.privateQueues.declare(session, options.name)
    } catch (error) {
      if (!session.isOpen) return this.opened()
      this.#declarations.privateQueues.remove(options.name)
      throw error
    }
  }

  async declare(declaration: Declaration): Promise<void> {
    this.#assertStarted()
    const { session } = this.#connections
    try {
      if (session !== null) await declareAll(session, declaration)
    } catch (error) {
      if (session?.isOpen === true) throw error
    }
    this.#declarations.add(declaration)
    // Without a connection the next one declares it.
    if (session?.isOpen !== true) await this.opened()
  }

  undeclare(names: { readonly queues?: readonly string[]; readonly exchanges?: readonly string[] }): void {
    this.#declarations.remove(names)
  }

  async purge(queue: string): Promise<number> {
    return purgeQueue(this.#openSession(), queue)
  }

  async deleteQueue(queue: string): Promise<void> {
    if (this.#declarations.isFixedQueue(queue)) throw fixedQueue(queue)
    const session = this.#openSession()
    this.#declarations.remove({ queues: [queue] })
    const name = this.#declarations.privateQueues.resolve(queue)
    this.#declarations.privateQueues.remove(queue)
    await deleteQueue(session, name)
  }

  async replicateQueue(queue: string): Promise<ReplicatedQueue> {
    return replicateQueue(this.#openSession(), queue, this.#prefix).catch((cause: unknown) => {
      if (isAppError(cause) && cause.code === 'CONFIG_INVALID') throw cause
      throw new AppError(
        'BROKER_UNAVAILABLE',
        'the conversion was interrupted; no message is lost, and running it again finishes it',
        {
          details: { queue, reason: messageOf(cause) },
          cause,
        },
      )
    })
  }

  async depths(queues: readonly string[]): Promise<readonly QueueDepth[]> {
    return readDepths(this.#openSession(), queues)
  }

  async readAll(queue: string, read: ReadBodies): Promise<void> {
    return readAll(this.#openSession(), queue, read)
  }

  onState(listener: (state: BrokerState) => void): () => void {
    return this.#state.onChange(listener)
  }

  async #stop(): Promise<void> {
    if (this.#connections.session !== null) {
      const expired = new AbortController()
      await Promise.race([this.#quiesce(), pause(this.#stopGraceMs, expired.signal)])
      expired.abort()
    }
    await this.#connections.stop(this.#stopGraceMs)
    this.#publisher.stop()
    // Those that never had a channel are turned away here.
    await Promise.all([...this.#subscriptions].map((subscription) => subscription.close()))
    this.#subscriptions.clear()
    this.#state.end()
  }

  /** Ends deliveries first, then waits for confirms, and sends the acks last, because they depend on the confirms. */
  async #quiesce(): Promise<void> {
    const subscriptions = [...this.#subscriptions]
    await Promise.all(subscriptions.map((subscription) => subscription.halt()))
    await this.#publisher.drain()
    // Handlers that waited for a confirm ack now.
    await new Promise<void>((resolve) => setImmediate(resolve))
    await Promise.all(subscriptions.map((subscription) => subscription.close()))
  }

  #openSession(): Session {
    const { session } = this.#connections
    if (session === null) throw new AppError('BROKER_UNAVAILABLE', 'the broker is not open')
    return session
  }

  #assertStarted(): void {
    if (this.state === 'closed') throw new AppError('BROKER_UNAVAILABLE', 'the broker is not started')
  }
}
