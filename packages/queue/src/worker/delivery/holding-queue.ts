import { randomUUID } from 'node:crypto'
import type { Consumer, Delivery, OutgoingMessage } from '@celeriac/core'
import type { WorkerNode } from '../node/worker-node.ts'
import { copyOf } from './redelivery.ts'

const holdingInfix = 'celeriac.running.'
/** A copy that no worker has received by then returns to its queue. */
const undeliveredMs = 60_000
/** The queue of a dead worker deletes itself, long after it has handed its calls back. */
const abandonedMs = 86_400_000
const numberHeader = 'x-celeriac-held'

/**
 * A queue that only one worker consumes, and whose messages it never leaves waiting. RabbitMQ dead-letters whatever returns to
 * it to the queue of the calls. So a call is as safe there as in its first delivery, and no scheduler has to watch it.
 */
export class HoldingQueue {
  /** Its deliveries have gone back with the subscription. It is not used again. */
  isLost = false
  readonly #node: WorkerNode
  readonly #name: string
  readonly #consumer: Promise<Consumer>
  readonly #awaited = new Map<unknown, (delivery: Delivery | null) => void>()
  #nextNumber = 0

  constructor(node: WorkerNode, origin: string) {
    this.#node = node
    this.#name = `${node.topology.prefix}${holdingInfix}${randomUUID()}`
    this.#consumer = this.#open(origin)
    this.#consumer.catch(() => (this.isLost = true))
  }

  /** Gives a new delivery of the same message, or null if there is none. Rejects if the queue cannot be made. */
  async hold(delivery: Delivery): Promise<Delivery | null> {
    await this.#consumer
    if (this.isLost) return null
    const number = this.#nextNumber++
    const arrival = new Promise<Delivery | null>((resolve) => this.#awaited.set(number, resolve))
    const copy: OutgoingMessage = { ...copyOf(delivery, { [numberHeader]: number }), routingKey: this.#name }
    // The older delivery may be acknowledged only when the broker answers for the copy.
    const isConfirmed = (await this.#node.publisher.send(copy)) === 'confirmed'
    if (!isConfirmed) void arrival.then((late) => late?.ack())
    const held = isConfirmed ? await arrival : null
    return this.isLost ? null : held
  }

  /** A queue that may still have calls to hand back stays until it expires. Never rejects. */
  async close(mayHoldCalls: boolean): Promise<void> {
    try {
      await (await this.#consumer).cancel()
      if (!this.isLost && !mayHoldCalls) await this.#node.broker.deleteQueue(this.#name)
    } catch {
      // The queue expires.
    }
  }

  async #open(origin: string): Promise<Consumer> {
    const { broker } = this.#node
    const name = this.#name
    // Only a quorum queue dead-letters at least once.
    const deadLetter = { exchange: '', routingKey: origin }
    const limits = { deliveryLimit: 0, messageTtlMs: undeliveredMs, expiresMs: abandonedMs }
    await broker.declare({ queues: [{ name, type: 'quorum', deadLetter, ...limits }] })
    broker.undeclare({ queues: [name] })
    return broker.consume({
      queue: name,
      prefetch: 0,
      onDelivery: (delivery) => this.#receive(delivery),
      onState: (state) => {
        if (state === 'lost') this.#lose()
      },
    })
  }

  #receive(delivery: Delivery): void {
    const number = delivery.headers?.[numberHeader]
    const resolve = this.#awaited.get(number)
    this.#awaited.delete(number)
    if (resolve === undefined) delivery.reject()
    else resolve(delivery)
  }

  #lose(): void {
    this.isLost = true
    for (const resolve of this.#awaited.values()) resolve(null)
    this.#awaited.clear()
    void this.close(true)
  }
}

/** A call that comes back from a holding queue is a redelivery, although the broker does not mark it as one. */
export function markIfReturned(delivery: Delivery): void {
  const from = delivery.headers?.['x-first-death-queue']
  if (typeof from !== 'string' || !from.includes(holdingInfix)) return
  const { [numberHeader]: _, ...headers } = delivery.headers ?? {}
  Object.assign(delivery, { redelivered: true, headers })
}
