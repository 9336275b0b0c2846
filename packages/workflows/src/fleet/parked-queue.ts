import { withParked, type HeldMessage, type Topology } from '@celeriac/broker'
import type { Broker, Clock } from '@celeriac/core'
import { sleep } from '@celeriac/runtime'

const returnChecks = 100
const returnCheckMs = 20

/**
 * The parked messages of one broker. Reading them takes them off the queue for a moment, so requests take turns: a second
 * reader would find the queue empty.
 */
export class ParkedQueue {
  readonly #broker: Broker
  readonly #topology: Topology
  readonly #clock: Clock
  #turn: Promise<unknown> = Promise.resolve()
  #countBeforeHold: number | null = null

  constructor(broker: Broker, topology: Topology, clock: Clock) {
    this.#broker = broker
    this.#topology = topology
    this.#clock = clock
  }

  /** Includes the messages that a request holds now. */
  async count(): Promise<number> {
    if (this.#countBeforeHold !== null) return this.#countBeforeHold
    const depth = await this.#readDepth()
    return this.#countBeforeHold ?? depth
  }

  /** As `withParked`. `work` also gets the number of all parked messages, and says how many it has replayed. */
  hold<Result extends { readonly replayed: number }>(
    limit: number,
    work: (held: readonly HeldMessage[], total: number) => Promise<Result>,
  ): Promise<Result> {
    return this.#takeTurn(async () => {
      const total = (this.#countBeforeHold = await this.#readDepth())
      try {
        const result = await withParked(this.#broker, this.#topology, limit, (held) =>
          work(held, Math.max(total, held.length)),
        )
        await this.#waitForDepth(total - result.replayed)
        return result
      } finally {
        this.#countBeforeHold = null
      }
    })
  }

  purge(): Promise<number> {
    return this.#takeTurn(() => this.#broker.purge(this.#topology.deadLetter))
  }

  #takeTurn<Result>(work: () => Promise<Result>): Promise<Result> {
    const result = this.#turn.then(work)
    this.#turn = result.catch(() => undefined)
    return result
  }

  /** Brokers do not confirm that a message is back. The wait is limited, because another program may have taken some. */
  async #waitForDepth(expected: number): Promise<void> {
    for (let checks = 0; checks < returnChecks && (await this.#readDepth()) < expected; checks++)
      await sleep(returnCheckMs, this.#clock)
  }

  async #readDepth(): Promise<number> {
    const [depth] = await this.#broker.depths([this.#topology.deadLetter])
    return depth?.messages ?? 0
  }
}
