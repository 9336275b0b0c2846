/** `celeriac worker -A`: the worker of plain tasks, with the processes of a Celery application as its pool. */
import { buildTopology, createBroker } from '@celeriac/broker'
import { AppError, type JsonObject } from '@celeriac/core'
import { CeleryParent, describeCeleryTasks } from '@celeriac/executors/celery'
import { rememberSecrets } from '@celeriac/runtime/config'
import { requireOperatorSystem } from '@celeriac/runtime/system'
import path from 'node:path'
import { checkQueueConcurrency } from './plain-tasks.ts'
import { startOnOwnBroker, type DistributedOptions, type RunningWorker } from './start-worker.ts'
import type { ConfigWithOptionalBroker } from './worker-broker.ts'
import { workerTopology } from './worker-queues.ts'

export interface CeleryWorkerOptions extends DistributedOptions {
  /** As in `celery -A`. */
  readonly app: string
  /** Keyword arguments of Celery's `Worker`, from the flags that were given. */
  readonly celeryOptions: JsonObject
  readonly keepsOutputClean: boolean
}

/** The application's environment is the one that the command was installed in, or else the active one. */
function chooseAppPython(given: string | null, env = process.env): string {
  const active = env['VIRTUAL_ENV'] ? path.join(env['VIRTUAL_ENV'], 'bin', 'python') : 'python3'
  return given ?? (env['CELERIAC_WHEEL_PYTHON'] || active)
}

/** Rejects with CONFIG_INVALID, EXECUTOR_UNAVAILABLE or BROKER_UNAVAILABLE. So does `stop`, if Python has ended by itself. */
export async function startCeleryWorker(
  config: ConfigWithOptionalBroker,
  { app, celeryOptions, keepsOutputClean, ...options }: CeleryWorkerOptions,
): Promise<RunningWorker> {
  requireOperatorSystem('a worker for Python tasks', '')
  const { logger } = options
  const command = { python: chooseAppPython(config.python), app, options: celeryOptions, keepsOutputClean }
  const parent = await CeleryParent.start(command, logger)
  let worker: RunningWorker
  try {
    worker = await startConsuming(parent, config, options)
  } catch (error) {
    await parent.stop()
    throw error
  }
  // Celery logs what a receiver raises, and the end of the process is handled below.
  const signal = (name: string, how?: string): void =>
    void parent.ask({ type: 'signal', name, how }).catch(() => undefined)
  signal('worker_ready')
  let isStopping = false
  let loss: AppError | undefined
  void parent.ended.then((detail) => {
    if (isStopping) return
    loss = new AppError('EXECUTOR_UNAVAILABLE', `the application's Python process has ended: ${detail}`)
    logger.error(`${loss.message}; the worker stops`)
    options.onShutdown?.()
  })
  const end = async (how: 'stop' | 'abort'): Promise<void> => {
    isStopping = true
    signal('worker_shutting_down', how === 'stop' ? 'Warm' : 'Cold')
    // An errback that hangs in the parent must not hold up an abort.
    if (how === 'abort') setTimeout(() => parent.kill(), abortMs).unref()
    await worker[how]()
    await parent.stop()
    if (loss !== undefined) throw loss
  }
  return { ...worker, stop: () => end('stop'), abort: () => end('abort') }
}

const abortMs = 5_000

async function startConsuming(
  parent: CeleryParent,
  config: ConfigWithOptionalBroker,
  options: DistributedOptions,
): Promise<RunningWorker> {
  const { logger } = options
  const { queuePrefix: prefix, autoscale } = config
  const { nodeName, brokerUrl, concurrency, plain } = await describeCeleryTasks(parent, prefix, logger)
  rememberSecrets(listPasswords(brokerUrl))
  const topology = buildTopology({ prefix })
  const broker = createBroker({
    url: brokerUrl,
    heartbeatS: config.amqpHeartbeatS,
    writesWhenFull: true,
    topology: workerTopology(topology, { executors: false, celeryQueue: false }),
    name: nodeName,
    logger,
  })
  const queueConcurrency = checkQueueConcurrency(config.queueConcurrency, plain.queues)
  return startOnOwnBroker(config, {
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
}

const listPasswords = (urls: string): string[] =>
  urls.split(';').flatMap((url) => (URL.canParse(url) && new URL(url).password) || [])
