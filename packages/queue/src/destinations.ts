import { createHash } from 'node:crypto'
import {
  delayedDeliveryBinding,
  delayedDeliveryExchange,
  delayedDeliveryTopology,
  isDelayLevel,
  topicMatches,
  undelayedRoutingKey,
} from '@celeriac/broker'
import {
  isAppError,
  maxTtlMs,
  messageOf,
  type Broker,
  type Clock,
  type Declaration,
  type Instant,
  type OutgoingMessage,
  type QueueSpec,
} from '@celeriac/core'
import { RecentMap, type Logger } from '@celeriac/runtime'
import { declareMissing, isDeclarationConflict } from './declare-missing.ts'

type Target = Pick<OutgoingMessage, 'exchange' | 'routingKey'>

/**
 * A delayed message leaves the delay queues with digits in front of its routing key, which no binding of the user's
 * exchange matches. It therefore goes to a relay queue, which dead-letters it at once to the exchange with the real key.
 */
export interface Relay extends Target {
  readonly queue: string
  /** The queue deletes itself after this time without use. It is longer than the delay. */
  readonly expiresMs: number
  /** A quorum queue keeps a call for which the exchange has no queue, and offers it again every few minutes. */
  readonly type?: 'quorum'
}

export interface CallMessage extends OutgoingMessage {
  readonly relay?: Relay
}

const dayMs = 86_400_000
/** A relay in use is declared again this often, which restarts its expiry. */
const relayRenewalMs = 3_600_000

const weekMs = 7 * dayMs

/** Gives the start of the names of all relays to this target. */
export function relayNameStart({ exchange, routingKey }: Target, prefix: string): string {
  const hash = createHash('sha256')
    .update(JSON.stringify([exchange, routingKey]))
    .digest('hex')
  return `${prefix}celeriac.relay.${hash.slice(0, 24)}.`
}

/** Lists the targets to which calls for this queue are addressed: its name, and its declared bindings. */
export const listTargets = (
  queue: string,
  declarations: ReadonlyMap<string, Declaration>,
): readonly Target[] => [{ exchange: '', routingKey: queue }, ...(declarations.get(queue)?.bindings ?? [])]

/** Calls with the same target and a similar delay share a relay. */
export function chooseRelay({ exchange, routingKey }: Target, delayMs: number, prefix: string): Relay {
  const days = 2 ** Math.ceil(Math.log2(Math.max(1, delayMs / dayMs)))
  const queue = `${relayNameStart({ exchange, routingKey }, prefix)}${days}d`
  return { exchange, routingKey, queue, expiresMs: Math.min(maxTtlMs, (days + 1) * dayMs) }
}

export interface DestinationsOptions {
  readonly broker: Broker
  readonly clock: Clock
  readonly prefix: string
  readonly delayQueueType: QueueSpec['type']
  /** The application's queues, by name. */
  readonly declarations: ReadonlyMap<string, Declaration>
  readonly logger?: Logger
}

/** Creates the queues, exchanges and bindings that calls need, in the same way for callers and workers. */
export class Destinations {
  readonly #options: DestinationsOptions
  readonly #creating = new Map<string, Promise<void>>()
  readonly #prepared = new Map<string, Promise<void>>()
  readonly #relays = new RecentMap<string, { readonly at: Instant; readonly done: Promise<void> }>(10_000)
  #delayQueues?: Promise<boolean>

  constructor(options: DestinationsOptions) {
    this.#options = options
  }

  /** Declares the delay queues once. Resolves with false if the broker refuses them, or delays messages without them. */
  declareDelayQueues(): Promise<boolean> {
    if (this.#options.broker.canDelay === true) return Promise.resolve(false)
    return (this.#delayQueues ??= this.#declareDelayQueues())
  }

  /** Makes sure that the queue exists and that delayed messages reach it. */
  async prepareQueue(queue: string): Promise<void> {
    const { broker, prefix } = this.#options
    await this.#createQueue(queue)
    if (await this.declareDelayQueues())
      await broker.declare({ bindings: [delayedDeliveryBinding(queue, { prefix })] })
  }

  /** Creates the queues that an unroutable message was meant for, as Celery does. Returns false if none is known. */
  async createQueuesFor({ exchange, routingKey }: Target): Promise<boolean> {
    const mayMatch = ({ exchanges = [], bindings = [] }: Declaration): boolean =>
      exchanges.some(
        ({ name, type }) =>
          name === exchange && (type !== 'direct' || bindings.some((each) => each.routingKey === routingKey)),
      )
    const queues =
      exchange === ''
        ? [routingKey]
        : [...this.#options.declarations].filter(([, each]) => mayMatch(each)).map(([name]) => name)
    for (const queue of queues) await this.#createQueue(queue)
    return queues.length > 0
  }

  /** Tells whether the message must pass `prepareMessage`. */
  isDelayed({ exchange, headers }: CallMessage): boolean {
    const { broker, prefix } = this.#options
    return broker.canDelay === true ? typeof headers?.['eta'] === 'string' : isDelayLevel(exchange, prefix)
  }

  /**
   * Prepares the route of a delayed message and returns the message to publish. If the broker refuses that route, the
   * message goes straight to its target, and the worker waits for its eta. Rejects with BROKER_UNAVAILABLE.
   */
  async prepareMessage(message: CallMessage): Promise<OutgoingMessage> {
    if (!this.isDelayed(message)) return message
    const { broker, clock, prefix } = this.#options
    const { relay } = message
    const queue = undelayedRoutingKey(message.routingKey)
    const target = { exchange: relay?.exchange ?? '', routingKey: relay?.routingKey ?? queue }
    if (broker.canDelay === true) {
      // Messages are routed for the delay queues, because a worker may use another broker than its application.
      const direct = isDelayLevel(message.exchange, prefix) ? { ...message, ...target } : message
      const delayMs = Math.ceil(Date.parse(message.headers?.['eta'] as string) - clock.now())
      return delayMs > 0 ? { ...direct, delayMs } : direct
    }
    if (!(await this.declareDelayQueues())) return { ...message, ...target }
    try {
      if (relay === undefined) {
        await once(this.#prepared, queue, () => this.prepareQueue(queue))
        return message
      }
      const used = this.#isBound(relay) ? relay : toKeepingRelay(relay, clock.now())
      await this.#prepareRelay(used)
      return { ...message, routingKey: message.routingKey.slice(0, -queue.length) + used.queue }
    } catch (error) {
      // A refusal would be repeated, but a broken connection comes back.
      if (!isAppError(error) || error.details['reply_code'] === undefined) throw error
      this.#options.logger?.warn(
        { queue, reason: error.message },
        'a queue cannot be bound to delayed delivery',
      )
      return { ...message, ...target }
    }
  }

  async #declareDelayQueues(): Promise<boolean> {
    const { broker, prefix, delayQueueType, logger } = this.#options
    const declare = (queueType: QueueSpec['type']): Promise<void> =>
      broker.declare(delayedDeliveryTopology({ prefix, queueType }))
    try {
      await declare(delayQueueType).catch((error: unknown) => {
        if (!isDeclarationConflict(error)) throw error
        return declare(delayQueueType === 'quorum' ? 'classic' : 'quorum')
      })
      return true
    } catch (error) {
      logger?.warn(
        { reason: messageOf(error) },
        'the queues of delayed delivery cannot be declared; tasks that are not due are held in memory',
      )
      return false
    }
  }

  /** Concurrent callers share one declaration. A later caller checks again, because the queue may have been deleted. */
  #createQueue(name: string): Promise<void> {
    const { broker, declarations } = this.#options
    return once(this.#creating, name, async () => {
      await declareMissing(broker, declarations.get(name) ?? { queues: [{ name, type: 'classic' }] })
      this.#creating.delete(name)
    })
  }

  /** Tells whether one of the application's own queues gets the calls to this target. */
  #isBound({ exchange, routingKey }: Target): boolean {
    return [...this.#options.declarations.values()].some(({ exchanges: [own] = [], bindings = [] }) => {
      const matches = ({ routingKey: key }: Target): boolean =>
        own?.type === 'topic' ? topicMatches(key, routingKey) : own?.type === 'fanout' || key === routingKey
      return own?.name === exchange && bindings.some(matches)
    })
  }

  #prepareRelay(relay: Relay): Promise<void> {
    const now = this.#options.clock.now()
    const known = this.#relays.get(relay.queue)
    if (known !== undefined && now - known.at < relayRenewalMs) return known.done
    const done = this.#declareRelay(relay)
    this.#relays.set(relay.queue, { at: now, done })
    done.catch(() => this.#relays.delete(relay.queue))
    return done
  }

  async #declareRelay({ queue, exchange, routingKey, expiresMs, type }: Relay): Promise<void> {
    const { broker, prefix } = this.#options
    await this.createQueuesFor({ exchange, routingKey })
    // This binding matches no message. The broker refuses it if the exchange is missing, where the relay would drop calls.
    await broker.declare({
      bindings: [
        { exchange: delayedDeliveryExchange(prefix), routingKey: 'celeriac.relay', toExchange: exchange },
      ],
    })
    await broker.declare({
      queues: [
        {
          name: queue,
          type: type ?? 'classic',
          messageTtlMs: 0,
          expiresMs,
          deadLetter: { exchange, routingKey },
        },
      ],
      bindings: [delayedDeliveryBinding(queue, { prefix })],
    })
    // A reconnect must not revive every relay that this process has ever used.
    broker.undeclare({ queues: [queue] })
  }
}

/** Declaring a quorum queue again does not restart its expiry, so each week has its own, which outlasts its calls by a week. */
const toKeepingRelay = (relay: Relay, now: Instant): Relay => ({
  ...relay,
  type: 'quorum',
  queue: `${relay.queue}.${Math.floor(now / weekMs)}`,
  expiresMs: Math.min(maxTtlMs, relay.expiresMs + 2 * weekMs),
})

/** Runs the work once per key. After a failure the next caller tries again. */
function once(done: Map<string, Promise<void>>, key: string, work: () => Promise<void>): Promise<void> {
  const known = done.get(key)
  if (known !== undefined) return known
  const started = work().catch((error: unknown) => {
    done.delete(key)
    throw error
  })
  done.set(key, started)
  return started
}
