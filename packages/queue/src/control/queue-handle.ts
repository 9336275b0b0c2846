import { createHash } from 'node:crypto'
import { AppError, type Broker } from '@celeriac/core'
import { z } from 'zod'
import { declareMissing } from '../declare-missing.ts'
import { reportPurge } from '../history/report-purge.ts'
import type { ControlClient } from './control-client.ts'
import { createLeaseWait, type LeaseWait } from './release-queue.ts'

/** The calls of one queue. A count that nobody can give is null. */
export interface QueueCounts {
  /** Calls that are due and wait for a slot, in the outbox or the broker, or prefetched by a worker. */
  readonly waiting: number | null
  /** Calls that are not due yet. RabbitMQ cannot count them by queue. */
  readonly delayed: number | null
  /** Calls that wait in the limit store for their key's turn. */
  readonly limited: number | null
  readonly running: number | null
  /** Durable calls that wait for a time, an event or a child. It is absent unless the store reports some. */
  readonly sleeping?: number
  readonly isPaused: boolean
}

export interface QueueHandleDeps {
  readonly broker: () => Promise<Broker>
  readonly control: ControlClient
  readonly prefix: string
  /** Gives null where the application's limit store is unknown. */
  readonly countLimited?: ((queue: string) => Promise<number | null>) | undefined
  readonly releaseLimited?: (
    queue: string,
    broker: Broker,
    wait: LeaseWait,
    prefix: string,
  ) => Promise<number | null>
  readonly countOutbox?: (
    queue: string,
  ) => Promise<{ readonly due: number; readonly delayed: number } | undefined>
  readonly countSleeping?: (queue: string) => Promise<number>
  /** The number of workers, if it is known. Otherwise their answers are awaited for a second. */
  readonly workers?: number | undefined
}

const longestName = 255

/** A queue is paused while an empty queue of this name exists, which every broker keeps across restarts. @internal */
export function pauseMarker(queue: string, prefix: string): string {
  const start = `${prefix}celeriac.paused.`
  const isShort = Buffer.byteLength(start + queue) <= longestName
  return start + (isShort ? queue : createHash('sha256').update(queue).digest('hex'))
}

const count = z.int().nonnegative()
const heldSchema = z.object({ running: count, waiting: count, delayed: count, limited: count.nullable() })
const purgedSchema = z.object({ purged: count.nullable() })

const sum = (numbers: readonly number[]): number => numbers.reduce((total, each) => total + each, 0)

/** Creates the marker of a pause, unless it exists. @internal */
export async function declareMarker(broker: Broker, name: string): Promise<void> {
  await declareMissing(broker, { queues: [{ name, type: 'classic' }] })
  // Otherwise a reconnect of this process would undo another's `resume`.
  broker.undeclare({ queues: [name] })
}

/** Counts, pauses and resumes one queue of plain tasks, and removes calls from it. It needs no scheduler. */
export class QueueHandle {
  readonly name: string
  readonly #deps: QueueHandleDeps
  readonly #marker: string

  /** @internal */
  constructor(name: string, deps: QueueHandleDeps) {
    if (name === '' || Buffer.byteLength(name) > longestName)
      throw new AppError('CONFIG_INVALID', `the name of a queue must have 1 to ${longestName} bytes`)
    this.name = name
    this.#deps = deps
    this.#marker = pauseMarker(name, deps.prefix)
  }

  /** Asks the broker and the workers, which takes a second. A call that moves meanwhile may be missed or counted twice. */
  async counts(): Promise<QueueCounts> {
    const broker = await this.#deps.broker()
    const [depths, delayed, stored, sleeping, held, outbox] = await Promise.all([
      broker.depths([this.name, this.#marker]),
      broker.countDelayed?.(this.name),
      this.#deps.countLimited?.(this.name).catch(() => null),
      this.#deps.countSleeping?.(this.name).catch(() => null),
      this.#ask('queue_counts', heldSchema),
      this.#deps.countOutbox?.(this.name),
    ])
    const depth = depths.find(({ queue }) => queue === this.name)
    const total = (kind: 'running' | 'waiting' | 'delayed'): number => sum(held.map((each) => each[kind]))
    // All workers read the same limit store.
    const limited = [stored, ...held.map((each) => each.limited)].filter((each) => typeof each === 'number')
    return {
      waiting:
        depth?.isUnreachable === true ? null : (depth?.messages ?? 0) + total('waiting') + (outbox?.due ?? 0),
      delayed: delayed === undefined ? null : delayed + total('delayed') + (outbox?.delayed ?? 0),
      limited: limited.length === 0 ? null : Math.max(...limited),
      running: held.length < Math.min(1, depth?.consumers ?? 0) ? null : total('running'),
      ...(sleeping ? { sleeping } : {}),
      isPaused: depths.some(({ queue }) => queue === this.#marker),
    }
  }

  /** No worker starts a call of this queue until `resume`, not even one that starts later. Running calls finish. */
  async pause(): Promise<void> {
    await declareMarker(await this.#deps.broker(), this.#marker)
    await this.#ask('read_pause', z.unknown())
  }

  async resume(): Promise<void> {
    await (await this.#deps.broker()).deleteQueue(this.#marker)
    await this.#ask('read_pause', z.unknown())
  }

  /**
   * Makes sure that a call which has not started never runs. The next worker that reads it ends it as revoked. On Redis a
   * delayed call moves to the head of the queue for that. A durable call that waits is revoked too.
   */
  async remove(taskId: string): Promise<void> {
    await this.#deps.control.revoke(taskId)
    await (await this.#deps.broker()).endDelay?.(this.name, taskId)
  }

  /** Returns the calls that only a Celeriac worker would find to the queue. RabbitMQ ends delays by itself. @internal */
  async release(
    onWait: (notice: string) => void = () => {},
  ): Promise<{ delayed: number; limited: number | null }> {
    await this.#refuseLiveWorkers()
    const broker = await this.#deps.broker()
    const wait = createLeaseWait(this.name, onWait)
    // Celery would return a killed worker's deliveries only after its visibility timeout.
    while (await broker.isHeld?.(this.name)) await wait()
    const limited = (await this.#deps.releaseLimited?.(this.name, broker, wait, this.#deps.prefix)) ?? null
    const delayed = (await broker.countDelayed?.(this.name)) ?? 0
    await broker.endDelay?.(this.name)
    return { delayed, limited }
  }

  /** Has the workers delete the calls that wait in their limit store, and returns the number, or null if none answers. @internal */
  async purgeLimited(): Promise<number | null> {
    const at = Date.now()
    const counts = (await this.#ask('purge_limited', purgedSchema)).map(({ purged }) => purged)
    if (counts.includes(null))
      throw new AppError(
        'STORE_UNAVAILABLE',
        'a worker cannot reach its limit store, so limited calls may remain; purge again when it is back',
      )
    if (counts.length === 0) return null
    await reportPurge(await this.#deps.broker(), this.#deps.prefix, [this.name], { at })
    return sum(counts.map((each) => each ?? 0))
  }

  /** A worker would put the released calls back into the store. */
  async #refuseLiveWorkers(): Promise<void> {
    const { control } = this.#deps
    const replies = await control.request('queue_counts', { queue: this.name }, { timeout: 2 })
    // Celery's workers answer this command with an error.
    const destination = [...replies].flatMap(([name, reply]) =>
      heldSchema.safeParse(reply).success ? name : [],
    )
    if (destination.length === 0) return
    const served = await control.inspect.activeQueues({ destination, timeout: 10 })
    const live = destination.filter(
      (worker) => served.get(worker)?.some(({ name }) => name === this.name) ?? true,
    )
    if (live.length > 0)
      throw new AppError(
        'CONFLICT_QUEUE_RESERVED',
        `nothing was released, because ${live.join(', ')} still serves ${this.name}; stop every Celeriac worker of the queue first`,
      )
  }

  async #ask<Answer>(method: string, schema: z.ZodType<Answer>): Promise<Answer[]> {
    const { control, workers: limit } = this.#deps
    const replies = await control.request(method, { queue: this.name }, limit === undefined ? {} : { limit })
    return [...replies.values()].flatMap((reply) => schema.safeParse(reply).data ?? [])
  }
}
