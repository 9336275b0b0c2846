import { join } from 'node:path'
import type * as BrokerPackage from '@celeriac/broker'
import type { Broker, Executor } from '@celeriac/core'
import { silentLogger } from '@celeriac/runtime'
import type * as TasksPackage from '@celeriac/tasks'
import { OwnRabbit } from '../../support/own-rabbit.ts'
import { cpuTimeOf } from '../src/predict/cpu-time.ts'
import type { Surroundings } from './subject.ts'

const idleExecutor: Executor = {
  name: 'local',
  start: async () => {},
  stop: async () => {},
  run: () => {
    throw new Error('an idle worker was sent an operator')
  },
  status: () => 'unknown',
  cancel: () => {},
  adopt: async () => null,
}

/** A RabbitMQ that does nothing else, and the checkout's workers in this process. Each has the connections of a real one. */
export async function startInstallation({ checkout, defer }: Surroundings) {
  const built = (name: string): Promise<unknown> => import(join(checkout, 'packages', name, 'dist/index.js'))
  const brokers = (await built('broker')) as typeof BrokerPackage
  const tasks = (await built('tasks')) as typeof TasksPackage
  const rabbit = await OwnRabbit.start()
  defer(() => rabbit.destroy())
  const shared = { topology: brokers.buildTopology(), logger: silentLogger() }
  const { topology } = shared
  const app = new tasks.Celeriac({ broker: rabbit.url, backend: 'disabled://', publishTimeout: 60 })
  defer(() => app.stop())

  const connect = async (name: string): Promise<Broker> => {
    const broker = brokers.createAmqpBroker({ url: rabbit.url, name, heartbeatS: 1, ...shared })
    await broker.start()
    defer(() => broker.stop())
    return broker
  }
  let workers = 0
  /** Starts workers one after the other. `onPublished` is told the size of each message that they send. */
  const growTo = async (
    size: number,
    onPublished?: (exchange: string, bytes: number) => void,
  ): Promise<void> => {
    while (workers < size) {
      const nodeName = `worker-${workers++}@bench`
      const broker = await connect(nodeName)
      const publish = broker.publish.bind(broker)
      broker.publish = (messages) => {
        for (const { exchange, body } of messages) onPublished?.(exchange, body.byteLength)
        return publish(messages)
      }
      const executors = new Map(['local', 'dc'].map((name) => [topology.executorQueue(name), idleExecutor]))
      const worker = tasks.createTaskWorker({ broker, executors, concurrency: 4, nodeName, ...shared })
      await worker.start()
      defer(() => worker.abort())
    }
  }
  /** Gives the duration of the work and the processor time that RabbitMQ spends meanwhile. */
  const timed = async (work: () => Promise<unknown>): Promise<{ seconds: number; brokerMs: number }> => {
    const [startedAt, usBefore] = [performance.now(), cpuTimeOf(rabbit.pid)]
    await work()
    return {
      seconds: (performance.now() - startedAt) / 1_000,
      brokerMs: (cpuTimeOf(rabbit.pid) - usBefore) / 1_000,
    }
  }
  const callMany = async (count: number, options: { readonly countdown?: number } = {}): Promise<void> => {
    for (let left = count; left > 0; left -= 500)
      await app.applyMany(Array.from({ length: Math.min(left, 500) }, () => app.signature('noop', options)))
  }
  return { topology, app, connect, growTo, timed, callMany }
}
