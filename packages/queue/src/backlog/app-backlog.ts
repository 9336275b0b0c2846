import { AppError, type Broker, type Clock } from '@celeriac/core'
import { createMetrics, systemClock, within, type Logger } from '@celeriac/runtime'
import type { CeleriacOptions } from '../app/app-options.ts'
import type { DeclaredTasks } from '../app/declared-tasks.ts'
import type { Route, RouteFunction, RouteRule } from '../app/routes.ts'
import type { AppJournal } from '../journal/app-journal.ts'
import type { AppLimits } from '../limits/app-limits.ts'
import { BacklogReader } from './backlog-reader.ts'
import { reportBacklog, reportDroppedFailures } from './metrics.ts'

interface AppConnections {
  readonly clock: Clock
  readonly logger: Logger
  connectBroker(): Promise<Broker>
}

const connectWaitMs = 3_000

/** Lists the queues that the application names. A routing function may choose others, which cannot be known here. */
export function listAppQueues(
  options: CeleriacOptions,
  defaultQueue: string,
  tasks: DeclaredTasks,
): string[] {
  const names = [
    defaultQueue,
    options.taskDefaults?.queue,
    ...(options.queues ?? []).map(({ name }) => name),
    ...tasks.names().map((name) => tasks.find(name)?.declared.queue),
    ...Object.values(options.routes ?? {}).map(findQueue),
  ]
  return [...new Set(names.filter((name) => name !== undefined))]
}

function findQueue(route: Route | RouteRule | RouteFunction): string | undefined {
  if (typeof route === 'function') return undefined
  if (typeof route === 'string') return route
  return 'to' in route ? findQueue(route.to) : route.queue
}

/** Gives Prometheus's text, which has no samples while the broker is unreachable. @throws AppError CONFIG_INVALID */
export async function exposeBacklog(
  queues: readonly string[],
  connections: AppConnections,
  limits: AppLimits | null,
  journal: AppJournal,
): Promise<string> {
  if (!Array.isArray(queues) || !queues.every((name) => typeof name === 'string' && name !== ''))
    throw new AppError('CONFIG_INVALID', "metrics takes a list of queue names, such as ['mail']")
  const { clock, logger } = connections
  const broker = await within(connectWaitMs, connections.connectBroker(), systemClock).catch((err: unknown) =>
    logger.warn({ err }, 'the backlog is not measured, because the broker is unreachable'),
  )
  const countLimited = (queue: string): Promise<number> | undefined =>
    limits?.hasStore === true ? limits.countWaiting(queue) : undefined
  const countSleeping = (queue: string): Promise<number> | undefined =>
    limits?.journal.isAvailable === true && (limits.hasDurable || !limits.isUsed)
      ? limits.journal.countSleeping(queue)
      : undefined
  const registry = createMetrics({ processMetrics: false })
  reportBacklog(registry, async () =>
    broker ? new BacklogReader({ broker, clock, countLimited, countSleeping }).read(queues) : [],
  )
  reportDroppedFailures(registry, journal)
  return registry.expose()
}
