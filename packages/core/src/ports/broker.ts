import type { AppError } from '../errors/app-error.ts'
import type { JsonValue } from '../encoding/json.ts'
import type { ValueForm } from '../encoding/value-form.ts'

/** AMQP message properties that Celeriac uses, under their AMQP names in camel case. */
export interface MessageProperties {
  readonly contentType?: string
  readonly contentEncoding?: string
  readonly correlationId?: string
  readonly replyTo?: string
  readonly messageId?: string
  readonly type?: string
  readonly appId?: string
  /** On Redis, kombu sends any further option of `apply_async` as a property. AMQP has no place for those. */
  readonly otherProperties?: Readonly<Record<string, JsonValue>>
  readonly priority?: number
  readonly persistent?: boolean
  /** Time to live in the queue, in milliseconds. */
  readonly expirationMs?: number
  readonly headers?: Readonly<Record<string, JsonValue>>
}

export interface OutgoingMessage extends MessageProperties {
  /** '' is the default exchange: the routing key names the queue. */
  readonly exchange: string
  readonly routingKey: string
  readonly body: Uint8Array
  /**
   * False: the message may be lost (fanouts, monitoring events). It is confirmed even if no queue takes it, or if a queue of
   * its named exchange refuses it. Never set this for a task, a result or an engine event. Default true.
   */
  readonly mandatory?: boolean
  /** Most bytes of the body; does not travel. Default {@link maxMessageBytes}; plain tasks may weigh more. */
  readonly maxBytes?: number
  /**
   * The message waits in the broker for this many milliseconds before it enters its queues. Its time to live starts then.
   * Set it only for a broker with `canDelay`: others ignore it.
   */
  readonly delayMs?: number
}

/**
 * What became of a published message.
 * - `confirmed`: the broker took responsibility for it;
 * - `unroutable`: mandatory, and no queue took it;
 * - `rejected`: negative confirm (queue full, for example);
 * - `unknown`: the connection broke first; the message may or may not have arrived. Publish again under the same id.
 */
export type PublishOutcome = 'confirmed' | 'unroutable' | 'rejected' | 'unknown'

/** One message handed to a consumer. It is settled once; later calls do nothing. */
export interface Delivery extends MessageProperties {
  readonly queue: string
  readonly exchange: string
  readonly routingKey: string
  readonly body: Uint8Array
  readonly redelivered: boolean
  /** Deliveries before this one, as the broker counts them (quorum queues, Redis); 0 at first. */
  readonly deliveryCount: number
  /** Done with: the broker forgets it. After a reconnect the call may do nothing: the broker then redelivers. */
  ack(): void
  /** Back to the queue, for this or another consumer. */
  requeue(): void
  /**
   * Returns a message on which no work has started to the head of its queue, neither counted nor marked as redelivered.
   * Messages that are given back together keep their order. RabbitMQ cannot do this.
   */
  giveBack?(): void
  /** Tells whether it is settled, or RabbitMQ has taken it back with its channel. */
  isGone?(): boolean
  /** Not wanted: dead-lettered where the queue has a dead-letter exchange, else dropped. */
  reject(): void
}

/** The times only tell where to look in a long backlog. */
export interface MessageSearch {
  /** The `id` header of a task's message. */
  readonly id: string
  /** These are searched besides the declared queues. */
  readonly queues: readonly string[]
  /** The search may end at the call of this instance, or at one whose id is used only once. */
  readonly instance?: string | undefined
  readonly madeAt?: number | undefined
  readonly dueAt?: number | undefined
}

export interface FoundMessages {
  /** `isHeld`: a consumer has the message, and has not acknowledged it. */
  readonly messages: readonly (MessageProperties &
    Pick<Delivery, 'queue' | 'body'> & { readonly isHeld: boolean })[]
  /** False if some messages were not looked at. */
  readonly isComplete: boolean
}

export interface ConsumeOptions {
  readonly queue: string
  /** Unacked deliveries at a time. 0 = no limit. */
  readonly prefetch: number
  /** No acknowledgements: a delivery counts as done when sent. */
  readonly noAck?: boolean
  /** Called once per delivery, in order. Must not throw. */
  readonly onDelivery: (delivery: Delivery) => void
  /** Called before the adapter parks or dead-letters a message that was delivered too often. Must not reject. */
  readonly onPoison?: ((delivery: Delivery, error: AppError) => Promise<void>) | undefined
  /** Called after each (re)subscription of the consumer, and when it is lost. */
  readonly onState?: (state: 'active' | 'lost') => void
  /** Called when a subscription fails because the queue does not exist. The next try waits for the promise. */
  readonly onMissing?: (() => Promise<void>) | undefined
  /** Called when the broker has taken back all deliveries because one stayed unacknowledged for this long. Must not throw. */
  readonly onTimeout?: ((timeoutMs: number) => void) | undefined
  /**
   * Makes the consumers with this option take turns at the queue, on a broker with `canKeepOrder`. It is called after each
   * batch of deliveries, and none of them gets another batch until the promise settles. Settle the batch's ordered messages
   * before that. Messages that are returned meanwhile, or whose connection ends, are back in their order before the turn passes.
   */
  readonly whenFiled?: () => Promise<void> | undefined
  /** On Redis, the consumers with this option together fetch no more than it gives. Call `wake` when it has grown. */
  readonly countFree?: (() => number) | undefined
}

export interface Consumer {
  /** Stops deliveries. Those already handed out can still be acked. Idempotent. */
  cancel(): Promise<void>
  wake?(): void
}

export interface QueueDepth {
  readonly queue: string
  readonly messages: number
  readonly consumers: number
  /** The queue is on a cluster node that is down. Its counts are unknown and given as 0. */
  readonly isUnreachable?: true
  /** Another program has put messages there without a declaration, as Redis allows. Declare it before you publish to it. */
  readonly isUndeclared?: true
}

/** A private queue of this connection: exclusive, deleted with it, declared again on reconnect. */
export interface PrivateQueueOptions {
  readonly name: string
  /** Exchanges to bind it to; they belong to the topology or were declared before. */
  readonly bindings: readonly { readonly exchange: string; readonly routingKey: string }[]
  readonly messageTtlMs?: number
  /** The broker deletes the queue when nobody has consumed it for this long, as Celery's reply queues ask for. */
  readonly expiresMs?: number
  /**
   * Reports the name under which others can publish to the queue, when that changes. It differs from `name` while a cluster
   * node that is down keeps `name` locked. The broker's own methods always take `name`.
   */
  readonly onRenamed?: (name: string) => void
}

export type ExchangeType = 'direct' | 'fanout' | 'topic'

export interface ExchangeSpec {
  readonly name: string
  readonly type: ExchangeType
  readonly isDurable: boolean
}

/** A queue that connections share; durable. What is absent is the broker's default. */
export interface QueueSpec {
  readonly name: string
  /**
   * A classic queue has no `x-queue-type` at all, as stock Celery clients declare theirs. In a virtual host whose default
   * type is quorum it therefore becomes a quorum queue, if its arguments allow that.
   */
  readonly type: 'classic' | 'quorum'
  /** Returns to the queue before a message is dead-lettered: it is delivered `deliveryLimit + 1` times at most. */
  readonly deliveryLimit?: number
  /**
   * Where rejected, expired and too often delivered messages go; without it they are dropped. Without a routing key
   * they keep their own.
   */
  readonly deadLetter?: { readonly exchange: string; readonly routingKey?: string }
  /** Most messages waiting. */
  readonly maxLength?: number
  /** What happens to a message too many: it is refused with a negative confirm (default), or the oldest one is dropped. */
  readonly overflow?: 'reject-publish' | 'drop-head'
  /** One consumer at a time gets messages; when it goes, the next in line takes over. */
  readonly isSingleActiveConsumer?: boolean
  /** Priorities 0 … n are told apart, higher ones first; classic queues only. Each costs the broker some memory. */
  readonly maxPriority?: number
  /** Messages expire after this time, unless their own time to live is shorter. */
  readonly messageTtlMs?: number
  /** The broker deletes the queue when nobody has consumed or declared it for this long. */
  readonly expiresMs?: number
  /** The broker deletes the queue when its last consumer goes; it stays until it has had one. */
  readonly isAutoDelete?: boolean
  /** Its messages may be lost. If its cluster node is down, a consumer deletes the queue and declares it on another node. */
  readonly isReplaceable?: boolean
  /** Further arguments in the broker's words, for queues that others declare too. The memory broker ignores them. */
  readonly arguments?: Readonly<Record<string, string | number | boolean>>
}

/** Leads from an exchange to a queue, or to another exchange, which then routes by the same key. */
export type BindingSpec =
  | { readonly exchange: string; readonly routingKey: string; readonly queue: string }
  | { readonly exchange: string; readonly routingKey: string; readonly toExchange: string }

/** Exchanges, queues and bindings that become known at run time, beside the fixed topology. */
export interface Declaration {
  readonly exchanges?: readonly ExchangeSpec[]
  readonly queues?: readonly QueueSpec[]
  readonly bindings?: readonly BindingSpec[]
}

export type ReadBodies = (bodies: readonly Uint8Array[]) => Promise<boolean>

export type BrokerState = 'connecting' | 'open' | 'blocked' | 'closed'

/**
 * A message broker with AMQP 0-9-1 semantics. The topology (exchanges, queues, bindings) is fixed when the adapter is
 * built and asserted on every (re)connect, and so is what `declare` adds to it. After a lost connection the adapter
 * reconnects by itself, resumes its consumers and lets work in flight finish. No driver type crosses this port.
 */
export interface Broker {
  readonly state: BrokerState
  /** True when queues and their messages outlive this process. */
  readonly isDurable: boolean
  /** True when `publish` honours `delayMs`. Other brokers delay through Celery's delay exchanges. Known before `start`. */
  readonly canDelay?: boolean
  /** True when priority 0 is delivered first, as on Redis. Otherwise the highest is. */
  readonly isLowPriorityFirst?: boolean
  /** True when `consume` honours `whenFiled`. Known before `start`. */
  readonly canKeepOrder?: true
  /** Connects. Rejects with BROKER_UNAVAILABLE when the first connection fails for longer than the connect timeout. */
  start(): Promise<void>
  /** Flushes acks, closes. Idempotent; legal before `start`. */
  stop(): Promise<void>
  /** Resolves when `state` is `open`; rejects when the broker is stopped. */
  opened(): Promise<void>
  /**
   * Publishes all messages, pipelined; resolves when each has its outcome (same order). Never rejects for a broker
   * fault; throws BROKER_MESSAGE_TOO_LARGE before anything is sent when a body exceeds the bound of its message.
   */
  publish(messages: readonly OutgoingMessage[]): Promise<readonly PublishOutcome[]>
  /** Resolves when subscribed, or when the queue's cluster node turns out to be down: the consumer then waits for it. */
  consume(options: ConsumeOptions): Promise<Consumer>
  declarePrivateQueue(options: PrivateQueueOptions): Promise<void>
  /**
   * Makes sure that all of it exists, and again on every reconnect. Idempotent. Rejects with BROKER_UNAVAILABLE when
   * something exists with other arguments or belongs to another connection, or a binding names what does not exist; of
   * such a declaration nothing is asserted again later.
   */
  declare(declaration: Declaration): Promise<void>
  /** Asserts these queues and exchanges, and bindings from and to them, no more. On the broker they stay. */
  undeclare(names: { readonly queues?: readonly string[]; readonly exchanges?: readonly string[] }): void
  /** Drops the messages that wait in the queue (not those handed out) and tells how many; 0 when there is no such queue. */
  purge(queue: string): Promise<number>
  /**
   * Deletes the queue with its messages and asserts it no more. Its consumers hear `lost`, and resume when it is
   * declared again. Idempotent. Rejects with CONFIG_INVALID for a queue of the fixed topology.
   */
  deleteQueue(queue: string): Promise<void>
  /** Depth of the named queues; a queue that does not exist is left out. */
  depths(queues: readonly string[]): Promise<readonly QueueDepth[]>
  /** Counts the messages that wait for their `delayMs` before they enter the queue. Only with `canDelay`. */
  countDelayed?: ((queue: string) => Promise<number | undefined>) | undefined
  /** Tells whether a process, perhaps a dead one, has unacknowledged messages of the queue. Only where they have leases. */
  isHeld?: ((queue: string) => Promise<boolean | undefined>) | undefined
  /** Gives the headers of the next message of each priority, without taking it. Undefined where the broker cannot tell. */
  peekHeaders?:
    | ((queue: string) => Promise<readonly NonNullable<Delivery['headers']>[] | undefined>)
    | undefined
  /** The time until the last delayed message of any queue is due. Only with `canDelay`. */
  findLongestDelayMs?: (() => Promise<number | undefined>) | undefined
  /** Moves the queue's delayed messages, or those with this correlation id, to its head. Only with `canDelay`. */
  endDelay?: ((queue: string, correlationId?: string) => Promise<void>) | undefined
  /** Looks for a call's messages with bounded work, without taking them. Undefined where the broker cannot tell. */
  findMessages?: ((search: MessageSearch) => Promise<FoundMessages | undefined>) | undefined
  /**
   * Shows `read` the bodies of all messages in a queue that is used as a log, oldest first. The messages are deleted if it
   * resolves with true. A missing queue is empty. The queue must have a single active consumer, and nobody may `consume` it.
   */
  readAll?: ((queue: string, read: ReadBodies) => Promise<void>) | undefined
  /** Drops the waiting messages of the calls with these ids. Only the broker in memory can do this. */
  withdraw?: ((ids: readonly string[]) => void) | undefined
  /** Registers a listener of state changes; returns its removal. */
  onState(listener: (state: BrokerState) => void): () => void
}

/** Nothing bulky of a DAG goes through the broker: larger bodies are refused by both adapters. 256 KiB. */
export const maxMessageBytes = 262_144

/** A form does not count towards the size of its message, so the limits that users see concern their values alone. */
export const withRoomForForm = (message: OutgoingMessage, form: ValueForm | undefined): OutgoingMessage =>
  form == null || message.body.byteLength <= maxMessageBytes
    ? message
    : { ...message, maxBytes: maxMessageBytes + encodeURI(JSON.stringify(form)).replace(/%../g, '%').length }

/**
 * Plain tasks carry what their users give them, as in Celery. 16 MiB: the most that RabbitMQ 4 takes unless it is told
 * otherwise (`max_message_size`).
 */
export const maxTaskBytes = 16_777_216

/** The longest time to live, of a message or a queue, that RabbitMQ takes: ten years. For more it closes the channel. */
export const maxTtlMs = 315_360_000_000
