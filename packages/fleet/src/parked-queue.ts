import { countParkedReaders, withParked, type HeldMessage, type Topology } from '@celeriac/broker'
import { maxParkedAtOnce } from '@celeriac/contracts'
import type { Broker, Clock } from '@celeriac/core'
import { sleep } from '@celeriac/runtime'

const readerChecks = 40
const readerCheckMs = 50

/** The parked messages of one broker. Requests to this scheduler take turns here, which saves them polling the broker. */
export class ParkedQueue {
  readonly #broker: Broker
  readonly #topology: Topology
  readonly #clock: Clock
  #turn: Promise<unknown> = Promise.resolve()
  #countBeforeHold: number | null = null
  #lastCount = Infinity

  constructor(broker: Broker, topology: Topology, clock: Clock) {
    this.#broker = broker
    this.#topology = topology
    this.#clock = clock
  }

  /** Includes the messages that a reader holds now. */
  async count(): Promise<number> {
    for (let checks = 0; this.#countBeforeHold === null; checks++) {
      const depth = await this.#readDepth()
      if (depth >= this.#lastCount) return this.#countBeforeHold ?? (this.#lastCount = depth)
      // Another process may hold the missing messages.
      if ((await countParkedReaders(this.#broker, this.#topology)) === 0)
        return (this.#lastCount = Math.max(depth, await this.#readDepth()))
      if (checks >= readerChecks) return Number.isFinite(this.#lastCount) ? this.#lastCount : depth
      await sleep(readerCheckMs, this.#clock)
    }
    return this.#countBeforeHold
  }

  /** As `withParked`. */
  hold<Result>(
    limit: number,
    work: (held: readonly HeldMessage[], total: number) => Promise<Result>,
  ): Promise<Result> {
    const result = this.#turn
      .then(() =>
        withParked(this.#broker, this.#topology, limit, (held, total) => {
          this.#countBeforeHold = total
          return work(held, total)
        }),
      )
      .finally(() => (this.#countBeforeHold = null))
    this.#turn = result.catch(() => undefined)
    return result
  }

  /** Deletes the messages of these calls, and returns the ids that it found. */
  discardCalls(taskIds: ReadonlySet<string>): Promise<string[]> {
    return this.hold(maxParkedAtOnce, async (held) => {
      const found = held.filter(({ message }) => taskIds.has(message.attemptId ?? ''))
      for (const one of found) one.discard()
      return found.map(({ message }) => message.attemptId ?? '')
    })
  }

  purge(): Promise<number> {
    return this.hold(0, () => this.#broker.purge(this.#topology.deadLetter))
  }

  async #readDepth(): Promise<number> {
    const [depth] = await this.#broker.depths([this.#topology.deadLetter])
    return depth?.messages ?? 0
  }
}
