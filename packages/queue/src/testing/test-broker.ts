import { createMemoryBroker, createMemoryServer, forwardedOperations, parkedHeader } from '@celeriac/broker'
import type { MemoryServer, Topology } from '@celeriac/broker'
import { readTask, type MessageCodec, type TaskCall } from '@celeriac/celery'
import type { TaskObject, TaskValue } from '@celeriac/celery'
import { AppError } from '@celeriac/core'
import type { Broker, Clock, Delivery, Instant, OutgoingMessage, PublishOutcome } from '@celeriac/core'
import { pauseMarker } from '../control/queue-handle.ts'

/** A call that has been sent and has not started. Its arguments have passed through the serializer. */
export interface EnqueuedCall {
  readonly id: string
  readonly name: string
  readonly args: readonly TaskValue[]
  readonly kwargs: TaskObject
  readonly queue: string
  readonly dueAt: Date
  /** Seconds until `dueAt`, or 0 if it is due. */
  readonly countdown: number
  readonly retries: number
  readonly priority: number
  readonly headers: TaskObject
  /** The id of the task that made the call. */
  readonly parentId: string | null
  /** The `tx` of the call, if it had one. */
  readonly tx?: unknown
}

export interface HeldCall {
  readonly call: TaskCall
  readonly message?: OutgoingMessage
  readonly queues: readonly string[]
  readonly dueAt: Instant
  readonly tx?: unknown
}

export interface TestBrokerOptions {
  readonly topology: Topology
  readonly clock: Clock
  /** Reads every format, because calls for other programs may use one that the application does not accept. */
  readonly codec: MessageCodec
  readonly onCall: (held: HeldCall) => void
  /** The `priority_steps` of the application's Redis broker, where lower priorities go first. Null for RabbitMQ's order. */
  readonly prioritySteps: readonly number[] | null
  readonly canKeepOrder: boolean
}

export function describeCall({ call, queues, dueAt, tx }: HeldCall, now: Instant): EnqueuedCall[] {
  const { id, task: name, args, kwargs, retries, priority, headers, parentId } = call
  const due = { dueAt: new Date(dueAt), countdown: Math.max(0, dueAt - now) / 1_000 }
  const rest = { retries, priority, headers, parentId, ...(tx === undefined ? {} : { tx }) }
  return queues.map((queue) => ({ id, name, args, kwargs, queue, ...due, ...rest }))
}

/** The memory broker with a gate in front: calls wait at the gate until the test releases them, and other messages pass. */
export class TestBroker {
  /** The application and the worker both use this connection. */
  readonly connection: Broker
  /** Grows with every publication, so that a driver can tell when nothing happens any more. */
  activity = 0
  /** Why the worker has parked messages that it could not read. */
  readonly parked: string[] = []
  readonly #options: TestBrokerOptions
  readonly #server: MemoryServer
  readonly #memory: Broker
  /** Each function passes its call to the queue, and returns false if the queue is full. */
  readonly #held = new Map<HeldCall, () => boolean>()

  constructor(options: TestBrokerOptions) {
    this.#options = options
    this.#server = createMemoryServer(options)
    const memory = (this.#memory = createMemoryBroker({ server: this.#server }))
    this.connection = {
      ...forwardedOperations(() => this.#assertOpen()),
      isDurable: false,
      canDelay: true,
      ...(options.canKeepOrder && { canKeepOrder: true }),
      ...(options.prioritySteps !== null && { isLowPriorityFirst: true }),
      get state() {
        return memory.state
      },
      start: () => memory.start(),
      stop: () => memory.stop(),
      onState: (listener) => memory.onState(listener),
      undeclare: () => {},
      publish: (messages) => this.publish(messages),
      consume: async (given) =>
        this.#assertOpen().consume({
          ...given,
          onDelivery: (delivery) =>
            given.onDelivery({
              ...delivery,
              requeue: () => this.#takeBack(delivery, 'requeue'),
              giveBack: () => this.#takeBack(delivery, 'giveBack'),
            }),
        }),
      depths: async (queues) =>
        (await this.#assertOpen().depths(queues)).map((depth) => ({
          ...depth,
          messages: depth.messages + this.#heldFor(depth.queue, true).length,
        })),
      countDelayed: async (queue) => this.#heldFor(queue, false).length,
      findMessages: async ({ id }) => {
        const atGate = this.held.flatMap(({ call, message, queues: [queue = ''] }) =>
          call.id === id && message !== undefined ? { ...message, queue, isHeld: false } : [],
        )
        return { messages: [...atGate, ...this.#server.findMessages(id)], isComplete: true }
      },
      endDelay: async (queue, id) => {
        for (const held of this.#heldFor(queue, false))
          if (held.call.id === id) Object.assign(held, { dueAt: options.clock.now() })
      },
      purge: async (queue) => this.drop(({ queues }) => queues.includes(queue)),
    }
  }

  /** In the order in which they were sent. */
  get held(): readonly HeldCall[] {
    return [...this.#held.keys()]
  }

  async publish(messages: readonly OutgoingMessage[], tx?: unknown): Promise<readonly PublishOutcome[]> {
    const memory = this.#assertOpen()
    this.activity += 1
    const outcomes = messages.map(async (message) => {
      if (message.routingKey === this.#options.topology.deadLetter) this.#noteParked(message)
      else if (isCall(message)) return this.#hold(message, tx)
      return (await memory.publish([message]))[0] ?? 'unknown'
    })
    return Promise.all(outcomes)
  }

  /** Passes the calls to their queues in one turn, so that priorities apply. A call that finds its queue full stays. */
  release(calls: readonly HeldCall[]): void {
    const steps = this.#options.prioritySteps ?? []
    const stepOf = ({ call }: HeldCall): number => steps.findLastIndex((step) => step <= call.priority)
    for (const held of calls.toSorted((left, right) => stepOf(left) - stepOf(right))) {
      if (this.#held.get(held)?.() !== true) continue
      this.#held.delete(held)
      this.activity += 1
    }
  }

  drop(isMeant: (held: HeldCall) => boolean): number {
    const dropped = this.held.filter(isMeant)
    for (const held of dropped) this.#held.delete(held)
    return dropped.length
  }

  isPaused({ queues }: HeldCall): boolean {
    const { prefix } = this.#options.topology
    return this.#server.depths(queues.map((queue) => pauseMarker(queue, prefix))).length > 0
  }

  #heldFor(queue: string, isDue: boolean): readonly HeldCall[] {
    const now = this.#options.clock.now()
    return this.held.filter(({ queues, dueAt }) => queues.includes(queue) && dueAt <= now === isDue)
  }

  #hold(message: OutgoingMessage, tx: unknown): PublishOutcome {
    const { clock, codec, onCall } = this.#options
    const queues = this.#server.findQueues(message)
    if (queues.length === 0) return 'unroutable'
    const { delayMs = 0, ...undelayed } = message
    const held = {
      call: readTask(message, codec.decodeBody(message)),
      message,
      queues,
      dueAt: clock.now() + delayMs,
      tx,
    }
    this.#held.set(held, () => this.#server.publish(undelayed) !== 'rejected')
    onCall(held)
    return 'confirmed'
  }

  /** A task that returns to its queue waits at the gate again. */
  #takeBack(delivery: Delivery, how: 'requeue' | 'giveBack'): void {
    if (!isCall(delivery)) return delivery[how]?.()
    const { clock, codec } = this.#options
    const call = readTask(delivery, codec.decodeBody(delivery))
    this.activity += 1
    this.#held.set({ call, queues: [delivery.queue], dueAt: clock.now() }, () => {
      delivery[how]?.()
      return true
    })
  }

  #noteParked({ headers = {} }: OutgoingMessage): void {
    // Such a call has failed in plain sight.
    if (headers[parkedHeader.reason] === 'TASK_ALGORITHM_NOT_FOUND') return
    this.parked.push(
      [headers['task'], headers[parkedHeader.problems]].filter((each) => typeof each === 'string').join(': '),
    )
  }

  #assertOpen(): Broker {
    if (this.#memory.state === 'open') return this.#memory
    throw new AppError(
      'CONFIG_INVALID',
      'the test queue has stopped; create another, or call restore() to use the real broker',
    )
  }
}

const isCall = ({ headers }: OutgoingMessage): boolean => typeof headers?.['task'] === 'string'
