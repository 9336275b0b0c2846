import { callHeader, parseIdentity } from '@celeriac/celery'
import type { Broker, Clock, Instant, JsonObject } from '@celeriac/core'
import { readEarlierIds } from '../revocation/call-time.ts'
import { systemClock, within } from '@celeriac/runtime'

/** An unknown value is undefined. @internal */
export interface QueueBacklog {
  readonly queue: string
  readonly messages: number
  readonly consumers: number
  readonly oldestAgeS: number | undefined
  readonly limited: number | undefined
  readonly sleeping?: number | undefined
}

export interface BacklogReaderDeps {
  readonly broker: Broker
  /** Callers stamp their calls by the wall clock, so this must be one too. */
  readonly clock: Clock
  readonly countLimited?: (queue: string) => Promise<number> | undefined
  readonly countSleeping?: (queue: string) => Promise<number> | undefined
}

/** RabbitMQ closes a channel and logs an error whenever it is asked for a missing queue. */
const askAgainAfterMs = 30_000
/** A silent limit store must not hide what the broker has answered. */
const storeWaitMs = 1_000

/** Measures task queues without creating any. Its cost does not grow with their length. @internal */
export class BacklogReader {
  readonly #deps: BacklogReaderDeps
  readonly #missingAt = new Map<string, Instant>()

  constructor(deps: BacklogReaderDeps) {
    this.#deps = deps
  }

  wasMissing(queue: string): boolean {
    return this.#missingAt.has(queue)
  }

  /** Leaves out the queues that were not measured. @throws AppError BROKER_UNAVAILABLE */
  async read(queues: readonly string[]): Promise<QueueBacklog[]> {
    const { broker, clock } = this.#deps
    for (const [queue, at] of this.#missingAt)
      if (clock.now() - at >= askAgainAfterMs) this.#missingAt.delete(queue)
    const asked = [...new Set(queues)].filter((queue) => !this.wasMissing(queue))
    if (asked.length === 0) return []
    const depths = new Map((await broker.depths(asked)).map((depth) => [depth.queue, depth]))
    if (broker.isDurable && broker.canDelay !== true)
      for (const queue of asked) if (!depths.has(queue)) this.#missingAt.set(queue, clock.now())
    const reachable = asked.filter((queue) => depths.get(queue)?.isUnreachable !== true)
    return Promise.all(
      reachable.map(async (queue) => {
        const { messages = 0, consumers = 0 } = depths.get(queue) ?? {}
        const [oldestAgeS, limited, sleeping] = await Promise.all([
          this.#readAge(queue),
          this.#awaitStore(this.#deps.countLimited?.(queue)),
          this.#awaitStore(this.#deps.countSleeping?.(queue)),
        ])
        return { queue, messages, consumers, oldestAgeS, limited, sleeping }
      }),
    )
  }

  async #readAge(queue: string): Promise<number | undefined> {
    const heads = await this.#deps.broker.peekHeaders?.(queue)
    if (heads === undefined) return undefined
    const times = heads.map(readDueTime).filter(Number.isFinite)
    if (times.length === 0) return heads.length === 0 ? 0 : undefined
    return Math.max(0, Math.round(this.#deps.clock.now() - Math.min(...times))) / 1_000
  }

  async #awaitStore(count: Promise<number> | undefined): Promise<number | undefined> {
    return count && within(storeWaitMs, count, systemClock).catch(() => undefined)
  }
}

/** A retry keeps the time of its first attempt, so only its ETA counts. The result is not finite for a call without a time. */
function readDueTime(headers: JsonObject): number {
  const { [callHeader]: identity, id, eta, retries } = headers
  const madeAt =
    (retries ? null : (readEarlierIds({ headers })?.at ?? parseIdentity(identity, id).time)) ?? -Infinity
  return Math.max(madeAt, typeof eta === 'string' ? Date.parse(eta) : -Infinity)
}
