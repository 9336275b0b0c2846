import { randomUUID } from 'node:crypto'
import { maxTaskBytes, messageOf, type Delivery, type PublishOutcome } from '@celeriac/core'
import { within } from '@celeriac/runtime'
import { z } from 'zod'
import { encodeControlRequest } from '../../control/control-message.ts'
import { listenPrivately, type StopListening } from '../../control/private-queue.ts'
import { revokedListSchema } from './revoked-ids.ts'
import type { WorkerNode } from './worker-node.ts'

const replySchema = z.record(
  z.string(),
  z.looseObject({
    revoked: revokedListSchema,
    clock: z.number().nullish(),
  }),
)

/** Workers that are there but do not answer are waited for this long. Celery waits as long in any case. */
const patienceMs = 1_000

/**
 * Asks the other workers what is revoked, as Celery's workers do when they start: the sender of a revocation does not
 * repeat it. All have heard of the same revocations, so the first answer will do; a worker that is alone does not wait.
 */
export class Mingle {
  readonly #node: WorkerNode
  readonly #replyKey = randomUUID()
  readonly #ticket = randomUUID()
  #onAnswer: () => void = () => {}
  #stopListening?: StopListening

  constructor(node: WorkerNode) {
    this.#node = node
  }

  /** Tells whether there are other workers. It must be called before this one listens to remote control itself. */
  async start(): Promise<boolean> {
    const { broker, topology } = this.#node
    this.#stopListening = await listenPrivately(broker, {
      name: `${topology.prefix}${this.#replyKey}.reply.celery.pidbox`,
      bindings: [{ exchange: topology.controlReplyExchange, routingKey: this.#replyKey }],
      onDelivery: (delivery) => this.#onReply(delivery),
    })
    return (await this.#greet(randomUUID())) !== 'unroutable'
  }

  /** It is called once this worker listens to remote control, so that no revocation falls between the two. */
  async catchUp(): Promise<void> {
    const { clock, logger } = this.#node
    const answer = new Promise<true>((resolve) => (this.#onAnswer = () => resolve(true)))
    const [isAnswered] = await Promise.all([within(patienceMs, answer, clock), this.#greet(this.#ticket)])
    if (!isAnswered) logger.warn('no other worker has told what is revoked')
  }

  async stop(): Promise<void> {
    this.#onAnswer()
    await this.#stopListening?.()
  }

  #greet(ticket: string): Promise<PublishOutcome> {
    const { worker, topology, publisher, revoked, logicalClock } = this.#node
    const hello = encodeControlRequest(topology.controlExchange, {
      method: 'hello',
      arguments: { from_node: worker, revoked: revoked.byTime() },
      replyTo: { exchange: topology.controlReplyExchange, routingKey: this.#replyKey, ticket },
      clock: logicalClock.forward(),
    })
    return publisher.send({ ...hello, mandatory: true, maxBytes: maxTaskBytes })
  }

  #onReply({ body, headers }: Delivery): void {
    const { revoked, logicalClock, logger } = this.#node
    try {
      const replies = replySchema.parse(JSON.parse(Buffer.from(body).toString('utf8')))
      for (const { revoked: theirs, clock } of Object.values(replies)) {
        for (const id of theirs) revoked.add(id)
        if (typeof clock === 'number') logicalClock.adjust(clock)
      }
      if (headers?.['ticket'] === this.#ticket) this.#onAnswer()
    } catch (error) {
      logger.warn({ reason: messageOf(error) }, 'the answer of another worker could not be read')
    }
  }
}
