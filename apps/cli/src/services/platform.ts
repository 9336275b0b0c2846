/**
 * The whole platform in one process. Python takes longest to start, so it is launched first. The database, the scheduler
 * and the worker are loaded and started while it imports its libraries.
 */
import { buildTopology } from '@celeriac/broker'
import {
  createMetrics,
  createSteadyClock,
  makeOwnDirectory,
  startServices,
  type Logger,
  type RunningServices,
  type Service,
} from '@celeriac/runtime'
import { loadTaskApp } from '@celeriac/tasks'
import { ownExecutorsOf, prepareWorker, usesTaskBroker, type PreparedWorker } from '@celeriac/worker'
import { closeNewFiles, dataDirectoryService } from './data-directory.ts'
import type { Platform } from './platform-services.ts'
import type { Entrance } from './scheduler-service.ts'
import type { StandaloneConfig } from './standalone-config.ts'

/** Builds the parts as services, and starts none of them. */
export async function buildPlatform(config: StandaloneConfig, logger: Logger): Promise<Platform> {
  closeNewFiles(config)
  const topology = buildTopology({ prefix: config.queuePrefix, executors: ownExecutorsOf(config) })
  const shared = { topology, logger, clock: createSteadyClock(), metrics: createMetrics() }
  const hasTaskWorker = await usesTaskBroker(config)
  const app = hasTaskWorker || config.import.length === 0 ? null : await loadTaskApp(config.import)
  const taskQueues = app === null ? [] : (app.listServedQueues?.() ?? [topology.celeryQueue])
  const queues = queuesOf(config, taskQueues)
  const settings = { ...config, platforms: config.platforms ?? [], queues }
  let prepared: PreparedWorker | undefined
  const python: Service = {
    name: 'python',
    start: async () => {
      // Python hides the secrets of a directory only if it exists. A failure is reported by the service that needs it.
      if (config.databaseUrl === null || config.apiToken === null)
        await makeOwnDirectory(config.dataDir).catch(() => undefined)
      prepared = await prepareWorker(settings, shared)
      // The worker waits for this start, and reports its failure.
      prepared.operators.pool?.start().catch(() => undefined)
      // Loading the rest blocks the event loop, which would hold the launch back.
      await prepared.operators.pool?.waitForLaunch?.()
    },
    stop: async () => prepared?.operators.pool?.stop(),
  }
  let built: Platform | null = null
  let running: RunningServices | null = null
  const rest: Service = {
    name: 'platform',
    start: async (signal) => {
      const { buildPlatformServices } = await import('./platform-services.ts')
      built = await buildPlatformServices({ ...config, taskQueues }, shared, {
        settings,
        prepared,
        hasTaskWorker,
      })
      running = await startServices(built.services, { logger, signal })
    },
    stop: async () => running?.stop(),
    abort: async () => running?.abort(),
  }
  return {
    services: [dataDirectoryService(config, logger), python, rest],
    entrance: () => {
      if (built === null) throw new Error('the scheduler has not started')
      return built.entrance()
    },
  }
}

/** Everything that one process can serve: the executors, and with `--import` the queues of the application. */
const queuesOf = (
  { executor, platforms, amqpUrl }: StandaloneConfig,
  taskQueues: readonly string[],
): string[] => [
  'local',
  'predict',
  // No other worker can join a broker in memory, so an operator without a platform is told so and does not wait.
  ...(platforms !== null || amqpUrl === null ? ['dc'] : []),
  ...Object.keys(executor),
  ...taskQueues,
]

/** Starts everything; gives its address and its end. For programs that use the platform and leave. */
export async function startPlatform(
  config: StandaloneConfig,
  logger: Logger,
): Promise<Entrance & { stop(): Promise<void> }> {
  const { services, entrance } = await buildPlatform(config, logger)
  const running = await startServices(services, { logger })
  return { ...entrance(), stop: () => running.stop() }
}
