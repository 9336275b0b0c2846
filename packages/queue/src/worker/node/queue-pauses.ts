import { messageOf } from '@celeriac/core'
import { pauseMarker } from '../../control/queue-handle.ts'
import type { PlainWorker } from '../plain/plain-worker.ts'
import type { WorkerNode } from './worker-node.ts'

/** Covers a process that died between changing a marker and telling the workers. */
const pollMs = 60_000

/** Keeps a worker's paused queues in step with the markers in the broker. Commands only prompt it to read them. */
export class QueuePauses {
  readonly #node: WorkerNode
  readonly #plain: PlainWorker | undefined
  readonly #paused = new Set<string>()
  #last: Promise<unknown> = Promise.resolve()
  #timer: NodeJS.Timeout | undefined

  constructor(node: WorkerNode, plain: PlainWorker | undefined) {
    this.#node = node
    this.#plain = plain
  }

  /** Call it after remote control listens and before the queues are consumed. */
  async start(queues: readonly string[]): Promise<void> {
    await this.read(queues)
    this.#timer = setInterval(() => this.refresh(), pollMs).unref()
  }

  stop(): void {
    clearInterval(this.#timer)
  }

  /** Reads run one after another, so that an older answer never wins. */
  read(queues: readonly string[]): Promise<void> {
    const reading = this.#last.then(() => this.#read(queues))
    this.#last = reading.catch(() => undefined)
    return reading
  }

  /** Catches up on commands that the worker may have missed. */
  refresh(): void {
    this.read(this.#plain?.queues ?? []).catch((error: unknown) =>
      this.#node.logger.warn({ reason: messageOf(error) }, 'cannot read which queues are paused'),
    )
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
