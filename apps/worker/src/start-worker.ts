import { artifactRootUrl } from '@celeriac/artifacts'
import { createBroker, buildTopology, measureBroker, type Topology } from '@celeriac/broker'
import { isAppError, type Broker } from '@celeriac/core'
import type { LocalExecutor } from '@celeriac/executors'
import {
  ClockWatch,
  createMetrics,
  createSteadyClock,
  diskReport,
  type HttpServer,
  type HttpServerOptions,
  type Logger,
  type MetricsRegistry,
  reportArtifactStore,
  sweepCopies,
  reportBuild,
  reportDisk,
  startEarlyServer,
  startHttpServer,
  type SteadyClock,
  systemClock,
} from '@celeriac/runtime'
import {
  containHandlerErrors,
  createTaskWorker,
  reportReadiness,
  loadTaskApp,
  type PlainTasksOptions,
} from '@celeriac/tasks'
import { requireOperatorSystem } from '@celeriac/runtime/system'
import { hostname } from 'node:os'
import { createArtifactLogs } from './artifact-logs.ts'
import type { WorkerConfig } from './config.ts'
import { watchDisk, type DiskSettings } from './disk.ts'
import { createHealthApp } from './http-server.ts'
import { reportMemory } from './memory-metrics.ts'
import type { OperatorSettings } from './operator-executors.ts'
import type { PlacementSettings } from './placement-settings.ts'
import {
  choosePlainQueues,
  hasInlineTasks,
  noPlainTasks,
  plainTasksOf,
  type PlainTaskSettings,
} from './plain-tasks.ts'
import { newNodeName, prepareWorker, type PreparedWorker } from './prepare-worker.ts'
import { sharePause } from './shared-pause.ts'
import { StoreGuard } from './store-guard.ts'
import { chooseBroker, type ConfigWithOptionalBroker } from './worker-broker.ts'
import { ownExecutorsOf } from './worker-executors.ts'
import { queuesToServe, workerTopology } from './worker-queues.ts'

/** The settings that a worker needs when it is given its broker. */
export type WorkerSettings = Pick<WorkerConfig, 'queues' | 'name' | 'drainTimeoutS'> &
  OperatorSettings &
  Partial<PlacementSettings> &
  Partial<PlainTaskSettings> &
  Partial<Pick<WorkerConfig, 'handOverAfterS'>> &
  Partial<DiskSettings>

export interface WorkerParts {
  /** It must be started, and it stays open when the worker stops. */
  readonly broker: Broker
  readonly topology: Topology
  readonly settings: WorkerSettings
  readonly logger: Logger
  /** It is shared with a scheduler in this process, which then watches it. @default one of its own */
  readonly clock?: SteadyClock
  readonly metrics?: MetricsRegistry
  /** The address of /metrics, /healthz and /readyz. It is null for an embedded worker, which serves none. */
  readonly http: Pick<HttpServerOptions, 'host' | 'port' | 'early'> | null
  readonly version: string
  /** The result of `prepareWorker` for the same settings, clock and metrics. @default it is prepared now */
  readonly prepared?: PreparedWorker | undefined
  /** @default those of the imported modules */
  readonly plain?: PlainTasksOptions
  /** It is called when remote control tells the worker to end. @default the worker stops, the program goes on */
  readonly onShutdown?: () => void
  /** Nobody has chosen the HTTP port, so a further worker of this machine takes the next free one. */
  readonly triesNextPorts?: boolean
}

const httpLimits = { requestTimeoutMs: 10_000, graceMs: 0 }

export interface RunningWorker {
  readonly nodeName: string
  /** Address of /metrics; null when it is not served. */
  readonly url: string | null
  /** Takes no more tasks, lets the running ones finish or hands them back. */
  stop(): Promise<void>
  /** Ends at once, also during a `stop`. What ran goes back to the queue. */
  abort(): Promise<void>
}

/**
 * Starts a worker on an opened broker: the Python pool, the plain tasks, the consumers, the health server.
 * Rejects with CONFIG_INVALID (unknown queue, port taken), EXECUTOR_UNAVAILABLE or BROKER_UNAVAILABLE.
 */
export async function startWorker(parts: WorkerParts): Promise<RunningWorker> {
  const { topology, logger } = parts
  const settings = { ...noPlainTasks, ...parts.settings }
  const clock = parts.clock ?? createSteadyClock()
  const metrics = parts.metrics ?? createMetrics()
  const clockWatch =
    parts.clock === undefined
      ? new ClockWatch({ clock, logger: logger.child({ component: 'clock' }), metrics })
      : null
  const broker = measureBroker(parts.broker, metrics)
  reportBuild(metrics, { service: 'worker', version: parts.version })
  const { nodeName, served, placement, operators } =
    parts.prepared ?? (await prepareWorker(settings, { topology, logger, clock, metrics }))
  const plain =
    parts.plain ?? (served.plain.length === 0 ? null : await plainTasksOf(settings, served.plain, logger))
  const { artifactUrl = null, dataDir = '.' } = settings
  const ownRoot = artifactRootUrl({ artifactUrl, dataDir })
  // Plain tasks do not use the artifact store.
  const usesStore = operators.byQueue.size > 0 || operators.predict !== null
  if (usesStore) reportArtifactStore(metrics, ownRoot, clock)
  const storeGuard: StoreGuard | null = !usesStore
    ? null
    : new StoreGuard({
        broker,
        topology,
        clock,
        logger,
        ownRoot,
        onChange: (why) => worker.setBlocked(why),
        onOutage: (why) =>
          why === undefined ? pause('store').resumeOperators() : pause('store').pauseOperators(why),
      })
  operators.connect?.(broker)
  let isLoadingModels = false
  const onHeldBack = (isHeldBack: boolean): void => void (isLoadingModels = isHeldBack)
  const worker = createTaskWorker({
    commands: { ...storeGuard?.commands, ...operators.commands },
    broker,
    topology,
    executors: operators.byQueue,
    ...(operators.predict === null ? {} : { predict: { ...operators.predict, onHeldBack } }),
    ...(plain === null ? {} : { plain }),
    // A worker that declares nothing still takes assignments, so that retries can be sent to it.
    placement: placement?.options ?? { host: settings.localHost ?? hostname(), zone: null, resources: null },
    ...(parts.onShutdown === undefined ? {} : { onShutdown: parts.onShutdown }),
    concurrency: settings.concurrency,
    nodeName,
    logger,
    // ETAs, expiries and the times of events are read on other machines. Time limits do not depend on this clock.
    clock: systemClock,
    logs: createArtifactLogs(logger.child({ component: 'logs' })),
    metrics,
    drainTimeoutMs: settings.drainTimeoutS * 1_000,
    ...(settings.handOverAfterS === undefined ? {} : { handOverAfterMs: settings.handOverAfterS * 1_000 }),
    version: parts.version,
  })
  const { pool } = operators
  const pause = sharePause(worker)
  const disk = watchDisk(settings, pause('disk'), { clock, logger })
  if (operators.byQueue.size > 0) reportDisk(metrics, disk)
  reportMemory(metrics, clock)
  await storeGuard?.holdIfUnsure()
  await disk.start()
  const stopContaining = plain === null ? null : containHandlerErrors()
  try {
    await worker.start()
  } catch (error) {
    stopContaining?.()
    disk.stop()
    storeGuard?.stop()
    throw error
  }
  storeGuard?.start()
  await clockWatch?.start()
  const copies = sweepCopies(clock, logger, placement?.copiesDirectory)
  await copies.start()
  let server: HttpServer | null = null
  const end = async (how: 'stop' | 'abort'): Promise<void> => {
    disk.stop()
    await clockWatch?.stop()
    await copies.stop()
    await worker[how]()
    storeGuard?.stop()
    stopContaining?.()
    await server?.stop()
  }
  const checks = (): Record<string, string> => ({
    broker: broker.state === 'open' ? 'ok' : broker.state,
    ...(pool === null ? {} : { executor: hasProcess(pool) ? 'ok' : 'no Python process' }),
    ...(plain === null ? {} : { tasks: worker.isConsuming ? 'ok' : 'a queue has no consumer' }),
    ...(operators.byQueue.size === 0 ? {} : { disk: diskReport(disk.state) }),
    ...(storeGuard?.outage === undefined || operators.byQueue.size === 0
      ? {}
      : { artifacts: storeGuard.outage }),
    ...(storeGuard?.problem === undefined ? {} : { artifacts: storeGuard.problem }),
    ...(isLoadingModels && { models: 'loading' }),
    worker: worker.state === 'running' ? 'ok' : worker.state,
  })
  reportReadiness(metrics, checks)
  if (parts.http !== null) {
    const app = createHealthApp({
      version: parts.version,
      contentType: metrics.contentType,
      metrics: () => metrics.expose(),
      checks,
    })
    try {
      server = await startHttpServer(app, { ...parts.http, ...httpLimits })
    } catch (error) {
      await end('stop')
      throw error
    }
  }
  const tasks = plain?.app.tasks.names().filter((name) => !name.startsWith('celery.'))
  logger.info({ worker: nodeName, tasks, url: server?.url, versions: pool?.versions }, 'worker is ready')
  return { nodeName, url: server?.url ?? null, stop: () => end('stop'), abort: () => end('abort') }
}

function hasProcess(executor: LocalExecutor): boolean {
  const { idle, busy } = executor.counts()
  return idle + busy > 0
}

export type DistributedOptions = Pick<
  WorkerParts,
  'logger' | 'version' | 'onShutdown' | 'metrics' | 'clock' | 'triesNextPorts'
>

/**
 * Opens a connection to the broker and starts a worker on it; both end together. A worker that is given `metrics` is
 * part of another service, and serves no HTTP.
 */
export async function startDistributedWorker(
  given: ConfigWithOptionalBroker,
  options: DistributedOptions,
): Promise<RunningWorker> {
  const { url, queuePrefix } = await chooseBroker(given, options.logger)
  const config = { ...given, queuePrefix }
  const topology = buildTopology({ prefix: config.queuePrefix, executors: ownExecutorsOf(config) })
  const name = config.name ?? newNodeName()
  const served = queuesToServe(config, topology)
  if (served.executors.length > 0)
    requireOperatorSystem('a worker for operators', '; or serve only plain tasks, with --import and --queues')
  // Loading comes before connecting, because a large module can keep the event loop busy for seconds.
  const app = served.plain.length === 0 ? null : await loadTaskApp(config.import)
  const { celeryQueue } = topology
  const broker = createBroker({
    url,
    heartbeatS: config.amqpHeartbeatS,
    writesWhenFull: true,
    toleratesPauses: app !== null,
    mayBlockEventLoop: app !== null && hasInlineTasks(app, config),
    topology: workerTopology(topology, {
      executors: served.executors.length > 0,
      // The application's own declaration of the queue takes precedence.
      celeryQueue:
        choosePlainQueues(app, config, served.plain).includes(celeryQueue) &&
        app?.queueDeclarations?.has(celeryQueue) !== true,
    }),
    name,
    logger: options.logger,
  })
  return startOnOwnBroker(config, { ...options, broker, topology, settings: { ...config, name } })
}

async function listen(
  { host, port }: Pick<HttpServerOptions, 'host' | 'port'>,
  { version, triesNextPorts = false }: Pick<WorkerParts, 'version' | 'triesNextPorts'>,
): ReturnType<typeof startEarlyServer> {
  for (let tried = port; ; tried++)
    try {
      return await startEarlyServer({ host, port: tried, ...httpLimits }, version)
    } catch (error) {
      if (!triesNextPorts || !isAppError(error) || error.details['reason'] !== 'EADDRINUSE') throw error
    }
}

/** Starts the broker of the parts and then the worker. */
export async function startOnOwnBroker(
  config: Pick<WorkerConfig, 'httpHost' | 'httpPort'>,
  parts: Omit<WorkerParts, 'http'>,
): Promise<RunningWorker> {
  const { broker } = parts
  const address = { host: config.httpHost, port: config.httpPort }
  const early = parts.metrics === undefined ? await listen(address, parts) : null
  try {
    await broker.start()
    const worker = await startWorker({
      ...parts,
      http: early === null ? null : { ...address, early },
    })
    const withBroker = async (ended: Promise<void>): Promise<void> => {
      await ended
      await broker.stop()
    }
    return {
      nodeName: worker.nodeName,
      url: worker.url,
      stop: () => withBroker(worker.stop()),
      abort: () => withBroker(worker.abort()),
    }
  } catch (error) {
    await broker.stop()
    await early?.stop()
    throw error
  }
}
