import { hostname } from 'node:os'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { buildTopology, createBroker, measureBroker, type Topology } from '@celeriac/broker'
import { defined } from '@celeriac/celery'
import { AppError, type Broker } from '@celeriac/core'
import { createLogger, createMetrics, newId, stopNoticeMs, type Logger } from '@celeriac/runtime'
import { z } from 'zod'
import { declareMissing } from '../declare-missing.ts'
import type { PlainTasksOptions } from '../worker/plain/plain-tasks-options.ts'
import type { TaskApp } from '../worker/plain/app/task-app.ts'
import { ChildPool } from '../worker/pool/child-pool.ts'
import { canSpawnChildren, isPoolChild, spawnProcess, spawnThread } from '../worker/pool/spawn-child.ts'
import { reportReadiness } from '../worker/readiness-metrics.ts'
import { createWorkerNode, Worker } from '../worker/worker.ts'
import type { WorkerOptions } from '../worker/worker-options.ts'
import { check } from './app-options.ts'
import type {
  EmbeddedWorker,
  EmbeddedWorkerOptions,
  HostConnections,
  WorkerHost,
} from './embedded-worker-options.ts'

const optionsSchema = z.strictObject({
  queues: z.array(z.string().min(1).max(255)).nonempty().optional(),
  concurrency: z.int().positive().optional(),
  queueConcurrency: z.record(z.string().min(1).max(255), z.int().positive()).optional(),
  name: z.string().min(1).optional(),
  module: z.union([z.string().min(1), z.instanceof(URL)]).optional(),
  isolation: z.enum(['inline', 'thread', 'process']).optional(),
  prefetchMultiplier: z.int().min(1).max(1_000).optional(),
  timeLimit: z.number().positive().optional(),
  softTimeLimit: z.number().positive().optional(),
  taskEvents: z.boolean().optional(),
  drainTimeout: z.number().nonnegative().optional(),
  logger: z.unknown().optional(),
})

/**
 * Starts a worker that borrows the application's result backend. With a broker URL it opens its own connection, so that
 * its prefetched tasks return to the queue when it stops, while the application's calls go on.
 * @throws AppError CONFIG_INVALID, BROKER_UNAVAILABLE, STORE_UNAVAILABLE, EXECUTOR_UNAVAILABLE
 */
export async function startEmbeddedWorker(
  host: WorkerHost,
  { options: appOptions, inProcess }: HostConnections,
  options: EmbeddedWorkerOptions,
): Promise<EmbeddedWorker> {
  check(optionsSchema, options, 'the worker options are invalid')
  if (isPoolChild())
    throw invalid('the task module calls app.worker() when it is loaded; start the worker in another module')
  const { broker: given, prefix = '', clock } = appOptions
  const { queueConcurrency = {} } = options
  const named = Object.keys(queueConcurrency)
  const slots = Object.values(queueConcurrency).reduce((sum, each) => sum + each, 0)
  const {
    name = `worker-${newId().slice(-8)}@${hostname()}`,
    concurrency = Math.max(10, slots),
    drainTimeout = 30,
  } = options
  const { logger = appOptions.logger ?? createErrorLogger() } = options
  const chosen = options.queues ?? (named.length > 0 ? named : undefined)
  const app = await host.forWorker()
  const queues = chosen ?? app.listServedQueues?.() ?? []
  const unserved = named.filter((queue) => !queues.includes(queue))
  if (unserved.length > 0) throw invalid(`queueConcurrency names ${unserved.join(', ')}; add that to queues`)
  const { isolation, prefetchMultiplier, timeLimit, softTimeLimit, taskEvents: sendsEvents } = options
  const plain: PlainTasksOptions = {
    app,
    queues,
    queueConcurrency,
    borrowsServices: true,
    ...chooseChildPools(app, options, logger),
    ...defined({ isolation, prefetchMultiplier, timeLimit, softTimeLimit, sendsEvents }),
  }
  await host.start()
  const topology = { ...buildTopology({ prefix }), exchanges: [], queues: [], bindings: [] }
  const broker =
    typeof given === 'string'
      ? (inProcess?.createBroker(logger) ??
        createBroker({
          url: given,
          topology,
          name,
          logger,
          mayBlockEventLoop: true,
          toleratesPauses: true,
          writesWhenFull: true,
        }))
      : given
  const connection = broker === given ? null : broker
  const metrics = createMetrics({ processMetrics: false })
  const workerOptions: WorkerOptions = {
    broker: measureBroker(broker, metrics),
    topology,
    concurrency,
    plain,
    nodeName: name,
    logger,
    metrics,
    drainTimeoutMs: drainTimeout * 1_000,
    onShutdown: () => void end('stop'),
    ...defined({ clock }),
  }
  const worker = new Worker(createWorkerNode(workerOptions), workerOptions, [])
  const checks = (): Record<string, boolean> => ({
    worker: worker.state === 'running',
    broker: broker.state === 'open',
    tasks: worker.isConsuming,
  })
  reportReadiness(metrics, checks)
  let onStopped = (): void => {}
  const stopped = new Promise<void>((resolve) => (onStopped = resolve))
  const end = async (how: 'stop' | 'abort'): Promise<void> => {
    await worker[how]()
    // A stop that an abort has overtaken returns early.
    if (worker.state !== 'stopped') await worker.abort()
    await connection?.stop()
    onStopped()
  }
  try {
    await connection?.start()
    await declareWorkerTopology(broker, topology)
    await worker.start()
  } catch (error) {
    await connection?.stop()
    throw error
  }
  if (chosen === undefined) {
    // A program may declare further tasks after it has started its worker.
    const served = new Set(queues)
    const serveLateTask = (): void => {
      for (const queue of app.listServedQueues?.() ?? [])
        if (!served.has(queue) && served.add(queue))
          worker.plain
            ?.addQueue(queue)
            .catch((err: unknown) => logger.error({ err, queue }, 'a queue is not consumed'))
    }
    serveLateTask()
    void stopped.then(app.tasks.watch?.(serveLateTask))
  }
  return {
    name,
    get isReady() {
      return Object.values(checks()).every(Boolean)
    },
    stopped,
    counts: () => worker.counts(),
    metrics: () => metrics.expose(),
    stop: () => end('stop'),
    abort: () => end('abort'),
  }
}

/** Declares the exchanges of remote control and events, and the queue for malformed messages. */
export function declareWorkerTopology(broker: Broker, { prefix }: Topology): Promise<void> {
  const all = buildTopology({ prefix })
  const names = [all.eventExchange, all.controlExchange, all.controlReplyExchange]
  return declareMissing(broker, {
    exchanges: all.exchanges.filter(({ name }) => names.includes(name)),
    queues: all.queues.filter(({ name }) => name === all.deadLetter),
  })
}

function chooseChildPools(
  { tasks, broker }: TaskApp,
  { module, isolation = 'inline' }: EmbeddedWorkerOptions,
  logger: Logger,
): Pick<PlainTasksOptions, 'pools' | 'quarantine' | 'countsCrashes'> {
  const isolationOf = (name: string): string => tasks.find(name)?.options.isolation ?? isolation
  const isolated = tasks.names().filter((name) => isolationOf(name) !== 'inline')
  const isInMemory = broker?.url === 'memory://'
  if (isInMemory || module === undefined || !canSpawnChildren()) {
    if (isolated.length === 0 && isolation === 'inline') return { countsCrashes: !isInMemory }
    const remedy = isInMemory
      ? "those cannot reach memory://, so use isolation: 'inline', or RabbitMQ or Redis as the broker"
      : canSpawnChildren()
        ? 'pass the module that exports the application as app.worker({ module })'
        : 'a bundle cannot start them, so mark celeriac as external'
    throw invalid(`tasks need a child process or thread (${isolated.join(', ')}); ${remedy}`)
  }
  const modules = [String(module).startsWith('file:') ? fileURLToPath(module) : path.resolve(String(module))]
  const createPool = (kind: 'process' | 'thread'): ChildPool => {
    const spawn = kind === 'process' ? spawnProcess() : spawnThread()
    return new ChildPool({ isolation: kind, spawn, modules, stopNoticeMs, logger })
  }
  const kinds = (['process', 'thread'] as const).filter(
    (kind) => kind === isolation || isolated.some((name) => isolationOf(name) === kind),
  )
  return {
    pools: kinds.map(createPool),
    countsCrashes: true,
    quarantine: { createPool: () => createPool('process'), directory: null },
  }
}

/** Without a logger, a failed task would leave no trace. Standard output belongs to the user's program. */
const createErrorLogger = (): Logger =>
  createLogger({ service: 'worker', level: 'warn', destination: process.stderr })

const invalid = (message: string): AppError => new AppError('CONFIG_INVALID', message)
