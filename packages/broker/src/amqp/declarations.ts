import {
  messageOf,
  type BindingSpec,
  type Broker,
  type Declaration,
  type ExchangeSpec,
  type QueueSpec,
} from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import { bindingKey, type Topology } from '../topology.ts'
import { declareAll } from './declare-topology.ts'
import { replyCodeOf, replyCodes } from './faults.ts'
import { PrivateQueues } from './private-queues.ts'
import type { Session } from './session.ts'

/** Returned messages cause at most one declaration of the whole topology in this time. */
const returnedIntervalMs = 1_000

/**
 * Knows what has to exist on the broker: the topology, what `Broker.declare` was given, and the private queues. They are
 * declared on each new connection, and again when one of them turns out to be missing.
 */
export class Declarations {
  readonly privateQueues: PrivateQueues
  readonly #topology: Topology
  readonly #logger: Logger
  readonly #exchanges = new Map<string, ExchangeSpec>()
  readonly #queues = new Map<string, QueueSpec>()
  readonly #bindings = new Map<string, BindingSpec>()
  readonly #running = new WeakMap<Session, Promise<void>>()
  #lastReturnedAt = -Infinity

  constructor(topology: Topology, logger: Logger) {
    this.#topology = topology
    this.#logger = logger
    this.privateQueues = new PrivateQueues(logger)
  }

  hasExchange(exchange: string): boolean {
    return this.#exchanges.has(exchange) || this.#topology.exchanges.some(({ name }) => name === exchange)
  }

  isFixedQueue(queue: string): boolean {
    return this.#topology.queues.some(({ name }) => name === queue)
  }

  add({ exchanges = [], queues = [], bindings = [] }: Declaration): void {
    for (const exchange of exchanges) this.#exchanges.set(exchange.name, exchange)
    for (const queue of queues) this.#queues.set(queue.name, queue)
    for (const binding of bindings) this.#bindings.set(bindingKey(binding), binding)
  }

  remove({ queues = [], exchanges = [] }: Parameters<Broker['undeclare']>[0]): void {
    for (const name of queues) this.#queues.delete(name)
    for (const name of exchanges) this.#exchanges.delete(name)
    for (const [key, { exchange, ...to }] of this.#bindings) {
      const isToRemoved = 'queue' in to ? queues.includes(to.queue) : exchanges.includes(to.toExchange)
      if (isToRemoved || exchanges.includes(exchange)) this.#bindings.delete(key)
    }
  }

  /**
   * Declares everything on a new connection. A refused private queue does not keep it from opening, because the broker may
   * believe for a while that our last connection still owns the queue. Its consumer declares it again until that works.
   */
  async prepare(session: Session): Promise<void> {
    await this.repair(session)
    // Side by side, because each stranded queue takes seconds to recognise.
    await Promise.all(
      this.privateQueues.names.map(async (queue) => {
        const err = await refusalIn(session, this.privateQueues.declare(session, queue))
        if (err !== null) this.#logger.warn({ queue, err }, 'private queue not declared')
      }),
    )
  }

  /** Declares all durable things, and `queue` if it is a private one. Concurrent callers share the durable part. */
  async repair(session: Session, queue = ''): Promise<void> {
    const running =
      this.#running.get(session) ?? this.#declare(session).finally(() => this.#running.delete(session))
    this.#running.set(session, running)
    await running
    await this.privateQueues.declare(session, queue)
  }

  /** Deletes a stranded queue if it is replaceable. Its consumers then find it missing and declare it on a live node. */
  async onStranded(session: Session, queue: string): Promise<void> {
    const spec = this.#queues.get(queue) ?? this.#topology.queues.find(({ name }) => name === queue)
    if (spec?.isReplaceable !== true) {
      this.#logger.warn(
        { queue },
        'the queue does not answer; if it is a classic queue on a node that is down, its messages wait for that node',
      )
      return
    }
    try {
      // A quorum queue fails this check. It is only electing a leader.
      await declareAll(session, { queues: [{ ...spec, arguments: { 'x-queue-type': 'classic' } }] })
      // RabbitMQ refuses this if another consumer has replaced the queue already.
      await session.onChannel((channel) => channel.deleteQueue(queue, { ifUnused: true }))
      this.#logger.warn({ queue }, 'the queue was on a node that is down, and is replaced')
    } catch (error) {
      this.#logger.debug({ queue, err: messageOf(error) }, 'a queue that does not answer is not replaced')
    }
  }

  /** When a message for one of our queues comes back, somebody has deleted that queue. */
  onReturned(session: Session | null, exchange: string, queue: string): void {
    if (session === null || exchange !== '' || !(this.#queues.has(queue) || this.isFixedQueue(queue))) return
    const now = performance.now()
    if (now - this.#lastReturnedAt < returnedIntervalMs) return
    this.#lastReturnedAt = now
    this.#logger.warn({ queue }, 'queue is missing; the topology is declared again')
    this.repair(session).catch((error: unknown) =>
      this.#logger.warn({ err: messageOf(error) }, 'topology not declared again'),
    )
  }

  /** Celery's queue and exchanges may exist with other arguments, and are then used as they are. Our own must match. */
  async #declareTopology(session: Session): Promise<void> {
    if (await ignoreConflict(declareAll(session, this.#topology))) return
    const { exchanges, queues, bindings, celeryQueue, eventExchange, controlExchange, controlReplyExchange } =
      this.#topology
    const shared = new Set([celeryQueue, eventExchange, controlExchange, controlReplyExchange])
    const isShared = ({ name }: { readonly name: string }): boolean => shared.has(name)
    for (const exchange of exchanges.filter(isShared))
      await ignoreConflict(declareAll(session, { exchanges: [exchange] }))
    for (const queue of queues.filter(isShared))
      await ignoreConflict(declareAll(session, { queues: [queue] }))
    await declareAll(session, {
      exchanges: exchanges.filter((exchange) => !isShared(exchange)),
      queues: queues.filter((queue) => !isShared(queue)),
      // The program that declared them has chosen their bindings too.
      bindings: bindings.filter(({ exchange }) => !shared.has(exchange)),
    })
  }

  /**
   * What was added at run time was accepted once, so a refusal means that somebody has changed the broker since. That must
   * stop neither the connection nor the other parts, which are then declared one by one.
   */
  async #declare(session: Session): Promise<void> {
    await this.#declareTopology(session)
    const exchanges = [...this.#exchanges.values()]
    const queues = [...this.#queues.values()]
    const bindings = [...this.#bindings.values()]
    const parts = [
      ...exchanges.map((exchange) => ({ exchanges: [exchange] })),
      ...queues.map((queue) => ({ queues: [queue] })),
      ...bindings.map((binding) => ({ bindings: [binding] })),
    ]
    if (parts.length === 0) return
    if ((await refusalIn(session, declareAll(session, { exchanges, queues, bindings }))) === null) return
    for (const declaration of parts) {
      const err = await refusalIn(session, declareAll(session, declaration))
      if (err !== null) this.#logger.warn({ declaration, err }, 'declaration refused by the broker')
    }
  }
}

/** Resolves with false if a queue or exchange exists with other arguments. */
async function ignoreConflict(declaring: Promise<void>): Promise<boolean> {
  try {
    await declaring
    return true
  } catch (error) {
    if (replyCodeOf(error) === replyCodes.preconditionFailed) return false
    throw error
  }
}

/** Gives the reason for which a declaration was refused, or null. The loss of the connection is thrown. */
async function refusalIn(session: Session, declaring: Promise<void>): Promise<string | null> {
  try {
    await declaring
    return null
  } catch (error) {
    if (!session.isOpen) throw error
    return messageOf(error)
  }
}
