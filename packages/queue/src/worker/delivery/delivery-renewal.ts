import { messageOf, type Delivery, type Instant } from '@celeriac/core'
import type { WorkerNode } from '../node/worker-node.ts'
import { HoldingQueue } from './holding-queue.ts'
import type { ReceivedTask } from './received-task.ts'
import { copyOf } from './redelivery.ts'

/** A client cannot ask for the server's timeout, so a call is renewed more often than any sensible one requires. */
const shortestPeriodMs = 4_000
/** Large messages are copied less often, but still several times within RabbitMQ's default timeout. */
const bytesPerMs = 16
const longestPeriodMs = 300_000
const tickMs = 500
/** An unused holding queue is kept for the next long call. */
const idleMs = 60_000
const pauseAfterFaultMs = 60_000
/** Only a delivery from its own queue can be dead-lettered as that queue says. The next worker does it for this copy. */
const rejectedHeader = 'x-celeriac-rejected'

export const isRejectedCopy = ({ headers }: Delivery): boolean => headers?.[rejectedHeader] === true

export interface RenewalHost {
  listRunning(): readonly ReceivedTask[]
  /** The acknowledgement that follows frees a place in the prefetch. Resolves when the subscription allows for that. */
  onRenewed(): Promise<void>
  track(work: Promise<unknown>): void
}

interface Holding {
  readonly queue: HoldingQueue
  usedAt: Instant
  /** A call was returned through it, and may not have reached its own queue yet. */
  hasReturned: boolean
}

/**
 * RabbitMQ takes back a delivery that is not acknowledged within its `consumer_timeout`, however healthy the worker is. A call
 * that runs for a while therefore gets a new delivery every few seconds: a copy in a {@link HoldingQueue}. The copy is confirmed
 * before the older delivery is acknowledged. Calls are sampled by a timer, so a short one costs nothing.
 */
export class DeliveryRenewal {
  readonly #node: WorkerNode
  readonly #host: RenewalHost
  readonly #holdings = new Map<string, Holding>()
  readonly #timeoutsMs = new Map<string, number>()
  /** When each delivery was first seen running, or was last renewed. It is infinite during a renewal. */
  readonly #since = new WeakMap<Delivery, Instant>()
  readonly #standIns = new WeakSet<Delivery>()
  #timer: NodeJS.Timeout | undefined
  #failedAt = Number.NEGATIVE_INFINITY

  constructor(node: WorkerNode, host: RenewalHost) {
    this.#node = node
    this.#host = host
  }

  /** Call it again with the timeout when that becomes known. */
  watch(queue: string, timeoutMs?: number): void {
    const { broker } = this.#node
    // Neither Redis nor the memory broker has such a timeout.
    if (!broker.isDurable || broker.canDelay === true) return
    if (timeoutMs !== undefined) this.#timeoutsMs.set(queue, timeoutMs)
    this.#timer ??= setInterval(() => this.#tick(), tickMs).unref()
  }

  /** Tells whether the task takes no place in its queue's prefetch. */
  isRenewed({ deliveries }: ReceivedTask): boolean {
    return this.#standIns.has(deliveries[0])
  }

  /** Call it when no task runs any more. */
  async stop(): Promise<void> {
    clearInterval(this.#timer)
    await Promise.all([...this.#holdings.values()].map(({ queue, hasReturned }) => queue.close(hasReturned)))
    this.#holdings.clear()
  }

  #tick(): void {
    const now = this.#node.clock.now()
    const mayRenew = this.#node.broker.state === 'open' && now - this.#failedAt >= pauseAfterFaultMs
    for (const task of this.#host.listRunning()) {
      const holding = this.#holdings.get(task.queue)
      for (const delivery of task.isAcknowledged ? [] : task.deliveries) {
        // Calls from the limit store have `giveBack`, and no timeout.
        if (delivery.giveBack !== undefined) continue
        if (!this.#since.has(delivery)) this.#since.set(delivery, now)
        const isDue = now - (this.#since.get(delivery) ?? now) >= this.#periodMs(delivery)
        if (holding !== undefined && (isDue || this.#standIns.has(delivery))) holding.usedAt = now
        if (isDue && mayRenew && !delivery.isGone?.()) this.#host.track(this.#renew(task, delivery))
      }
    }
    for (const [origin, { queue, usedAt, hasReturned }] of this.#holdings) {
      if (now - usedAt < idleMs) continue
      this.#holdings.delete(origin)
      this.#host.track(queue.close(hasReturned))
    }
  }

  #periodMs({ queue, body }: Delivery): number {
    const bySizeMs = Math.min(longestPeriodMs, Math.max(shortestPeriodMs, body.byteLength / bytesPerMs))
    return Math.min(bySizeMs, (this.#timeoutsMs.get(queue) ?? Infinity) / 4)
  }

  async #renew(task: ReceivedTask, old: Delivery): Promise<void> {
    const { clock, logger } = this.#node
    const holding = this.#openHolding(task.queue)
    this.#since.set(old, Infinity)
    const copy = await holding.queue.hold(old).catch((error: unknown) => {
      this.#failedAt = clock.now()
      const fields = { queue: task.queue, reason: messageOf(error) }
      logger.warn(fields, 'a long call may run twice; let this worker declare the queues celeriac.running.*')
      return null
    })
    this.#since.set(old, clock.now())
    if (copy === null) return
    // The task has ended meanwhile, or the broker has taken the call back and will deliver it again.
    if (task.isAcknowledged || task.state !== 'active' || old.isGone?.()) return copy.ack()
    const isFirst = !this.#standIns.has(old)
    const standIn = this.#createStandIn(old, copy, holding)
    this.#standIns.add(standIn)
    this.#since.set(standIn, clock.now())
    task.deliveries[task.deliveries.indexOf(old)] = standIn
    if (isFirst) await this.#host.onRenewed()
    old.ack()
  }

  #openHolding(origin: string): Holding {
    const known = this.#holdings.get(origin)
    if (known?.queue.isLost === false) return known
    const holding = {
      queue: new HoldingQueue(this.#node, origin),
      usedAt: this.#node.clock.now(),
      hasReturned: false,
    }
    this.#holdings.set(origin, holding)
    return holding
  }

  /** It looks like the first delivery, and settles the copy. */
  #createStandIn(old: Delivery, copy: Delivery, holding: Holding): Delivery {
    const requeue = (): void => {
      holding.hasReturned = true
      copy.reject()
    }
    const reject = async (): Promise<void> => {
      if (await this.#node.publisher.offer(copyOf(old, { [rejectedHeader]: true }))) copy.ack()
      else requeue()
    }
    return Object.assign({}, old, {
      ack: () => copy.ack(),
      requeue,
      reject: () => this.#host.track(reject()),
      isGone: () => copy.isGone?.() === true,
    })
  }
}
