import { artifactLayout } from '@celeriac/artifacts'
import { createAmqpBroker } from '@celeriac/broker'
import type { Broker } from '@celeriac/core'
import { changePartitionCount, createEngineMetrics, Engine } from '@celeriac/engine'
import { createMetrics, silentLogger, systemClock } from '@celeriac/runtime'
import { createPgStore } from '@celeriac/store'
import { setTimeout } from 'node:timers/promises'
import { Platform } from '../../../support/platform.ts'
import { until } from '../../../support/until.ts'
import type { GrowthSubject } from '../subject.ts'

const partitionsPerEngine = 4
const idleS = 2
/** Within this time every engine has heard a beat of every other one. */
const settleMs = 1_200

/** One live installation grows from size to size, and gets an engine for every four partitions. */
export const subject: GrowthSubject = {
  of: 'partitions',
  cost: 'messages a second that idle engines publish',
  sizes: [12, 24, 48],
  async prepare({ defer }) {
    const platform = await Platform.create('distributed')
    defer(() => platform.destroy())
    const { topology } = platform
    const logger = silentLogger()
    const store = createPgStore({ url: platform.databaseUrl })
    await store.start()
    defer(() => store.stop())
    let published = 0
    const connect = async (name: string): Promise<Broker> => {
      const broker = createAmqpBroker({ url: platform.amqpUrl, topology, name, logger })
      await broker.start()
      defer(() => broker.stop())
      const publish = broker.publish.bind(broker)
      broker.publish = (messages) => {
        published += messages.length
        return publish(messages)
      }
      return broker
    }
    const command = await connect('command')
    const engines: Engine[] = []
    const addEngine = async (name: string): Promise<void> => {
      const engine = new Engine({
        store,
        broker: await connect(name),
        topology,
        logger,
        name,
        clock: systemClock,
        random: Math.random,
        artifacts: artifactLayout('file:///artifacts'),
        metrics: createEngineMetrics(createMetrics({ processMetrics: false })),
      })
      engines.push(engine)
      defer(() => engine.stop())
      await engine.start()
    }

    return async (size) => {
      const startedAt = performance.now()
      await changePartitionCount(size, { store, broker: command, topology })
      const changedAt = performance.now()
      while (engines.length < size / partitionsPerEngine) await addEngine(`engine-${engines.length}`)
      await until(
        async () => {
          const shares = engines.map(({ partitions }) => partitions.filter((each) => each < size).length)
          const isEven = Math.max(...shares) - Math.min(...shares) <= 1
          if (!isEven || shares.reduce((sum, share) => sum + share) !== size)
            throw new Error(`the shares are ${shares.join()}`)
        },
        { intervalMs: 100 },
      )
      const evenAt = performance.now()
      await setTimeout(settleMs)
      published = 0
      await setTimeout(idleS * 1_000)
      return {
        cost: published / idleS,
        engines: engines.length,
        change_ms: changedAt - startedAt,
        even_after_ms: evenAt - changedAt,
      }
    }
  },
}
