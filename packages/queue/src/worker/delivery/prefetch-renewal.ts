import { returnsHeader } from '@celeriac/celery'
import type { Delivery, Instant, QueueSpec } from '@celeriac/core'
import type { WorkerNode } from '../node/worker-node.ts'
import { offerCopy, returnsOf } from './redelivery.ts'

/** RabbitMQ's default. A client cannot ask for the server's value. */
const defaultTimeoutMs = 1_800_000
/** A call waits for this share of the timeout at most. A smaller one would disturb the order of ordinary backlogs. */
const waitingShare = 0.1
const checksPerWait = 4

export interface PrefetchHost {
  findSpec(queue: string): QueueSpec | undefined
  /** Lists the queue's deliveries on which no work has started. */
  listWaiting(queue: string): readonly Delivery[]
  /** Tells whether the mark of a redelivery would cost this call a retry, or make it a suspect. */
  mindsRedelivery(delivery: Delivery): boolean
  /** Forgets the deliveries without settling them. */
  release(deliveries: ReadonlySet<Delivery>): void
  /** Takes a released delivery again. */
  keep(delivery: Delivery): void
  track(work: Promise<unknown>): void
}

/**
 * RabbitMQ's `consumer_timeout` counts from the delivery, and takes back every delivery of the channel, including those of
 * running tasks. Calls that wait long for a slot therefore return to their queue, and the next delivery restarts their time.
 * Deliveries are sampled by a timer, so a call that starts soon costs nothing.
 */
export class PrefetchRenewal {
  readonly #node: WorkerNode
  readonly #host: PrefetchHost
  readonly #seenAt = new WeakMap<Delivery, Instant>()
  readonly #timers = new Map<string, NodeJS.Timeout>()

  constructor(node: WorkerNode, host: PrefetchHost) {
    this.#node = node
    this.#host = host
  }

  /** Call it again with the timeout when that becomes known. */
  watch(queue: string, timeoutMs = defaultTimeoutMs): void {
    const { broker } = this.#node
    // Neither Redis nor the memory broker has such a timeout.
    if (!broker.isDurable || broker.canDelay === true) return
    const waitMs = timeoutMs * waitingShare
    const intervalMs = Math.min(waitMs / checksPerWait, 10_000)
    clearInterval(this.#timers.get(queue))
    // A delivery is first seen up to one interval late, and checked up to one interval late.
    this.#timers.set(
      queue,
      setInterval(() => this.#check(queue, waitMs - 2 * intervalMs), intervalMs).unref(),
    )
  }

  stop(): void {
    for (const timer of this.#timers.values()) clearInterval(timer)
  }

  #check(queue: string, staleAfterMs: number): void {
    const { broker, clock, logger } = this.#node
    const now = clock.now()
    const waiting = this.#host.listWaiting(queue)
    for (const delivery of waiting) if (!this.#seenAt.has(delivery)) this.#seenAt.set(delivery, now)
    const isStale = (delivery: Delivery): boolean => now - (this.#seenAt.get(delivery) ?? now) >= staleAfterMs
    if (broker.state !== 'open' || !waiting.some(isStale)) return
    logger.info(
      { queue, calls: waiting.length },
      "prefetched calls return to their queue, so that their wait does not use up RabbitMQ's consumer_timeout",
    )
    // Younger calls return too, or they would overtake the older ones.
    this.#host.release(new Set(waiting))
    for (const delivery of waiting) this.#host.track(this.#renew(delivery))
  }

  /** A requeue keeps the call's place, but a quorum queue counts it. There a call is requeued once, and then copied. */
  async #renew(delivery: Delivery): Promise<void> {
    const isUncounted = delivery.redelivered && delivery.deliveryCount === 0
    const hasSpareReturn =
      returnsOf(delivery, returnsHeader) === 0 &&
      this.#host.findSpec(delivery.queue)?.deliveryLimit === undefined
    if ((isUncounted || hasSpareReturn) && !this.#host.mindsRedelivery(delivery)) return delivery.requeue()
    if (await offerCopy(delivery, this.#node.publisher)) return delivery.ack()
    // A full queue refuses the copy. Repeated requeues would reach the delivery limit, and lose the call.
    this.#seenAt.delete(delivery)
    this.#host.keep(delivery)
  }
}
