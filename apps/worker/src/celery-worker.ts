/** `celeriac worker -A`: the worker of plain tasks, with the processes of a Celery application as its pool. */
import { buildTopology, createBroker } from '@celeriac/broker'
import {
  BeatService,
  CeleryParent,
  describeCeleryTasks,
  watchStockWorkers,
  type CeleryCommand,
  type CeleryTasks,
} from '@celeriac/executors/celery'
import { requireOperatorSystem } from '@celeriac/runtime/system'
import { setTimeout as sleep } from 'node:timers/promises'
import path from 'node:path'
import { connectLikeCelery, watchOutages } from './celery-connection.ts'
import { checkQueueConcurrency } from './plain-tasks.ts'
import { startOnOwnBroker, type DistributedOptions, type RunningWorker } from './start-worker.ts'
import type { ConfigWithOptionalBroker } from './worker-broker.ts'
import { workerTopology } from './worker-queues.ts'

/** The application's environment is the one that the command was installed in, or else the active one. */
function chooseAppPython(given: string | null, env: CeleryCommand['env']): string {
  const active = env['VIRTUAL_ENV'] ? path.join(env['VIRTUAL_ENV'], 'bin', 'python') : 'python3'
  return given ?? (env['CELERIAC_WHEEL_PYTHON'] || active)
}

export interface CeleryWorkerOptions extends DistributedOptions {
  /** The worker stops by itself, because Python has ended or the broker has stayed unreachable. */
  readonly onLoss: () => void
  /** Ends the wait for the broker. */
  readonly signal: AbortSignal
  /** Ends the wait of a soft shutdown. */
  readonly hurry: AbortSignal
  /** `amqpHeartbeatS` was set, and takes precedence over `broker_heartbeat`. */
  readonly overridesHeartbeat: boolean
}

/** Rejects with CONFIG_INVALID, EXECUTOR_UNAVAILABLE or BROKER_UNAVAILABLE. */
export async function startCeleryWorker(
  config: ConfigWithOptionalBroker,
  command: Omit<CeleryCommand, 'python'>,
  options: CeleryWorkerOptions,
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
  let isStopping = false
  void parent.ended.then((detail) => {
    if (isStopping) return
    logger.error(`the application's Python process has ended: ${detail}; the worker stops`)
    stopForLoss(options)
  })
  const end = async (how: 'stop' | 'abort'): Promise<void> => {
    isStopping = true
    parent.tell({ type: 'signal', name: 'worker_shutting_down', how: how === 'stop' ? 'Warm' : 'Cold' })
    if (how === 'abort') await waitSoftly(worker, options.hurry)
    // An errback that hangs in the parent must not hold up an abort.
    if (how === 'abort') setTimeout(() => parent.kill(), 5_000).unref()
    await worker[how]()
    await parent.stop()
  }
  const ends: Partial<Record<'stop' | 'abort', Promise<void>>> = {}
  return { ...worker, stop: () => (ends.stop ??= end('stop')), abort: () => (ends.abort ??= end('abort')) }
}

function stopForLoss({ onLoss, onShutdown }: CeleryWorkerOptions): void {
  onLoss()
  onShutdown?.()
}

type ConsumingWorker = RunningWorker & Pick<CeleryTasks, 'delivery'>

/** Celery's soft shutdown gives the running calls some time before a cold one ends them. */
async function waitSoftly(worker: ConsumingWorker, hurry: AbortSignal): Promise<void> {
  const { soft_shutdown: timeoutS, soft_shutdown_on_idle: waitsIfIdle } = worker.delivery
  if (timeoutS <= 0) return
  const drained = new AbortController()
  void worker.stop().then(() => waitsIfIdle || drained.abort(), String)
  await sleep(timeoutS * 1_000, undefined, { signal: AbortSignal.any([hurry, drained.signal]) }).catch(String)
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
  options: CeleryWorkerOptions,
): Promise<ConsumingWorker> {
  const { logger } = options
  const { queuePrefix: prefix, autoscale } = config
  const { nodeName, brokerUrl, concurrency, limitedQueues, delivery, beat, plain } =
    await describeCeleryTasks(parent, prefix, logger)
  await parent.ask({ type: 'start' })
  const topology = buildTopology({ prefix })
  const broker = createBroker({
    url: brokerUrl,
    ...connectLikeCelery(delivery, config.amqpHeartbeatS, options.overridesHeartbeat),
    writesWhenFull: true,
    topology: workerTopology(topology, { executors: false, celeryQueue: false }),
    name: nodeName,
    logger,
  })
  const queueConcurrency = checkQueueConcurrency(config.queueConcurrency, plain.queues)
  options.signal.throwIfAborted()
  const stopWaiting = (): void => void (broker.state === 'connecting' && broker.stop())
  options.signal.addEventListener('abort', stopWaiting)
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
  }).finally(() => options.signal.removeEventListener('abort', stopWaiting))
  const stopWatchingOutages = watchOutages(broker, delivery, logger, () => stopForLoss(options))
  const stopWatching = watchStockWorkers(limitedQueues, broker, prefix, logger)
  const beatService = beat && new BeatService(command, beat, logger)
  const end = (how: 'stop' | 'abort') => async (): Promise<void> => {
    stopWatching()
    stopWatchingOutages()
    await Promise.all([worker[how](), beatService?.stop(how)])
  }
  return { ...worker, delivery, stop: end('stop'), abort: end('abort') }
}
