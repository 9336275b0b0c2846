import { AppError } from '@celeriac/core'
import { stopNoticeMs, type Logger } from '@celeriac/runtime'
import {
  ChildPool,
  loadTaskApp,
  spawnProcess,
  spawnThread,
  type Isolation,
  type PlainTasksOptions,
  type TaskApp,
} from '@celeriac/tasks'
import path from 'node:path'
import type { WorkerConfig } from './config.ts'
import type { poolNames } from './plain-task-settings.ts'

export type PlainTaskSettings = Pick<
  WorkerConfig,
  | 'import'
  | 'pool'
  | 'autoscale'
  | 'taskEvents'
  | 'prefetchMultiplier'
  | 'timeLimit'
  | 'softTimeLimit'
  | 'maxTasksPerTaskChild'
  | 'maxMemoryPerTaskChildMib'
>

/** Of a worker that is given no modules. */
export const noPlainTasks: PlainTaskSettings = {
  import: [],
  pool: 'inline',
  autoscale: null,
  taskEvents: false,
  prefetchMultiplier: 4,
  timeLimit: null,
  softTimeLimit: null,
  maxTasksPerTaskChild: null,
  maxMemoryPerTaskChildMib: null,
}

const isolationOf = {
  inline: 'inline',
  child: 'process',
  thread: 'thread',
} as const satisfies Record<(typeof poolNames)[number], Isolation>

const isolationsInUse = ({ tasks }: TaskApp, { pool }: PlainTaskSettings): ReadonlySet<Isolation> =>
  new Set(tasks.names().map((name) => tasks.find(name)?.options.isolation ?? isolationOf[pool]))

/** Tells whether any handler runs on the worker's own event loop. */
export const hasInlineTasks = (app: TaskApp, settings: PlainTaskSettings): boolean =>
  isolationsInUse(app, settings).has('inline')

export function checkQueueConcurrency(
  given: WorkerConfig['queueConcurrency'] | undefined,
  queues: readonly string[],
): Readonly<Record<string, number>> {
  const unserved = Object.keys(given ?? {}).filter((queue) => !queues.includes(queue))
  if (unserved.length === 0) return given ?? {}
  throw new AppError(
    'CONFIG_INVALID',
    `--queue-concurrency names ${unserved.join(', ')}; add that to --queues`,
  )
}

/** Without `-Q`, the application says which queues it has. */
export const choosePlainQueues = (
  app: TaskApp | null,
  { queues }: Partial<Pick<WorkerConfig, 'queues'>>,
  given: readonly string[],
): readonly string[] => (queues === null ? app?.listServedQueues?.() : undefined) ?? given

/** What a worker needs to run the tasks of these modules. Throws CONFIG_INVALID when they cannot be loaded. */
export async function plainTasksOf(
  settings: PlainTaskSettings & Partial<Pick<WorkerConfig, 'dataDir' | 'queues' | 'queueConcurrency'>>,
  given: readonly string[],
  logger: Logger,
): Promise<PlainTasksOptions> {
  const { autoscale, dataDir, maxMemoryPerTaskChildMib: memoryMib } = settings
  // Children have the same working directory, but a package must not depend on it.
  const modules = settings.import.map((name) => (name.startsWith('.') ? path.resolve(name) : name))
  const isolation = isolationOf[settings.pool]
  const app = await loadTaskApp(modules)
  const queues = choosePlainQueues(app, settings, given)
  const queueConcurrency = checkQueueConcurrency(settings.queueConcurrency, queues)
  const childPool = (kind: 'process' | 'thread'): ChildPool =>
    new ChildPool({
      isolation: kind,
      spawn: kind === 'process' ? spawnProcess() : spawnThread(),
      modules,
      maxTasksPerChild: settings.maxTasksPerTaskChild,
      maxMemoryBytes: memoryMib === null ? null : memoryMib * 1_048_576,
      stopNoticeMs,
      logger,
    })
  // Children cost memory: those of a pool that no task asks for are not started.
  const asked = isolationsInUse(app, settings)
  return {
    app,
    queues,
    queueConcurrency,
    isolation,
    pools: (['process', 'thread'] as const).filter((kind) => asked.has(kind)).map(childPool),
    countsCrashes: true,
    quarantine: {
      createPool: () => childPool('process'),
      directory: dataDir === undefined ? null : path.resolve(dataDir, 'redelivered'),
    },
    ...(autoscale === null ? {} : { autoscale }),
    prefetchMultiplier: settings.prefetchMultiplier,
    timeLimit: settings.timeLimit,
    softTimeLimit: settings.softTimeLimit,
    sendsEvents: settings.taskEvents,
  }
}
