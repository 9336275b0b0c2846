import type { Topology } from '@celeriac/broker'
import type { OutgoingMessage } from '@celeriac/core'
import type { Watch } from './invariants/watch.ts'
import type { Network, ServerConsumer } from './sim-connection.ts'

/** Makes the broker lose what it has confirmed, as a purge does, and tells the watch which attempts were hit. */
export class MessageLoss {
  readonly #network: Network
  readonly #topology: Topology
  readonly #watch: Watch
  #endsAt = 0

  constructor(network: Network, topology: Topology, watch: Watch) {
    this.#network = network
    this.#topology = topology
    this.#watch = watch
  }

  /** A consumer that drops everything takes the tasks that wait, and those that come back from workers. */
  begin(forMs: number): void {
    const { loop, server } = this.#network
    this.#endsAt = Math.max(this.#endsAt, loop.now + forMs)
    const name = this.#topology.executorQueue('local')
    const queue = server.queue(name, Symbol('loss'))
    const drain: ServerConsumer = {
      prefetch: 0,
      noAck: true,
      unacked: new Map(),
      deliver: (_tag, { properties }) => {
        this.#watch.onMessageLost(properties)
        this.#watch.onAcked(name, properties)
      },
      onLost: () => {},
    }
    loop.after(0, null, 'loss begins', () => {
      queue.addConsumer(drain)
      loop.after(forMs, null, 'loss ends', () => queue.removeConsumer(drain))
    })
  }

  /** Requests of users are spared, because no row stands behind them: their users have to ask again. */
  swallows(message: OutgoingMessage): boolean {
    if (
      this.#network.loop.now >= this.#endsAt ||
      this.#topology.partitionOfQueue(message.routingKey) === null
    )
      return false
    if (
      /"(?:run\.(?:cancel|force_cancel|rerun)|operator\.(?:decide|skip))"/.test(
        new TextDecoder().decode(message.body),
      )
    )
      return false
    this.#watch.onMessageLost(message)
    return true
  }
}
