/**
 * The whole platform in one process: store → brokers → scheduler → worker, started in this order and stopped in
 * reverse, so that results of the last attempts still reach the engine. Scheduler and worker have a connection each, as
 * they would as processes of their own; without RabbitMQ both are clients of one broker in memory.
 */
import {
  buildTopology,
  createAmqpBroker,
  createMemoryBroker,
  createMemoryServer,
  withoutCeleryQueue,
  type Topology,
} from '@celeriac/broker'
import type { Broker } from '@celeriac/core'
import {
  createMetrics,
  createSteadyClock,
  startServices,
  systemClock,
  type Logger,
  type MetricsRegistry,
  type Service,
} from '@celeriac/runtime'
import { createPgliteStores, createPgStores, storeMeter } from '@celeriac/store'
import { loadTaskApp } from '@celeriac/tasks'
import {
  ownExecutorsOf,
  startDistributedWorker,
  startWorker,
  usesTaskBroker,
  type RunningWorker,
} from '@celeriac/worker'
import { join } from 'node:path'
import { installedAlgorithms } from '../installed-algorithms.ts'
import { cliVersion } from '../version.ts'
import { closeNewFiles, dataDirectoryService } from './data-directory.ts'
import { schedulerService, type Entrance } from './scheduler-service.ts'
import type { StandaloneConfig } from './standalone-config.ts'

export interface Platform {
  readonly services: readonly Service[]
  /** Gives the address and admin token of the API, and throws before the scheduler has started. */
  readonly entrance: () => Entrance
}

/** Builds the parts as services, and starts none of them. */
export async function buildPlatform(config: StandaloneConfig, logger: Logger): Promise<Platform> {
  closeNewFiles(config)
  const topology = buildTopology({ prefix: config.queuePrefix, executors: ownExecutorsOf(config) })
  const algorithms = await installedAlgorithms(config.algorithmsDir, (fault) =>
    logger.warn({ ...fault }, 'an algorithm is left out: its manifest has a fault'),
  )
  const metrics = createMetrics()
  const clock = createSteadyClock()
  const { store, history, attentionStore } = openStores(config, metrics, logger)
  const connect = brokerFactory(config, topology, logger)
  const schedulerBroker = connect('scheduler')
  const workerBroker = connect('worker')
  const parts = {
    store,
    history,
    attentionStore,
    broker: schedulerBroker,
    topology,
    algorithms,
    logger,
    clock,
    metrics,
  }
  const hasTaskWorker = await usesTaskBroker(config)
  // Schedules and retries must go where the imported tasks are served.
  const brokerUrl =
    config.brokerUrl ?? (hasTaskWorker ? ((await loadTaskApp(config.import)).broker?.url ?? null) : null)
  const scheduler = schedulerService({ ...config, brokerUrl }, { ...parts, hasWorker: true })
  const workerParts = { logger, clock, metrics, version: cliVersion }
  const queues = queuesOf({ ...config, import: hasTaskWorker ? [] : config.import }, topology)
  const services: Service[] = [
    dataDirectoryService(config, logger),
    { name: 'store', start: () => store.start(), stop: () => store.stop() },
    { name: 'scheduler-broker', start: () => schedulerBroker.start(), stop: () => schedulerBroker.stop() },
    { name: 'worker-broker', start: () => workerBroker.start(), stop: () => workerBroker.stop() },
    scheduler,
    workerService('worker', () =>
      startWorker({
        ...workerParts,
        broker: workerBroker,
        topology,
        settings: { ...config, platforms: config.platforms ?? [], queues },
        http: null,
      }),
    ),
  ]
  if (hasTaskWorker)
    services.push(
      workerService('task-worker', () =>
        startDistributedWorker({ ...config, queues: null, executor: {}, platforms: null }, workerParts),
      ),
    )
  return { services, entrance: scheduler.entrance }
}

function workerService(name: string, start: () => Promise<RunningWorker>): Service {
  let worker: RunningWorker | null = null
  return {
    name,
    start: async () => void (worker = await start()),
    stop: async () => worker?.stop(),
    abort: async () => worker?.abort(),
  }
}

/** Everything that one process can serve: the executors, and with `--import` the queue of plain tasks. */
const queuesOf = (
  { executor, import: modules, platforms, amqpUrl }: StandaloneConfig,
  { celeryQueue }: Topology,
): string[] => [
  'local',
  'predict',
  // No other worker can join a broker in memory, so an operator without a platform is told so and does not wait.
  ...(platforms !== null || amqpUrl === null ? ['dc'] : []),
  ...Object.keys(executor),
  ...(modules.length > 0 ? [celeryQueue] : []),
]

function openStores(
  config: StandaloneConfig,
  metrics: MetricsRegistry,
  logger: Logger,
): ReturnType<typeof createPgStores> {
  const onOperation = storeMeter(metrics)
  return config.databaseUrl === null
    ? createPgliteStores({ dataDir: join(config.dataDir, 'pglite'), onOperation })
    : createPgStores({ url: config.databaseUrl, logger, onOperation })
}

function brokerFactory(
  config: StandaloneConfig,
  topology: Topology,
  logger: Logger,
): (name: string) => Broker {
  const { amqpUrl, amqpHeartbeatS: heartbeatS } = config
  const mayBlockEventLoop = config.import.length > 0
  if (amqpUrl !== null)
    return (name) =>
      createAmqpBroker({
        url: amqpUrl,
        heartbeatS,
        mayBlockEventLoop: mayBlockEventLoop && name === 'worker',
        // The worker creates Celery's queue if it consumes it, as its application declares it.
        topology: withoutCeleryQueue(topology),
        name,
        logger,
      })
  const server = createMemoryServer({ topology, clock: systemClock })
  return () => createMemoryBroker({ server, logger })
}

/** Starts everything; gives its address and its end. For programs that use the platform and leave. */
export async function startPlatform(
  config: StandaloneConfig,
  logger: Logger,
): Promise<Entrance & { stop(): Promise<void> }> {
  const { services, entrance } = await buildPlatform(config, logger)
  const running = await startServices(services, { logger })
  return { ...entrance(), stop: () => running.stop() }
}
