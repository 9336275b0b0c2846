import { messageOf } from '@celeriac/core'
import { pauseMarker } from '../../control/queue-handle.ts'
import type { PlainWorker } from '../plain/plain-worker.ts'
import type { WorkerNode } from './worker-node.ts'

/** Covers a process that died between changing a marker and telling the workers. */
const pollMs = 60_000
/** RabbitMQ logs an error whenever it is asked for a missing marker, so running queues are polled less often. */
const pollsPerFullRead = 15
/** A policy or another program may have given a paused queue an expiry, whose length a client cannot ask for. */
const renewalMs = 1_000

/** Keeps a worker's paused queues in step with the markers in the broker. Commands only prompt it to read them. */
export class QueuePauses {
  readonly #node: WorkerNode
  readonly #plain: PlainWorker | undefined
  readonly #paused = new Set<string>()
  #last: Promise<unknown> = Promise.resolve()
  #timer: NodeJS.Timeout | undefined
  #renewalTimer: NodeJS.Timeout | undefined
  #isRenewing = false

  constructor(node: WorkerNode, plain: PlainWorker | undefined) {
    this.#node = node
    this.#plain = plain
  }

  /** Call it after remote control listens and before the queues are consumed. */
  async start(queues: readonly string[]): Promise<void> {
    await this.read(queues)
    let polls = 0
    const poll = (): void => this.refresh(++polls % pollsPerFullRead === 0 ? undefined : [...this.#paused])
    this.#timer = setInterval(poll, pollMs).unref()
    this.#renewalTimer = setInterval(() => void this.#renew(), renewalMs).unref()
  }

  stop(): void {
    clearInterval(this.#timer)
    clearInterval(this.#renewalTimer)
  }

  /** Reads run one after another, so that an older answer never wins. */
  read(queues: readonly string[]): Promise<void> {
    const reading = this.#last.then(() => this.#read(queues))
    this.#last = reading.catch(() => undefined)
    return reading
  }

  /** Catches up on commands that the worker may have missed. */
  refresh(queues: readonly string[] = this.#plain?.queues ?? []): void {
    this.read(queues).catch((error: unknown) =>
      this.#node.logger.warn({ reason: messageOf(error) }, 'cannot read which queues are paused'),
    )
  }

  /** Asking for the depth of a classic queue restarts its expiry. */
  async #renew(): Promise<void> {
    if (this.#paused.size === 0 || this.#isRenewing) return
    this.#isRenewing = true
    // The broker's adapter logs an outage.
    await this.#node.broker.depths([...this.#paused]).catch(() => undefined)
    this.#isRenewing = false
  }

  async #read(queues: readonly string[]): Promise<void> {
    const { broker, topology, logger } = this.#node
    if (this.#plain === undefined || queues.length === 0) return
    const markers = await broker.depths(queues.map((queue) => pauseMarker(queue, topology.prefix)))
    for (const queue of queues) {
      const isPaused = markers.some((marker) => marker.queue === pauseMarker(queue, topology.prefix))
      if (isPaused === this.#paused.has(queue)) continue
      await this.#plain.setPaused(queue, isPaused)
      if (isPaused) this.#paused.add(queue)
      else this.#paused.delete(queue)
      if (isPaused) logger.warn({ queue }, 'the queue is paused; its calls wait until it is resumed')
      else logger.info({ queue }, 'the queue is resumed')
    }
  }
}
