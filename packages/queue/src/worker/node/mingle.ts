import { randomUUID } from 'node:crypto'
import { anyWorkerQueue } from '@celeriac/broker'
import { schedulerHelloKey, type TaskObject } from '@celeriac/celery'
import { messageOf, type Delivery, type OutgoingMessage } from '@celeriac/core'
import { within } from '@celeriac/runtime'
import { z } from 'zod'
import { encodeControlRequest } from '../../control/control-message.ts'
import { listenPrivately, type StopListening } from '../../control/private-queue.ts'
import { revocationsSchema, revokedListSchema } from './revoked-ids.ts'
import type { WorkerNode } from './worker-node.ts'

const replySchema = z.record(
  z.string(),
  z.looseObject({
    revoked: revokedListSchema,
    timed: revocationsSchema,
    clock: z.number().nullish(),
    page: z.int().optional(),
    pages: z.int().optional(),
    is_scheduler: z.boolean().optional(),
    is_complete: z.boolean().optional(),
    is_stale: z.boolean().optional(),
  }),
)

/** An answer, or its next page, is waited for this long. Celery waits as long in any case. */
const patienceMs = 1_000
/** A scheduler listens to broadcasts too, so with one there may be no other worker to wait for. */
const patienceWithSchedulerMs = 200
/** A scheduler is asked this often, so that a database that hangs does not keep all workers from starting. */
const mostSchedulerQuestions = 30
/** A larger fleet gets no broadcast. When it starts at once, answers are late, and broadcasts would delay them further. */
const mostDisturbed = 20

/**
 * Asks what is revoked, as Celery's workers do when they start, because the sender of a revocation does not repeat it.
 * All workers have heard the same revocations, so one is asked, through the queue that they share. The question is broadcast
 * only if that one is silent or nobody shares the queue, as in a fleet of Celery's workers. A lone worker does not wait.
 * Schedulers are asked as well, because they store the revocations that no running worker has heard.
 */
export class Mingle {
  readonly #node: WorkerNode
  readonly #replyKey = randomUUID()
  readonly #pages = new Set<number>()
  #endWait: () => void = () => {}
  readonly #waitEnded = new Promise<true>((resolve) => (this.#endWait = () => resolve(true)))
  #endSchedulerWait: () => void = () => {}
  readonly #schedulerWaitEnded = new Promise<true>(
    (resolve) => (this.#endSchedulerWait = () => resolve(true)),
  )
  #stopListening?: StopListening

  constructor(node: WorkerNode) {
    this.#node = node
  }

  /** It must be called before this worker listens to remote control, or the worker would find itself. */
  async hasPeers(): Promise<boolean> {
    const { worker, topology, publisher, logicalClock } = this.#node
    // Nobody else obeys this command, but the broker returns it when nobody listens.
    const probe = encodeControlRequest(topology.controlExchange, {
      method: 'ping',
      arguments: {},
      target: { destination: [worker] },
      clock: logicalClock.forward(),
    })
    if (await this.#sendToOne(probe)) return true
    return (await publisher.send({ ...probe, mandatory: true })) !== 'unroutable'
  }

  /** It is called once this worker listens to remote control, so that no revocation falls between the two. */
  async catchUp(): Promise<void> {
    const { broker, topology } = this.#node
    this.#stopListening = await listenPrivately(broker, {
      name: `${topology.prefix}${this.#replyKey}.reply.celery.pidbox`,
      bindings: [{ exchange: topology.controlReplyExchange, routingKey: this.#replyKey }],
      onDelivery: (delivery) => this.#onReply(delivery),
    })
    const hasScheduler = await this.#sendTo(schedulerHelloKey, this.#hello({}))
    const isAsked = await this.#sendToOne(this.#hello({ in_pages: true }))
    const isAnswered = isAsked && (await this.#isAnswered(patienceMs))
    if (!isAnswered) await this.#askAgain(hasScheduler && !isAsked)
    const isComplete = !hasScheduler || (await this.#hearFromScheduler())
    // The reply queue stays after a broadcast, because the first answer may be that of a worker that is just as new.
    if (isComplete && isAnswered) await this.stop()
  }

  async stop(): Promise<void> {
    this.#endWait()
    this.#endSchedulerWait()
    await this.#stopListening?.()
  }

  /** A scheduler that is busy is asked again. One that has stopped is not, because its queue is gone. */
  async #hearFromScheduler(): Promise<boolean> {
    for (let asked = 1; ; asked++) {
      if (await within(patienceMs, this.#schedulerWaitEnded, this.#node.clock)) return true
      if (asked === mostSchedulerQuestions || !(await this.#sendTo(schedulerHelloKey, this.#hello({}))))
        return false
    }
  }

  async #askAgain(mayBeAlone: boolean): Promise<void> {
    const { broker, topology, publisher } = this.#node
    const [shared] = mayBeAlone ? [] : await broker.depths([anyWorkerQueue(topology).name]).catch(() => [])
    const hello = this.#hello({ in_pages: true })
    await ((shared?.consumers ?? 0) > mostDisturbed ? this.#sendToOne(hello) : publisher.send(hello))
    if (!mayBeAlone) await this.#isAnswered(patienceMs)
    // Celery's workers cannot reach a broker in memory.
    if (mayBeAlone && broker.isDurable) await this.#isAnswered(patienceWithSchedulerMs)
  }

  /** Tells whether the shared queue has taken the message. */
  #sendToOne(message: OutgoingMessage): Promise<boolean> {
    return this.#sendTo(anyWorkerQueue(this.#node.topology).name, message)
  }

  async #sendTo(routingKey: string, message: OutgoingMessage): Promise<boolean> {
    const { topology, publisher } = this.#node
    const route = { exchange: topology.controlReplyExchange, routingKey }
    return (await publisher.send({ ...message, ...route, mandatory: true })) === 'confirmed'
  }

  async #isAnswered(limitMs: number): Promise<boolean> {
    for (;;) {
      const pagesBefore = this.#pages.size
      if (await within(limitMs, this.#waitEnded, this.#node.clock)) return true
      if (this.#pages.size === pagesBefore) return false
    }
  }

  #hello(given: TaskObject): OutgoingMessage {
    const { worker, topology, logicalClock } = this.#node
    return encodeControlRequest(topology.controlExchange, {
      method: 'hello',
      arguments: { from_node: worker, ...given },
      replyTo: { exchange: topology.controlReplyExchange, routingKey: this.#replyKey, ticket: randomUUID() },
      clock: logicalClock.forward(),
    })
  }

  #onReply({ body }: Delivery): void {
    const { revoked, logicalClock, logger } = this.#node
    try {
      const replies = replySchema.parse(JSON.parse(Buffer.from(body).toString('utf8')))
      for (const reply of Object.values(replies)) {
        const { revoked: theirs, timed, clock, page, pages, is_scheduler: isScheduler } = reply
        for (const revocation of timed) revoked.learn(revocation)
        for (const id of theirs) revoked.add(id)
        if (typeof clock === 'number') logicalClock.adjust(clock)
        if (reply.is_stale === true) continue
        if (reply.is_complete === true) revoked.isComplete = true
        if (isScheduler === true) this.#endSchedulerWait()
        else if (page === undefined || this.#pages.add(page).size === pages) this.#endWait()
      }
    } catch (error) {
      logger.warn({ reason: messageOf(error) }, 'the answer of another worker could not be read')
    }
  }
}
