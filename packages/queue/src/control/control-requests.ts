import { buildTopology, type Topology } from '@celeriac/broker'
import type { TaskObject, TaskValue } from '@celeriac/celery'
import { AppError, messageOf, type Broker, type Clock, type PublishOutcome } from '@celeriac/core'
import { newId, within, type Logger } from '@celeriac/runtime'
import { declareMissing } from '../declare-missing.ts'
import { assertKnownOptions } from '../known-options.ts'
import { LamportClock } from './lamport-clock.ts'
import {
  decodeControlReply,
  encodeControlRequest,
  type ControlReply,
  type ControlRequest,
  type ControlTarget,
} from './control-message.ts'
import { listenPrivately, type StopListening } from './private-queue.ts'

export interface ControlRequestsOptions {
  /** Gives a broker that is started. */
  readonly broker: () => Promise<Broker>
  readonly prefix: string
  /** Requests are written in this format. Answers are read in all formats but pickle. */
  readonly serializer: string
  /** A request stays valid for so many seconds beyond its timeout. @default 0 */
  readonly expiryMarginS?: number
  /** Replaces the broadcast. @internal */
  readonly deliver?: (request: ControlRequest) => Promise<readonly PublishOutcome[]>
  readonly clock: Clock
  readonly logger: Logger
}

export interface RequestOptions extends ControlTarget {
  /** Answers must come within so many seconds, because the number of nodes is not known. @default 1 */
  readonly timeout?: number
  /** The wait ends after so many answers. @default one from each node of `destination` */
  readonly limit?: number
  readonly signal?: AbortSignal
  /** It is called with each answer as it comes. */
  readonly onReply?: (node: string, answer: TaskValue) => void
}

/** Answers by node name, in the order in which they came. */
export type Replies<Answer = TaskValue> = ReadonlyMap<string, Answer>

/** The private queue that answers come to. */
interface ReplyInbox {
  readonly routingKey: string
  readonly stop: StopListening
}

/** Celery's remote control, from the asking side: a command to all nodes, and what they answer. @internal */
export class ControlRequests {
  readonly #options: ControlRequestsOptions
  readonly #topology: Topology
  /** Who waits is found by the ticket of the request. Replies that come later are dropped. */
  readonly #waiting = new Map<string, (reply: ControlReply) => void>()
  readonly #logicalClock = new LamportClock()
  #declared: Promise<Broker> | null = null
  #inbox: Promise<ReplyInbox> | null = null

  constructor(options: ControlRequestsOptions) {
    this.#options = options
    this.#topology = buildTopology({ prefix: options.prefix })
  }

  /** Resolves when the broker has the command; nobody is asked to answer. @throws AppError BROKER_UNAVAILABLE */
  async broadcast(method: string, given: TaskObject, target: ControlTarget = {}): Promise<void> {
    assertTarget(target)
    await this.#send(await this.#broker(), { method, arguments: given, target })
  }

  /** Collects answers until the time is over or all have come. @throws AppError BROKER_UNAVAILABLE; the signal's reason */
  async request(method: string, given: TaskObject, options: RequestOptions = {}): Promise<Replies> {
    assertTarget(options)
    const { timeout = 1, destination, limit = destination?.length, signal, onReply } = options
    signal?.throwIfAborted()
    const broker = await this.#broker()
    const inbox = await (this.#inbox ??= this.#openInbox(broker))
    const ticket = newId()
    const answers = new Map<string, TaskValue>()
    const { clock, expiryMarginS = 0 } = this.#options
    let end = (): void => undefined
    const ended = new Promise<void>((resolve) => (end = resolve))
    this.#waiting.set(ticket, (reply) => {
      if (reply.clock !== null) this.#logicalClock.adjust(reply.clock)
      for (const [node, answer] of reply.answers) {
        answers.set(node, answer)
        onReply?.(node, answer)
      }
      if (limit !== undefined && answers.size >= limit) end()
    })
    signal?.addEventListener('abort', end)
    try {
      await this.#send(broker, {
        method,
        arguments: given,
        target: options,
        replyTo: { exchange: this.#topology.controlReplyExchange, routingKey: inbox.routingKey, ticket },
        expires: clock.now() / 1_000 + timeout + expiryMarginS,
      })
      await within(timeout * 1_000, ended, clock)
      signal?.throwIfAborted()
      return answers
    } finally {
      this.#waiting.delete(ticket)
      signal?.removeEventListener('abort', end)
    }
  }

  /** Whatever is waited for gets the answers that have come. */
  async stop(): Promise<void> {
    const inbox = this.#inbox
    this.#inbox = this.#declared = null
    this.#waiting.clear()
    await inbox?.then(
      (started) => started.stop(),
      () => undefined,
    )
  }

  /** The exchanges may not exist yet: no worker has ever run. */
  #broker(): Promise<Broker> {
    this.#declared ??= this.#declare().catch((error: unknown) => {
      this.#declared = null
      throw error
    })
    return this.#declared
  }

  async #declare(): Promise<Broker> {
    const broker = await this.#options.broker()
    const { controlExchange, controlReplyExchange } = this.#topology
    await declareMissing(broker, {
      exchanges: [
        { name: controlExchange, type: 'fanout', isDurable: false },
        { name: controlReplyExchange, type: 'direct', isDurable: false },
      ],
    })
    return broker
  }

  async #openInbox(broker: Broker): Promise<ReplyInbox> {
    const routingKey = newId()
    const stop = await listenPrivately(broker, {
      name: `${this.#topology.prefix}${routingKey}.reply.celery.pidbox`,
      bindings: [{ exchange: this.#topology.controlReplyExchange, routingKey }],
      // These are Celery's `control_queue_ttl` and `control_queue_expires`.
      messageTtlMs: 300_000,
      expiresMs: 10_000,
      onDelivery: (delivery) => {
        try {
          const reply = decodeControlReply(delivery)
          this.#waiting.get(reply.ticket)?.(reply)
        } catch (error) {
          this.#options.logger.warn(
            { reason: messageOf(error) },
            'a reply to remote control could not be read',
          )
        }
      },
    }).catch((error: unknown) => {
      this.#inbox = null
      throw error
    })
    return { routingKey, stop }
  }

  async #send(broker: Broker, request: Omit<ControlRequest, 'clock'>): Promise<void> {
    const timed = { ...request, clock: this.#logicalClock.forward() }
    const { deliver, serializer } = this.#options
    const [outcome] = await (deliver?.(timed) ??
      broker.publish([encodeControlRequest(this.#topology.controlExchange, timed, serializer)]))
    // An unroutable command has found no worker. That is an answer, and it is the empty one.
    if (outcome === 'confirmed' || outcome === 'unroutable') return
    throw new AppError(
      'BROKER_UNAVAILABLE',
      'the broker did not confirm the command; it may have been sent',
      {
        details: { method: request.method },
      },
    )
  }
}

/** Whom a command is for decides whom it stops: nothing is guessed there. */
function assertTarget(options: RequestOptions): void {
  assertKnownOptions('a command', options, requestOptions)
  const { destination } = options
  if (destination !== undefined && !Array.isArray(destination))
    throw new AppError('CONFIG_INVALID', 'destination: a list of names is expected')
}

/** `reply` is for commands that may be only sent; where answers always come, it changes nothing. */
const requestOptions = ['destination', 'pattern', 'matcher', 'timeout', 'limit', 'signal', 'onReply', 'reply']
