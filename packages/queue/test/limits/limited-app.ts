import { setImmediate } from 'node:timers/promises'
import { buildTopology, createMemoryBroker, createMemoryServer } from '@celeriac/broker'
import { encodeTaskCall, newCall } from '@celeriac/celery'
import { AppError, type Clock, type TaskLimitStore } from '@celeriac/core'
import { createLogger, createMetrics, sleep } from '@celeriac/runtime'
import {
  Celeriac,
  createTaskWorker,
  MemoryBackend,
  MemoryResults,
  type CeleriacOptions,
} from '@celeriac/tasks'
import { FakeClock } from '@celeriac/testkit'
import { onTestFinished } from 'vitest'
import { MemoryLimitStore } from '../../src/limits/memory-limit-store.ts'

/** An application in memory on a clock that the test moves, with a limit store that can be made unreachable. */
export async function limitedApp(options: Partial<CeleriacOptions> = {}) {
  const clock = new FakeClock()
  const topology = buildTopology()
  const server = createMemoryServer({ topology, clock })
  const connect = async () => {
    const broker = createMemoryBroker({ server })
    await broker.start()
    onTestFinished(() => broker.stop())
    return broker
  }
  const store = { isDown: false, calls: 0 }
  const limitStore: TaskLimitStore = new Proxy(new MemoryLimitStore({ clock }), {
    get:
      (target, name) =>
      async (...args: unknown[]) => {
        store.calls += 1
        if (store.isDown) throw new AppError('STORE_UNAVAILABLE', 'the test has cut the connection')
        return Reflect.apply(Reflect.get(target, name), target, args)
      },
  })
  const results = new MemoryResults()
  const createApp = async (own: Partial<CeleriacOptions> = {}) => {
    const backend = new MemoryBackend({ results, clock })
    const created = new Celeriac({ broker: await connect(), backend, clock, ...own })
    onTestFinished(() => created.stop())
    return created
  }
  const app = await createApp({ limitStore, ...options })
  const logs: { readonly msg: string }[] = []
  const write = (line: string): void => void logs.push(JSON.parse(line))

  const startWorker = async (concurrency = 4, served = app, plain = {}, ownClock: Clock = clock) => {
    const [broker, metrics] = [await connect(), createMetrics({ processMetrics: false })]
    const taskApp = { ...(await served.forWorker()), backend: new MemoryBackend({ results, clock }) }
    const worker = createTaskWorker({
      broker,
      topology,
      executors: new Map(),
      concurrency,
      plain: { queues: ['celery'], app: taskApp, ...plain },
      nodeName: `${crypto.randomUUID()}@test`,
      logger: createLogger({ service: 'worker', level: 'warn', destination: { write } }),
      metrics,
      clock: ownClock,
    })
    onTestFinished(() => worker.abort())
    await worker.start()
    /** Sums the samples whose line contains all of the texts. */
    const count = async (...texts: string[]): Promise<number> =>
      (await metrics.expose())
        .split('\n')
        .filter((line) => !line.startsWith('#') && texts.every((text) => line.includes(text)))
        .reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0)
    return { worker, broker, count }
  }

  const settle = async (): Promise<void> => {
    for (let turn = 0; turn < 6; turn++) await setImmediate()
  }
  /** Moves the clock in steps, and lets everything happen that is due after each. */
  const pass = async (ms: number, stepMs = 100): Promise<void> => {
    await settle()
    for (let left = ms; left > 0; left -= stepMs) {
      clock.advance(Math.min(stepMs, left))
      await settle()
    }
  }
  const work = (ms: number): Promise<void> => sleep(ms, clock)
  /** Sends a call as Python does. */
  const sendUnstamped = async (
    task: string,
    args: unknown[],
    { id = crypto.randomUUID(), ...fields } = {},
  ) => {
    const route = { exchange: '', routingKey: 'celery', serializer: 'json', compression: null }
    const { codec } = await app.forWorker()
    await (
      await connect()
    ).publish([encodeTaskCall({ ...newCall(id, task, args, {}), ...fields }, route, codec, 0)])
    return app.result(id)
  }
  return { app, createApp, sendUnstamped, clock, limitStore, store, logs, connect, startWorker, pass, work }
}

/** Counts how many runs of each key overlap. */
export class Overlaps {
  readonly most = new Map<string, number>()
  readonly #running = new Map<string, number>()

  async during(key: string, work: () => Promise<unknown>): Promise<void> {
    this.#running.set(key, (this.#running.get(key) ?? 0) + 1)
    this.most.set(key, Math.max(this.most.get(key) ?? 0, this.#running.get(key) ?? 0))
    await work()
    this.#running.set(key, (this.#running.get(key) ?? 0) - 1)
  }
}
