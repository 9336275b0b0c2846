import { createAmqpBroker } from '@celeriac/broker'
import { poolDefaults, type Broker, type Executor, type Pool } from '@celeriac/core'
import { Engine } from '@celeriac/engine'
import { silentLogger } from '@celeriac/runtime'
import { createTaskWorker } from '@celeriac/tasks'
import { setTimeout as sleep } from 'node:timers/promises'
import { startEngineUnderTest } from '../engine-under-test.ts'

export const slots = 8

/** The time for which an operator held a slot. */
export interface Span {
  readonly algoName: string
  readonly start: number
  end: number
}

const goldenRatio = (1 + Math.sqrt(5)) / 2

/** Engines and one worker in this process, each with its own connection. The worker's operators only wait. */
export async function startCluster() {
  const { TEST_AMQP_URL: amqpUrl = '', TEST_DATABASE_URL: databaseUrl = '' } = process.env
  const pools = new Map<string, Pool>()
  const poolSources = { defined: () => pools, slots: () => ({ local: { busy: 0, free: slots } }) }
  const subject = await startEngineUnderTest({
    amqpUrl,
    databaseUrl,
    artifactUrl: 'file:///unused',
    poolSources,
  })
  const { topology } = subject
  const logger = silentLogger()
  const engines = [subject.engine]
  const brokers: Broker[] = []
  const connect = async (name: string): Promise<Broker> => {
    const broker = createAmqpBroker({ url: amqpUrl, topology, name, logger })
    brokers.push(broker)
    await broker.start()
    return broker
  }

  let spans: Span[] = []
  let meanMs = 0
  const execute = async (algoName: string) => {
    const span = { algoName, start: performance.now(), end: Infinity }
    // Durations are spread evenly from half the mean to one and a half times it, the same in every run.
    if (meanMs > 0) await sleep(meanMs * (0.5 + ((spans.push(span) * goldenRatio) % 1)))
    span.end = performance.now()
    return { status: 'succeeded', result: { outputs: {}, metrics: {}, compat: [] } } as const
  }
  const executor: Executor = {
    name: 'local',
    start: async () => {},
    stop: async () => {},
    run: ({ attemptId, algoName }, listener) => {
      listener.onStarted()
      return { attemptId, outcome: execute(algoName) }
    },
    status: () => 'unknown',
    cancel: () => {},
    adopt: async () => null,
  }
  const executors = new Map([[topology.executorQueue('local'), executor]])
  const worker = createTaskWorker({
    broker: await connect('worker'),
    topology,
    executors,
    concurrency: slots,
    nodeName: 'bench@localhost',
    logger,
  })
  await worker.start()

  return {
    engines,
    runAll: subject.runAll.bind(subject),
    /** Sets the mean duration of operators, and returns the list in which they are recorded from now on. */
    record(ms: number): readonly Span[] {
      meanMs = ms
      spans = []
      return spans
    },
    definePools(): void {
      pools.set('light', poolDefaults('light')).set('heavy', { ...poolDefaults('heavy'), weight: 3 })
    },
    /** Adds engines, and waits until the partitions are spread over them. */
    async growTo(count: number): Promise<void> {
      const { length: partitions } = subject.engine.partitions
      while (engines.length < count) {
        const name = `engine-${engines.length}`
        const engine = new Engine({ ...subject.deps, name, broker: await connect(name) })
        engines.push(engine)
        await engine.start()
      }
      while (engines.some((engine) => engine.partitions.length < Math.floor(partitions / engines.length)))
        await sleep(50)
    },
    async close(): Promise<void> {
      for (const part of [worker, ...engines, ...brokers]) await part.stop()
      await subject.close()
    },
  }
}
