/**
 * The services of the platform: store → brokers → scheduler → worker, started in this order and stopped in
 * reverse, so that results of the last attempts still reach the engine. Scheduler and worker have a connection each, as
 * they would as processes of their own; without RabbitMQ both are clients of one broker in memory.
 */
import {
  createAmqpBroker,
  createMemoryBroker,
  createMemoryServer,
  withoutCeleryQueue,
  type Topology,
} from '@celeriac/broker'
import type { Broker } from '@celeriac/core'
import { systemClock, type Logger, type MetricsRegistry, type Service } from '@celeriac/runtime'
import { createPgliteStores, createPgStores, storeMeter } from '@celeriac/store'
import { loadTaskApp } from '@celeriac/tasks'
import { startDistributedWorker, startWorker, type RunningWorker, type WorkerParts } from '@celeriac/worker'
import { join } from 'node:path'
import { installedAlgorithms } from '../installed-algorithms.ts'
import { cliVersion } from '../version.ts'
import { idleCollectionService } from './idle-collection.ts'
import { limitOptimizingCharges, withLateOptimizing } from './late-optimizing.ts'
import { schedulerService, type Entrance } from './scheduler-service.ts'
import type { StandaloneConfig } from './standalone-config.ts'

export interface Platform {
  readonly services: readonly Service[]
  /** Gives the address and admin token of the API, and throws before the scheduler has started. */
  readonly entrance: () => Entrance
}

export async function buildPlatformServices(
  config: StandaloneConfig,
  {
    topology,
    logger,
    clock,
    metrics,
  }: Required<Pick<WorkerParts, 'topology' | 'logger' | 'clock' | 'metrics'>>,
  {
    settings,
    prepared,
    hasTaskWorker,
  }: Pick<WorkerParts, 'settings' | 'prepared'> & { readonly hasTaskWorker: boolean },
): Promise<Platform> {
  const algorithms = await installedAlgorithms(config.algorithmsDir, (fault) =>
    logger.warn({ ...fault }, 'an algorithm is left out: its manifest has a fault'),
  )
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
    ...(config.amqpUrl === null && { hasComputePlatform: config.platforms !== null }),
  }
  // Schedules and retries must go where the imported tasks are served.
  const brokerUrl =
    config.brokerUrl ?? (hasTaskWorker ? ((await loadTaskApp(config.import)).broker?.url ?? null) : null)
  const scheduler = schedulerService(
    { ...config, brokerUrl },
    { ...parts, hasWorker: true, isOnDemand: config.isOnDemand === true },
  )
  const workerParts = { logger, clock, metrics, version: cliVersion }
  const services: Service[] = [
    { name: 'store', start: () => withLateOptimizing(() => store.start(), logger), stop: () => store.stop() },
    { name: 'scheduler-broker', start: () => schedulerBroker.start(), stop: () => schedulerBroker.stop() },
    { name: 'worker-broker', start: () => workerBroker.start(), stop: () => workerBroker.stop() },
    scheduler,
    workerService('worker', () =>
      startWorker({ ...workerParts, broker: workerBroker, topology, settings, prepared, http: null }),
    ),
  ]
  if (hasTaskWorker)
    services.push(
      workerService('task-worker', () =>
        startDistributedWorker({ ...config, queues: null, executor: {}, platforms: null }, workerParts),
      ),
    )
  services.push(idleCollectionService(clock, logger))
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

function openStores(
  config: StandaloneConfig,
  metrics: MetricsRegistry,
  logger: Logger,
): ReturnType<typeof createPgStores> {
  const onOperation = storeMeter(metrics)
  return config.databaseUrl === null
    ? createPgliteStores({
        dataDir: join(config.dataDir, 'pglite'),
        onOperation,
        onLoaded: limitOptimizingCharges,
        logger,
      })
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
        toleratesPauses: mayBlockEventLoop && name === 'worker',
        // The worker creates Celery's queue if it consumes it, as its application declares it.
        topology: withoutCeleryQueue(topology),
        name,
        logger,
      })
  const server = createMemoryServer({ topology, clock: systemClock })
  return () => createMemoryBroker({ server, logger })
}
