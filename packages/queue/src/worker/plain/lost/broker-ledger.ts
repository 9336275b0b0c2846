import { AppError, maxTaskBytes, messageOf, type Consumer } from '@celeriac/core'
import type { WorkerNode } from '../../node/worker-node.ts'
import { silenceMs, type CallAddress, type CallLedger, type FailCall, type KeptCall } from './call-ledger.ts'
import { NoticeReader, type Notice } from './notice-reader.ts'

type BrokerLedgerDeps = Pick<WorkerNode, 'worker' | 'broker' | 'publisher' | 'topology' | 'logger'>

/** The queue deletes itself when no worker has used it for a week. */
const abandonedMs = 604_800_000

/**
 * Keeps running calls in RabbitMQ. Each task queue has a queue of notices, to which workers send the start and the end of a
 * call, and heartbeats. All of them subscribe, and RabbitMQ makes one the reader. A lost connection alone therefore fails no call.
 */
export class BrokerLedger implements CallLedger {
  /** The reader then acknowledges the older notice, which so never reaches `consumer_timeout`. */
  readonly renewAfterMs = silenceMs.any
  /** The body grows by a third in a notice. */
  readonly maxBodyBytes = maxTaskBytes / 2
  readonly #deps: BrokerLedgerDeps
  readonly #instance: string
  readonly #declared = new Set<string>()
  readonly #subscriptions = new Map<string, { readonly reader: NoticeReader; readonly consumer: Consumer }>()
  readonly #beating = new Set<string>()
  #hasWarned = false

  constructor(instance: string, deps: BrokerLedgerDeps) {
    this.#instance = instance
    this.#deps = deps
  }

  write({ key, queue }: CallAddress, call: KeptCall): Promise<void> {
    return this.#send(queue, { type: 'running', instance: this.#instance, key, call })
  }

  remove({ key, queue }: CallAddress): Promise<void> {
    return this.#send(queue, { type: 'ended', instance: this.#instance, key })
  }

  async beat(queues: ReadonlySet<string>): Promise<void> {
    const read = [...this.#subscriptions].flatMap(([queue, { reader }]) => (reader.isHolding ? [queue] : []))
    await Promise.all([...new Set([...queues, ...read])].map((queue) => this.#beatOn(queue)))
  }

  async sweep(queues: readonly string[], fail: FailCall): Promise<void> {
    for (const [queue, { reader }] of this.#subscriptions) {
      if (queues.includes(queue)) await reader.sweep((call) => fail(call, queue))
      else await this.#unsubscribe(queue)
    }
    await Promise.all(
      queues.filter((queue) => !this.#subscriptions.has(queue)).map((queue) => this.#subscribe(queue)),
    )
  }

  async close(): Promise<void> {
    await Promise.all([...this.#subscriptions.keys()].map((queue) => this.#unsubscribe(queue)))
  }

  #nameOf(queue: string): string {
    return `${this.#deps.topology.prefix}celeriac.lost.${queue}`
  }

  /** Heartbeats that piled up during an outage would arrive together, and count as a long silence of the others. */
  async #beatOn(queue: string): Promise<void> {
    if (this.#beating.has(queue)) return
    this.#beating.add(queue)
    const notice = { type: 'alive', instance: this.#instance, worker: this.#deps.worker } as const
    await this.#send(queue, notice).finally(() => this.#beating.delete(queue))
  }

  async #send(queue: string, notice: Notice): Promise<void> {
    const { broker, publisher } = this.#deps
    // Waiting for the connection would hold up a stop.
    if (broker.state !== 'open') throw new AppError('BROKER_UNAVAILABLE', 'the broker takes no messages')
    if (!this.#declared.has(queue)) await this.#declare(queue)
    const outcome = await publisher.send({
      exchange: '',
      routingKey: this.#nameOf(queue),
      body: Buffer.from(JSON.stringify(notice)),
      persistent: notice.type !== 'alive',
      maxBytes: maxTaskBytes,
    })
    if (outcome === 'unroutable') this.#declared.delete(queue)
    if (outcome !== 'confirmed') throw new AppError('BROKER_UNAVAILABLE', `a notice was ${outcome}`)
  }

  async #declare(queue: string): Promise<void> {
    const { broker, logger } = this.#deps
    const name = this.#nameOf(queue)
    try {
      await broker.declare({
        queues: [{ name, type: 'classic', isSingleActiveConsumer: true, expiresMs: abandonedMs }],
      })
    } catch (error) {
      const fields = { queue, reason: messageOf(error) }
      if (!this.#hasWarned)
        logger.warn(fields, 'lost calls are not reported; let this worker declare the queues celeriac.lost.*')
      this.#hasWarned = true
      throw error
    }
    // A reconnect must not depend on this queue, whose cluster node may be down.
    broker.undeclare({ queues: [name] })
    this.#declared.add(queue)
  }

  async #subscribe(queue: string): Promise<void> {
    await this.#declare(queue)
    const reader = new NoticeReader(this.#instance)
    const consumer = await this.#deps.broker.consume({
      queue: this.#nameOf(queue),
      prefetch: 0,
      onDelivery: (delivery) => reader.receive(delivery),
      onMissing: () => this.#declare(queue),
      onState: (state) => {
        if (state === 'lost') reader.release()
      },
    })
    this.#subscriptions.set(queue, { reader, consumer })
    // This shows the reader that a worker of this name has been replaced.
    if (!reader.isHolding) await this.#beatOn(queue)
  }

  async #unsubscribe(queue: string): Promise<void> {
    const subscription = this.#subscriptions.get(queue)
    this.#subscriptions.delete(queue)
    await subscription?.consumer.cancel()
    subscription?.reader.release()
  }
}
