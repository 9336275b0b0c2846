import { buildTopology, createMemoryBroker, createMemoryServer } from '@celeriac/broker'
import { createLogger } from '@celeriac/runtime'
import { FakeClock } from '@celeriac/testkit'
import { onTestFinished } from 'vitest'
import {
  Celeriac,
  createTaskWorker,
  MemoryBackend,
  MemoryResults,
  type CeleriacOptions,
} from '@celeriac/tasks'

/** An application in memory on a clock that the test moves, and workers for its tasks. */
export async function servedApp(options: Partial<CeleriacOptions> = {}) {
  const clock = new FakeClock()
  const topology = buildTopology()
  const server = createMemoryServer({ topology, clock })
  const connect = async () => {
    const broker = createMemoryBroker({ server })
    await broker.start()
    onTestFinished(() => broker.stop())
    return broker
  }
  const results = new MemoryResults()
  const broker = await connect()
  const app = new Celeriac({ broker, backend: new MemoryBackend({ results, clock }), clock, ...options })
  onTestFinished(() => app.stop())
  const logs: unknown[] = []
  const write = (line: string): void => void logs.push(JSON.parse(line))
  const startWorker = async (queues: readonly string[] = ['celery']) => {
    const worker = createTaskWorker({
      broker: await connect(),
      topology,
      executors: new Map(),
      concurrency: 4,
      plain: { queues, app: { ...(await app.forWorker()), backend: new MemoryBackend({ results, clock }) } },
      nodeName: `${crypto.randomUUID()}@test`,
      logger: createLogger({ service: 'worker', level: 'warn', destination: { write } }),
      clock,
    })
    onTestFinished(() => worker.abort())
    await worker.start()
    return worker
  }
  return { app, broker, clock, logs, startWorker }
}
