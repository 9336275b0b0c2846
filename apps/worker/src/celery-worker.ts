/** `celeriac worker -A`: the worker of plain tasks, with the processes of a Celery application as its pool. */
import { buildTopology, createBroker } from '@celeriac/broker'
import {
  BeatService,
  CeleryParent,
  describeCeleryTasks,
  watchStockWorkers,
  type CeleryCommand,
} from '@celeriac/executors/celery'
import { requireOperatorSystem } from '@celeriac/runtime/system'
import path from 'node:path'
import { checkQueueConcurrency } from './plain-tasks.ts'
import { startOnOwnBroker, type DistributedOptions, type RunningWorker } from './start-worker.ts'
import type { ConfigWithOptionalBroker } from './worker-broker.ts'
import { workerTopology } from './worker-queues.ts'

/** The application's environment is the one that the command was installed in, or else the active one. */
function chooseAppPython(given: string | null, env: CeleryCommand['env']): string {
  const active = env['VIRTUAL_ENV'] ? path.join(env['VIRTUAL_ENV'], 'bin', 'python') : 'python3'
  return given ?? (env['CELERIAC_WHEEL_PYTHON'] || active)
}

/** Rejects with CONFIG_INVALID, EXECUTOR_UNAVAILABLE or BROKER_UNAVAILABLE. `onLoss` reports that Python has ended by itself. */
export async function startCeleryWorker(
  config: ConfigWithOptionalBroker,
  command: Omit<CeleryCommand, 'python'>,
  { onLoss, ...options }: DistributedOptions & { readonly onLoss: () => void },
): Promise<RunningWorker> {
  requireOperatorSystem('a worker for Python tasks', '')
  const { logger } = options
  const python = chooseAppPython(config.python, command.env)
  const parent = await CeleryParent.start({ ...command, python }, logger)
  const worker = await startConsuming(parent, { ...command, python }, config, options).catch(
    async (error: unknown) => {
      await parent.stop()
      throw error
    },
  )
  parent.tell({ type: 'signal', name: 'worker_ready' })
  let isStopping = false
  void parent.ended.then((detail) => {
    if (isStopping) return
    logger.error(`the application's Python process has ended: ${detail}; the worker stops`)
    onLoss()
    options.onShutdown?.()
  })
  const end = async (how: 'stop' | 'abort'): Promise<void> => {
    isStopping = true
    parent.tell({ type: 'signal', name: 'worker_shutting_down', how: how === 'stop' ? 'Warm' : 'Cold' })
    // An errback that hangs in the parent must not hold up an abort.
    if (how === 'abort') setTimeout(() => parent.kill(), 5_000).unref()
    await worker[how]()
    await parent.stop()
  }
  return { ...worker, stop: () => end('stop'), abort: () => end('abort') }
}

/** Loads the application as a start does, and rejects as a start would. It connects to no broker. */
export async function checkCeleryApp(
  config: ConfigWithOptionalBroker,
  command: Omit<CeleryCommand, 'python'>,
  logger: DistributedOptions['logger'],
): Promise<{ readonly nodeName: string; readonly tasks: number; readonly queues: readonly string[] }> {
  requireOperatorSystem('a worker for Python tasks', '')
  const parent = await CeleryParent.start(
    { ...command, python: chooseAppPython(config.python, command.env) },
    logger,
  )
  try {
    const { nodeName, plain } = await describeCeleryTasks(parent, config.queuePrefix, logger)
    checkQueueConcurrency(config.queueConcurrency, plain.queues)
    const own = plain.app.tasks.names().filter((name) => !name.startsWith('celery.'))
    return { nodeName, tasks: own.length, queues: plain.queues }
  } finally {
    // A stop would send `worker_shutdown`, whose receivers may remove the liveness file of a running worker.
    parent.kill()
    await parent.stop()
  }
}

async function startConsuming(
  parent: CeleryParent,
  command: CeleryCommand,
  config: ConfigWithOptionalBroker,
  options: DistributedOptions,
): Promise<RunningWorker> {
  const { logger } = options
  const { queuePrefix: prefix, autoscale } = config
  const { nodeName, brokerUrl, concurrency, limitedQueues, beat, plain } = await describeCeleryTasks(
    parent,
    prefix,
    logger,
  )
  const topology = buildTopology({ prefix })
  const broker = createBroker({
    url: brokerUrl,
    heartbeatS: config.amqpHeartbeatS,
    writesWhenFull: true,
    toleratesPauses: true,
    topology: workerTopology(topology, { executors: false, celeryQueue: false }),
    name: nodeName,
    logger,
  })
  const queueConcurrency = checkQueueConcurrency(config.queueConcurrency, plain.queues)
  const worker = await startOnOwnBroker(config, {
    ...options,
    broker,
    topology,
    settings: { ...config, concurrency },
    plain: { ...plain, queueConcurrency, ...(autoscale && { autoscale }) },
    // A queue of the application may be called `local` or `predict`, so no name means an executor here.
    prepared: {
      nodeName,
      served: { executors: [], plain: plain.queues },
      placement: null,
      operators: { byQueue: new Map(), predict: null, pool: null },
    },
  })
  const stopWatching = watchStockWorkers(limitedQueues, broker, prefix, logger)
  const beatService = beat && new BeatService(command, beat, logger)
  const end = (how: 'stop' | 'abort') => async (): Promise<void> => {
    stopWatching()
    await Promise.all([worker[how](), beatService?.stop(how)])
  }
  return { ...worker, stop: end('stop'), abort: end('abort') }
}
