import { setTimeout as sleep } from 'node:timers/promises'
import { startInstallation } from '../installation.ts'
import type { GrowthSubject } from '../subject.ts'

/** Idle workers, heard by two schedulers. Young workers count their fleet often, so a settled one costs a little less. */
export const subject: GrowthSubject = {
  of: 'idle workers',
  cost: "ms of RabbitMQ's processor time a second, beyond that without workers",
  sizes: [10, 30, 100],
  async prepare(surroundings) {
    const { topology, connect, growTo, timed } = await startInstallation(surroundings)
    const schedulers = ['scheduler-1', 'scheduler-2']
    let heard = 0
    for (const name of schedulers) {
      const broker = await connect(name)
      const bindings = [{ exchange: topology.eventExchange, routingKey: 'worker.#' }]
      await broker.declarePrivateQueue({ name, bindings, messageTtlMs: 5_000 })
      await broker.consume({ queue: name, prefetch: 0, noAck: true, onDelivery: () => void heard++ })
    }
    const empty = await timed(() => sleep(3_000))
    return async (size) => {
      await growTo(size)
      // One interval between heartbeats passes first, and one is measured.
      const intervalMs = Math.floor(Math.sqrt(size)) * 1_000
      await sleep(intervalMs)
      heard = 0
      const { seconds, brokerMs } = await timed(() => sleep(intervalMs))
      return {
        cost: brokerMs / seconds - empty.brokerMs / empty.seconds,
        broker_cores: brokerMs / seconds / 1_000,
        beats_per_s: heard / schedulers.length / seconds,
      }
    }
  },
}
