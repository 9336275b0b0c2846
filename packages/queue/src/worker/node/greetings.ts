import { anyWorkerQueue } from '@celeriac/broker'
import {
  decodeControlMessage,
  encodeControlReply,
  type ControlMessage,
} from '@celeriac/contracts/task-messages'
import { isAppError, messageOf, type Consumer, type Delivery, type JsonObject } from '@celeriac/core'
import { z } from 'zod'
import { revokedListSchema, type RevokedIds } from './revoked-ids.ts'
import type { WorkerNode } from './worker-node.ts'

/** The arguments of Celery's `hello`. Only our workers ask for pages, because Celery keeps one answer of each node. */
export const helloSchema = z.looseObject({
  from_node: z.string(),
  revoked: revokedListSchema,
  in_pages: z.boolean().optional(),
})

/** A page of UUIDs with their times has less than 220 kB. */
const idsPerPage = 2_000

/**
 * Tells workers that start what is revoked. All workers consume one shared queue, so the broker chooses the one that
 * answers. Our workers send their greeting to that queue. Celery's broadcast theirs, and the queue gets a copy.
 */
export class Greetings {
  readonly #node: WorkerNode
  readonly #keepMs: number | null
  #consumer: Consumer | null = null
  #isSharing = false
  /** The last check by a scheduler that this worker answered. */
  #check: string | null = null

  constructor(node: WorkerNode, keepMs: number | null) {
    this.#keepMs = keepMs
    this.#node = node
  }

  /** It is called when this worker has caught up. A worker that cannot share the queue answers every broadcast itself. */
  async start(): Promise<void> {
    const { broker, topology, logger } = this.#node
    const queue = anyWorkerQueue(topology)
    try {
      await broker.declare({
        queues: [queue],
        bindings: [
          { exchange: topology.controlExchange, routingKey: '', queue: queue.name },
          { exchange: topology.controlReplyExchange, routingKey: queue.name, queue: queue.name },
        ],
      })
      this.#consumer = await broker.consume({
        queue: queue.name,
        prefetch: 0,
        noAck: true,
        onDelivery: (delivery) => this.#answer(delivery),
        onState: (state) => void (this.#isSharing = state === 'active'),
      })
    } catch (error) {
      logger.warn(
        { queue: queue.name, reason: messageOf(error) },
        'the queue that workers share cannot be consumed',
      )
    }
  }

  async stop(): Promise<void> {
    const { broker, topology } = this.#node
    const consumer = this.#consumer
    this.#consumer = null
    this.#isSharing = false
    broker.undeclare({ queues: [anyWorkerQueue(topology).name] })
    await consumer?.cancel()
  }

  /** Remote control was interrupted, so a revocation may have been missed. */
  noteGap(): void {
    this.#node.revoked.isComplete = false
    this.#check = null
  }

  /**
   * Returns true for a message that this worker must not answer: a greeting whose answer is up to the shared queue, or a
   * scheduler's check for missed revocations if it has missed none.
   */
  overhear(message: ControlMessage): boolean {
    const { revoked } = this.#node
    const { celeriac_sample: sample, celeriac_check: check } = message.arguments
    if (Array.isArray(sample)) {
      this.#check = message.ticket
      return (revoked.isComplete &&= sample.every((id: string) => revoked.has(id)))
    }
    if (check && check === this.#check) revoked.isComplete = true
    return this.#isSharing && this.#read(message) !== null
  }

  #read({
    method,
    destination,
    pattern,
    arguments: given,
  }: ControlMessage): z.output<typeof helloSchema> | null {
    if (method !== 'hello' || destination !== null || pattern !== null) return null
    const { data: hello } = helloSchema.safeParse(given)
    if (hello === undefined) return null
    for (const id of hello.revoked) this.#node.revoked.add(id)
    return hello
  }

  /** Celery only broadcasts a revocation. The one worker that gets it from the shared queue stores it. */
  #logRevocation({ method, destination, pattern, arguments: given }: ControlMessage): void {
    const { revocationLog, clock, logger } = this.#node
    const isForAll =
      (method === 'revoke' || method === 'terminate') && destination === null && pattern === null
    if (!isForAll || given['revoked_at'] !== undefined || given['celeriac_stored'] === true) return
    const ids = [given['task_id']].flat().filter((id) => typeof id === 'string')
    revocationLog
      .asStore(this.#keepMs)
      .add(ids.map((id) => ({ id, at: clock.now(), isReplaced: false })))
      .catch((err: unknown) =>
        logger.warn({ err }, 'a revocation was not stored; only running workers know of it'),
      )
  }

  #answer(delivery: Delivery): void {
    const { worker, revoked, publisher, logicalClock } = this.#node
    const message = decoded(delivery)
    if (message !== null) this.#logRevocation(message)
    const hello = message && this.#read(message)
    if (!message?.replyTo || hello === null || hello.from_node === worker) return
    const clock = logicalClock.forward()
    for (const answer of hello.in_pages ? pagesOf(revoked) : [{ revoked: revoked.byTime() }])
      void publisher.send(
        encodeControlReply(message.replyTo, message.ticket, worker, { clock, ...answer }, clock),
      )
  }
}

/** A malformed broadcast also reaches the worker's own control queue, and is parked from there. */
function decoded(delivery: Delivery): ControlMessage | null {
  try {
    return decodeControlMessage(delivery)
  } catch (error) {
    if (isAppError(error)) return null
    throw error
  }
}

function pagesOf(revoked: RevokedIds): readonly JsonObject[] {
  const ids = revoked.all()
  const timed = revoked.timed().map(({ id, at, isReplaced }) => [id, at, isReplaced])
  const pages = Math.max(1, Math.ceil(Math.max(ids.length, timed.length) / idsPerPage))
  return Array.from({ length: pages }, (_, page) => ({
    revoked: ids.slice(page * idsPerPage, (page + 1) * idsPerPage),
    timed: timed.slice(page * idsPerPage, (page + 1) * idsPerPage),
    page,
    pages,
  }))
}
