import { createHash } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import { returnsHeader } from '@celeriac/celery'
import type { Consumer, CopyCheck, CopyState, Delivery, QueueSpec } from '@celeriac/core'
import { z } from 'zod'
import { parseJsonHeader } from '../json-header.ts'
import { declareMissing } from '../declare-missing.ts'
import type { Destinations } from '../destinations.ts'
import { copyOf, notedReturns } from '../worker/delivery/redelivery.ts'
import type { WorkerNode } from '../worker/node/worker-node.ts'
import type { DelayedReturn } from '../worker/plain/waiting/delayed-return.ts'
import type { StoreLink } from './store-link.ts'
import { messageOf } from './stored-call.ts'

export interface CopiesHost extends WorkerNode {
  readonly delays: DelayedReturn
  readonly destinations: Destinations
  readonly delayQueueType: QueueSpec['type']
  track(work: Promise<unknown>): void
}

const copyHeader = 'celeriac_copy'
const copySchema = z.object({ id: z.string(), storedAt: z.number(), checks: z.int().nonnegative() })
type CopyNote = z.output<typeof copySchema>

const prefetch = 200
const longestDelayS = 1_024

/** A routing key has 255 bytes, of which a delay takes 56. */
export function nameCopiesQueue(queue: string, { prefix }: { readonly prefix: string }): string {
  const own = queue.startsWith(prefix) ? queue.slice(prefix.length) : queue
  const isPlain = Buffer.byteLength(own) <= 100 && queue.startsWith(prefix)
  return `${prefix}celeriac.copies.${isPlain ? own : createHash('sha256').update(queue).digest('hex').slice(0, 32)}`
}

/**
 * A store that may lose data never holds the only copy of a call. The broker keeps another in its delay queues, from where
 * it comes back to a queue of its own: it is dropped if the call has ended, waits again if the call is still stored, and
 * otherwise returns to the call's queue.
 */
export class SafetyCopies {
  readonly #host: CopiesHost
  readonly #link: StoreLink
  /** A power of two, so that a copy passes a single delay queue. */
  readonly #firstDelayS: number
  readonly #consumers = new Map<string, Promise<Consumer>>()
  readonly #arrived: { readonly delivery: Delivery; readonly queue: string }[] = []
  #isStopped = false
  #hasWarned = false

  constructor(host: CopiesHost, link: StoreLink, leaseMs: number) {
    this.#host = host
    this.#link = link
    this.#firstDelayS = 2 ** Math.ceil(Math.log2((2 * leaseMs) / 1_000))
  }

  /** Checks the copies of a queue from now on. Rejects with BROKER_UNAVAILABLE. */
  async watch(queue: string): Promise<void> {
    if (this.#isStopped) return
    const consumer = this.#consumers.get(queue) ?? this.#consume(queue)
    this.#consumers.set(queue, consumer)
    await consumer.catch((error: unknown) => {
      this.#consumers.delete(queue)
      throw error
    })
  }

  /** Resolves with true when the broker has the copy. */
  async keep(delivery: Delivery, check: CopyCheck): Promise<boolean> {
    try {
      await this.watch(delivery.queue)
    } catch {
      return false
    }
    return this.#send(delivery, delivery.queue, { ...check, checks: 0 })
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await Promise.allSettled([...this.#consumers.values()].map(async (consumer) => (await consumer).cancel()))
  }

  async #consume(queue: string): Promise<Consumer> {
    const { broker, destinations, delayQueueType } = this.#host
    const name = nameCopiesQueue(queue, this.#host.topology)
    await declareMissing(broker, {
      queues: [{ name, type: broker.canDelay === true ? 'classic' : delayQueueType }],
    })
    await destinations.prepareQueue(name)
    const onDelivery = (delivery: Delivery): void => {
      if (this.#arrived.push({ delivery, queue }) === 1) this.#host.track(this.#check())
    }
    return broker.consume({ queue: name, prefetch, onDelivery })
  }

  async #send(delivery: Delivery, queue: string, note: CopyNote): Promise<boolean> {
    const { delays, publisher } = this.#host
    const copy = {
      ...messageOf(delivery),
      queue: nameCopiesQueue(queue, this.#host.topology),
      ack() {},
      requeue() {},
      reject() {},
    }
    const noted = { [copyHeader]: JSON.stringify(note) }
    const delayS = Math.max(this.#firstDelayS, Math.min(longestDelayS, this.#firstDelayS * 4 ** note.checks))
    const report = await delays.send(copy, delayS * 1_000, noted)
    if (report !== 'unroutable') return report === 'confirmed'
    // Without delay queues, the copies circle in their queue instead, one prefetch each second.
    if (note.checks > 0) await this.#host.patience.pause(1_000)
    return (await publisher.deliver(copyOf(copy, noted))) === 'confirmed'
  }

  async #check(): Promise<void> {
    await setImmediate()
    const arrived = this.#arrived.splice(0).map((each) => ({ ...each, note: readCopyNote(each.delivery) }))
    const states = await this.#askStore(arrived.map(({ note }) => note))
    const settle = async (
      { delivery, queue, note }: (typeof arrived)[number],
      state?: CopyState,
    ): Promise<void> => {
      const checks = note.checks + (state === undefined ? 0 : 1)
      const isDone =
        state === 'ended' ||
        (await (state === 'lost'
          ? this.#restore(delivery, queue)
          : this.#send(delivery, queue, { ...note, checks })))
      if (isDone) delivery.ack()
      else delivery.requeue()
    }
    await Promise.all(arrived.map((each, index) => settle(each, states[index])))
  }

  /** Gives no states while the store is unreachable. A store that cannot check copies is not the one that they were made for. */
  async #askStore(checks: readonly CopyCheck[]): Promise<readonly CopyState[]> {
    if (!(await this.#link.check())) return []
    return this.#link
      .call(async (store) => (await store.checkCopies?.(checks)) ?? checks.map(() => 'lost' as const))
      .catch(() => [])
  }

  /** It may have run before the store forgot it, so it counts as redelivered. */
  async #restore(delivery: Delivery, queue: string): Promise<boolean> {
    const { publisher, logger } = this.#host
    if (!this.#hasWarned)
      logger.warn(
        { queue },
        'the limit store has lost waiting calls; they return to their queue from their copies',
      )
    this.#hasWarned = true
    const copy = copyOf(delivery, { [returnsHeader]: notedReturns(delivery, returnsHeader) + 1 })
    const { [copyHeader]: _note, ...headers } = copy.headers ?? {}
    return (await publisher.deliver({ ...copy, headers, routingKey: queue })) !== 'abandoned'
  }
}

/** A message without a readable note matches no stored call, so it goes to the call's queue. */
const readCopyNote = ({ headers }: Delivery): CopyNote =>
  parseJsonHeader(copySchema, headers?.[copyHeader]) ?? { id: '', storedAt: 1, checks: 0 }
