/** Turns the manifest of a Celery application into the plain tasks of a worker. */
import { buildTopology, checkRedisQueues, createBroker, isRedisUrl } from '@celeriac/broker'
import { defined, readTask, type MessageCodec } from '@celeriac/celery'
import { isAppError, messageOf, type JsonValue } from '@celeriac/core'
import { Celeriac, type PlainTasksOptions, type RegisteredTask } from '@celeriac/queue'
import { tasksPerSecond, unreadBody, type AppLimits } from '@celeriac/queue/worker'
import type { Logger } from '@celeriac/runtime'
import { AsyncPool } from './async-pool.ts'
import { joinPools, planAsyncSlots } from './async-tasks.ts'
import { listBeatEntries, planBeatService } from './beat-entries.ts'
import type { BeatServicePlan } from './beat-service.ts'
import { addLimits, readableFormats } from './celery-limits.ts'
import type { CeleryParent } from './celery-parent.ts'
import { createPool } from './celery-pool.ts'
import { declareQueues, hasQuorumQueue } from './celery-queues.ts'
import { CelerySettler } from './celery-settler.ts'
import { refusal, type Manifest, type ManifestTask } from './manifest.ts'

export interface CeleryTasks {
  readonly nodeName: string
  /** It holds a password. */
  readonly brokerUrl: string
  readonly concurrency: number
  readonly limitedQueues: readonly string[]
  readonly beat: BeatServicePlan | null
  readonly delivery: Manifest['delivery']
  readonly plain: PlainTasksOptions
}

/** @throws AppError CONFIG_INVALID, or EXECUTOR_UNAVAILABLE if Python ends before it has loaded the application */
export async function describeCeleryTasks(
  parent: CeleryParent,
  prefix: string,
  logger: Logger,
): Promise<CeleryTasks> {
  const manifest = await parent.manifest
  const { broker_url: broker, delivery } = manifest
  for (const warning of manifest.warnings) logger.warn(warning)
  const declarations = declareQueues(manifest.queues)
  const problems = [...manifest.problems, ...listProblems(manifest, prefix)]
  const consumed = manifest.consumed.flatMap((name) => declarations.get(name) ?? [])
  if (isRedisUrl(broker)) problems.push(...catchProblem(() => checkRedisQueues(consumed)))
  // Making a broker checks its URL, and connects to nothing.
  const topology = buildTopology({ prefix })
  const urlProblems = catchProblem(() =>
    createBroker({ url: broker, topology, name: manifest.hostname, logger }),
  )
  if (urlProblems.length > 0) throw refusal([...problems, ...urlProblems])
  const base = await new Celeriac({
    broker,
    prefix,
    logger,
    backend: 'disabled://',
    defaultQueue: manifest.default_queue,
    delayQueueType: manifest.delay_queue_type,
    history: manifest.history,
    accept: ['json', ...readableFormats.filter((format) => manifest.accept.includes(format))],
    ...defined({
      limitStore: manifest.limit_store,
      keyPrefix: manifest.key_prefix,
      waitForNewerWorker: manifest.wait_for_newer_worker,
    }),
  }).forWorker()
  const limits = base.limits as AppLimits
  problems.push(...addLimits(manifest, limits))
  if (problems.length > 0) throw refusal(problems)
  const tasks = new Map(manifest.tasks.map((task) => [task.name, registerTask(task)]))
  const names = [...tasks.keys()].toSorted()
  const settler = new CelerySettler(parent, manifest, logger)
  const asyncPool = new AsyncPool(parent, settler, manifest, logger)
  const ordinaryPool = createPool(parent, settler, manifest, logger)
  const pool = joinPools(ordinaryPool, asyncPool, manifest)
  // Nothing can start any more, so the calls that wait for a child go back to their queue.
  void parent.ended.then(() => pool.stop())
  const restartPool = async (given: object): Promise<JsonValue> => {
    await parent.ask({ ...given, type: 'import' })
    pool.restart?.()
    return { ok: 'reload started' }
  }
  const forward = (method: string) => (given: object) =>
    parent.ask({ type: 'control', method, arguments: given }) as Promise<JsonValue>
  return {
    nodeName: manifest.hostname,
    brokerUrl: broker,
    concurrency: manifest.concurrency,
    limitedQueues: manifest.limited_queues,
    delivery,
    beat: planBeatService(manifest, limits, prefix),
    plain: {
      app: {
        ...base,
        tasks: { find: (name) => tasks.get(name) ?? null, names: () => names, hasBuiltIns: true },
        codec: toleratingCodec(base.codec),
        settler,
        scheduleEntries: listBeatEntries(manifest, limits, parent),
        queueDeclarations: declarations,
        listQueues: () => [...declarations.keys()],
        controlCommands: new Map([
          ...manifest.commands.map((method) => [method, forward(method)] as const),
          ...(delivery.restarts_pool ? [['pool_restart', restartPool] as const] : []),
        ]),
      },
      queues: manifest.consumed,
      isolation: 'process',
      pools: [pool],
      createExtraSlots: planAsyncSlots(manifest, limits),
      aheadSender: ordinaryPool.sender,
      countsCrashes: true,
      prefetchMultiplier: manifest.prefetch_multiplier || 1_000, // Celery's 0 means no limit.
      prefetches: delivery.prefetches,
      cancelsOnLoss: delivery.cancels_on_connection_loss,
      mingles: delivery.mingles,
      heartbeatIntervalS: delivery.heartbeat_interval,
      usesCeleryDelays: prefix !== '' && hasQuorumQueue(manifest.queues),
      hasEnded: async (id) => (await parent.ask({ type: 'has_ended', id })) === true,
      timeLimit: manifest.time_limit,
      softTimeLimit: manifest.soft_time_limit,
      sendsEvents: manifest.sends_events,
    },
  }
}

function catchProblem(check: () => unknown): string[] {
  try {
    check()
    return []
  } catch (error) {
    if (isAppError(error) && error.code === 'CONFIG_INVALID') return [error.message]
    throw error
  }
}

function listProblems(manifest: Manifest, prefix: string): string[] {
  const problems: string[] = []
  for (const [setting, expected] of [
    ['control_exchange', `${prefix}celery`],
    ['event_exchange', `${prefix}celeryev`],
  ] as const)
    if (manifest[setting] !== expected)
      problems.push(`the setting ${setting} must be ${expected}, which follows from --queue-prefix`)
  for (const { name, defaults, celeriac, options } of manifest.tasks) {
    for (const tag of celeriac.tags ?? [])
      if (!Object.hasOwn(defaults, tag))
        problems.push(`the tag ${tag} is not a parameter of the task ${name}`)
    try {
      tasksPerSecond(options.rateLimit)
    } catch (error) {
      problems.push(`the rate_limit of the task ${name} is invalid: ${messageOf(error)}`)
    }
  }
  return problems
}

function registerTask(described: ManifestTask): RegisteredTask {
  const {
    name,
    parameters,
    celeriac: { tags },
    options,
    keywords,
    most_args: mostArgs,
  } = described
  // A base class may take private arguments out before it calls the function.
  const isKnown = (key: string): boolean => keywords === null || keywords.includes(key) || key.startsWith('_')
  const accepts: RegisteredTask['accepts'] = (args, kwargs) =>
    args.length <= (mostArgs ?? Infinity) && Object.keys(kwargs).every(isKnown)
  const listTags = (args: Readonly<Record<string, unknown>>): string[] =>
    (tags ?? []).flatMap((tag) => {
      const value = args[tag] as string | number | null | undefined
      return value === undefined || value === null ? [] : [`${tag}:${value}`]
    })
  const task = {
    name,
    parameterNames: parameters,
    isPositional: false,
    accepts,
    sendsEvents: options.sendsEvents,
    options: { ...options, ...(tags && { tags: listTags }) },
    run: (): never => {
      throw new TypeError('a Python task runs only in its pool')
    },
  }
  return task
}

/** A body that Node.js cannot read, such as a pickle, is no fault: Python gets the bytes as they came. */
const toleratingCodec = (codec: MessageCodec): MessageCodec => ({
  ...codec,
  decodeBody(delivery) {
    try {
      const body = codec.decodeBody(delivery)
      readTask(delivery, body)
      return body
    } catch {
      return unreadBody
    }
  },
})
