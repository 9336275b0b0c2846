import type { Broker, Clock, Instant, QueueDepth } from '@celeriac/core'

/** RabbitMQ closes a channel and logs an error whenever it is asked for a missing queue. */
const askAgainAfterMs = 15_000
const mostRemembered = 300

/** Reads the depths of one broker's queues without creating any. */
export class QueueProbe {
  readonly #broker: Broker
  readonly #clock: Clock
  #missingAt: ReadonlyMap<string, Instant> = new Map()
  #found: readonly string[] = []

  constructor(broker: Broker, clock: Clock) {
    this.#broker = broker
    this.#clock = clock
  }

  /** The queues that existed at the last reading. A queue matters most after its last worker has gone. */
  get found(): readonly string[] {
    return this.#found
  }

  /** Leaves out the queues that do not exist. Those in `expected` are asked for even if they were just missing. */
  async read(names: readonly string[], expected: ReadonlySet<string>): Promise<Map<string, QueueDepth>> {
    const now = this.#clock.now()
    const skipped = new Map(
      [...this.#missingAt].filter(([name, at]) => now - at < askAgainAfterMs && !expected.has(name)),
    )
    const asked = names.filter((name) => !skipped.has(name))
    const depths = new Map((await this.#broker.depths(asked)).map((depth) => [depth.queue, depth]))
    // Only Redis delays by itself, and there a question costs nothing.
    const isRedis = this.#broker.canDelay === true
    if (this.#broker.isDurable && !isRedis)
      this.#missingAt = new Map([
        ...skipped,
        ...asked.filter((name) => !depths.has(name)).map((name) => [name, now] as const),
      ])
    // An empty queue leaves no trace in Redis, so its name must be kept for the messages that arrive later.
    const kept = isRedis ? [...expected, ...this.#found] : []
    this.#found = [...new Set([...depths.keys(), ...kept])].slice(0, mostRemembered)
    return depths
  }
}
