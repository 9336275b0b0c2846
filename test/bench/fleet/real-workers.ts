import { join } from 'node:path'
import type * as BrokerPackage from '@celeriac/broker'
import type { Executor } from '@celeriac/core'
import { silentLogger } from '@celeriac/runtime'
import type * as TasksPackage from '@celeriac/tasks'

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

/** Runs the checkout's workers in this process, each with its own connections, and counts the bytes of their messages. */
export async function createRealWorkers(checkout: string, url: string) {
  const load = (name: string): Promise<unknown> => import(join(checkout, 'packages', name, 'dist/index.js'))
  const brokers = (await load('broker')) as typeof BrokerPackage
  const tasks = (await load('tasks')) as typeof TasksPackage
  const shared = { topology: brokers.buildTopology(), logger: silentLogger() }
  const executors = new Map([[shared.topology.executorQueue('local'), idleExecutor]])
  const bytes = { sent: 0, received: 0 }
  const stops: (() => Promise<void>)[] = []
  let started = 0

  const start = async (): Promise<void> => {
    const nodeName = `real-${started++}@`.padEnd(55, 'h')
    const broker = brokers.createAmqpBroker({ url, name: nodeName, heartbeatS: 10, ...shared })
    const [publish, consume] = [broker.publish.bind(broker), broker.consume.bind(broker)]
    broker.publish = (messages) => {
      for (const { body } of messages) bytes.sent += body.byteLength
      return publish(messages)
    }
    broker.consume = (options) =>
      consume({
        ...options,
        onDelivery: (delivery) => {
          bytes.received += delivery.body.byteLength
          options.onDelivery(delivery)
        },
      })
    await broker.start()
    const worker = tasks.createTaskWorker({ broker, executors, concurrency: 4, nodeName, ...shared })
    await worker.start()
    stops.push(() => worker.stop().then(() => broker.stop()))
  }
  return {
    bytes,
    async growTo(count: number): Promise<void> {
      while (stops.length < count) await start()
    },
    async replace(count: number): Promise<void> {
      for (let done = 0; done < count; done++) {
        await stops.shift()?.()
        await start()
      }
    },
  }
}
