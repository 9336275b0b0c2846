import { createHash } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import { parkMalformed } from '@celeriac/broker'
import { returnsHeader } from '@celeriac/celery'
import { AppError, type Consumer, type CopyCheck, type CopyState, type Delivery } from '@celeriac/core'
import type { QueueSpec } from '@celeriac/core'
import { z } from 'zod'
import { parseJsonHeader } from '../json-header.ts'
import { declareMissing } from '../declare-missing.ts'
import type { Destinations } from '../destinations.ts'
import { copyOf, notedReturns } from '../worker/delivery/redelivery.ts'
import type { WorkerNode } from '../worker/node/worker-node.ts'
import type { DelayedReturn } from '../worker/plain/waiting/delayed-return.ts'
import type { AckLog, Acknowledged } from './ack-log.ts'
import type { StoreLink } from './store-link.ts'
import { heldKeyOf, messageOf } from './stored-call.ts'

export interface CopiesHost extends WorkerNode {
  readonly delays: DelayedReturn
  readonly destinations: Destinations
  readonly delayQueueType: QueueSpec['type']
  track(work: Promise<unknown>): void
}

const copyHeader = 'celeriac_copy'
const copySchema = z.object({
  id: z.string(),
  storedAt: z.number(),
  checks: z.int().nonnegative(),
  /** When the store last had the call. */
  seenAt: z.number().optional(),
  token: z.string().optional(),
  /** The store lacked the call at the last check. A worker that runs it has renewed its lease since. */
  isMissed: z.boolean().optional(),
  isAtMostOnce: z.boolean().optional(),
})
type CopyNote = z.output<typeof copySchema>

interface Arrival {
  readonly delivery: Delivery
  readonly queue: string
  readonly note: CopyNote
}

const prefetch = 200
const longestDelayS = 1_024

/** A routing key has 255 bytes, of which a delay takes 56. */
function nameCopiesQueue(queue: string, { prefix }: { readonly prefix: string }): string {
  const own = queue.startsWith(prefix) ? queue.slice(prefix.length) : queue
  const isPlain = Buffer.byteLength(own) <= 100 && queue.startsWith(prefix)
  return `${prefix}celeriac.copies.${isPlain ? own : createHash('sha256').update(queue).digest('hex').slice(0, 32)}`
}

/**
 * A store that may lose data never holds the only copy of a call. The broker keeps another in its delay queues, from where
 * it comes back to a queue of its own: it is dropped if the call has ended, waits again if the call is still stored, and
 * otherwise returns to the call's queue, unless it was acknowledged or a worker still runs it.
 */
export class SafetyCopies {
  readonly #host: CopiesHost
  readonly #link: StoreLink
  readonly #acks: AckLog | null
  /** A power of two, so that a copy passes a single delay queue. */
  readonly #firstDelayS: number
  readonly #consumers = new Map<string, Promise<Consumer>>()
  readonly #arrived: { readonly delivery: Delivery; readonly queue: string }[] = []
  #isStopped = false
  #hasWarned = false

  constructor(host: CopiesHost, link: StoreLink, acks: AckLog | null, leaseMs: number) {
    this.#acks = acks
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
  async keep(delivery: Delivery, check: Omit<CopyNote, 'checks'>): Promise<boolean> {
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
    const usualS = Math.max(this.#firstDelayS, Math.min(longestDelayS, this.#firstDelayS * 4 ** note.checks))
    const delayS = note.isMissed === true ? Math.max(1, this.#firstDelayS / 4) : usualS
    const report = await delays.send(copy, delayS * 1_000, noted)
    if (report !== 'unroutable') return report === 'confirmed'
    // Without delay queues, the copies circle in their queue instead, one prefetch each second.
    if (note.checks > 0 || note.isMissed === true) await this.#host.patience.pause(1_000)
    return (await publisher.deliver(copyOf(copy, noted))) === 'confirmed'
  }

  async #check(): Promise<void> {
    await setImmediate()
    const arrived = this.#arrived.splice(0).map((each) => ({ ...each, note: readCopyNote(each.delivery) }))
    const states = await this.#askStore(arrived.map(({ note }) => note))
    const log = states.includes('lost') ? await this.#readLog() : undefined
    await Promise.all(arrived.map((each, index) => this.#settle(each, states[index], log)))
  }

  async #settle(
    arrival: Arrival,
    state: CopyState | undefined,
    log: Acknowledged | undefined,
  ): Promise<void> {
    const { delivery, queue, note } = arrival
    const finish = (isSent: boolean): void => (isSent ? delivery.ack() : delivery.requeue())
    const wait = async (changes: Partial<CopyNote>): Promise<void> =>
      finish(await this.#send(delivery, queue, { ...note, ...changes }))
    if (state === 'ended') return delivery.ack()
    if (state === 'stored')
      return wait({ checks: note.checks + 1, seenAt: this.#host.clock.now(), isMissed: false })
    if (state === undefined || log === undefined) return wait({ isMissed: false })
    if (note.token !== undefined) {
      if (log.tokens.has(note.token)) return delivery.ack()
      if (note.isMissed !== true || (await this.#mayBeHeld(note.token))) return wait({ isMissed: true })
    }
    if (note.isAtMostOnce === true && (note.seenAt ?? note.storedAt) <= log.trimmedAt)
      return this.#park(delivery, queue)
    finish(await this.#restore(delivery, queue))
  }

  #mayBeHeld(token: string): Promise<boolean> {
    const probe = { key: heldKeyOf(token), holder: 'copy', max: 1, leaseMs: 1 }
    return this.#link
      .call((store) => store.acquireLease(probe))
      .then(
        ({ isGranted }) => !isGranted,
        () => true,
      )
  }

  /** Gives undefined while the log cannot be read, and the copies then wait for their next check. */
  async #readLog(): Promise<Acknowledged | undefined> {
    if (this.#acks === null) return { tokens: new Set(), trimmedAt: 0 }
    return this.#acks.read().catch((err: unknown) => {
      this.#host.logger.warn({ err }, 'calls that the limit store has lost wait for celeriac.acknowledged')
      return undefined
    })
  }

  /** Only a person can tell whether this call has run. */
  async #park(delivery: Delivery, queue: string): Promise<void> {
    const { broker, topology, logger } = this.#host
    const error = new AppError('TASK_WORKER_LOST', 'the limit store has lost the call, which may have run')
    logger.error({ queue, task_id: delivery.correlationId }, `${error.message}; it is parked`)
    const settling = { ack: () => delivery.ack(), requeue: () => delivery.requeue() }
    const original = { ...messageOf(delivery), ...settling, queue, reject: () => delivery.reject() }
    await parkMalformed(broker, topology, original, error, logger)
  }

  /** Gives no states while the store is unreachable. A store that cannot check copies is not the one that they were made for. */
  async #askStore(checks: readonly CopyCheck[]): Promise<readonly CopyState[]> {
    if (!(await this.#link.check())) return []
    return this.#link
      .call(async (store) => (await store.checkCopies?.(checks)) ?? checks.map(() => 'lost' as const))
      .catch(() => [])
  }

  /** Its worker may have died, so it counts as redelivered. */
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
