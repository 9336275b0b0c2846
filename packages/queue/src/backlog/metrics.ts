import { systemClock, within, type MetricsRegistry } from '@celeriac/runtime'
import type { QueueBacklog } from './backlog-reader.ts'

const labels = { queue: 'open' } as const

/** Workers, schedulers and `app.metrics()` report these. A value that cannot be read is absent, never 0. @internal */
export const backlogMetricTable = {
  messages: {
    type: 'gauge',
    name: 'task_queue_messages',
    help: 'Calls that wait in a task queue at the broker, excluding those delivered to a worker. Several processes report it: use max.',
    labels,
  },
  consumers: {
    type: 'gauge',
    name: 'task_queue_consumers',
    help: 'Consumers of a task queue. On Redis, only schedulers count Python workers. Use max.',
    labels,
  },
  oldestAgeS: {
    type: 'gauge',
    name: 'task_queue_oldest_age_seconds',
    help: 'How long the oldest call in a task queue has been due. Absent on RabbitMQ, and if that call carries no time. Use max.',
    labels,
  },
  limited: {
    type: 'gauge',
    name: 'task_queue_limited',
    help: 'Calls of a task queue that wait for a limit or a slot in the limit store, which schedulers do not read. Use max.',
    labels,
  },
  sleeping: {
    type: 'gauge',
    name: 'task_queue_sleeping',
    help: 'Durable calls of a task queue that wait for a time, an event or a child. They are not backlog. Use max.',
    labels,
  },
} as const

type Source = () => Promise<readonly QueueBacklog[]>

const waitMs = 2_000
const lateReadingLifeMs = 60_000
/** The scheduler and the worker of `standalone` share a registry, and must not erase each other's series. */
const sourcesOf = new WeakMap<MetricsRegistry, Source[]>()

/** Reads the backlog at each scrape, and never in between. @internal */
export function reportBacklog(registry: MetricsRegistry, read: Source): void {
  const known = sourcesOf.get(registry)
  if (known !== undefined) return void known.push(limitWait(read))
  const sources = [limitWait(read)]
  sourcesOf.set(registry, sources)
  const gauges = registry.register(backlogMetricTable)
  registry.onExpose(async () => {
    const backlogs = (await Promise.all(sources.map((source) => source()))).flat()
    for (const field of Object.keys(gauges) as (keyof typeof gauges)[]) {
      const values = new Map<string, number>()
      for (const { queue, [field]: value } of backlogs)
        if (value !== undefined) values.set(queue, Math.max(value, values.get(queue) ?? 0))
      gauges[field].reset()
      for (const [queue, value] of values) gauges[field].set({ queue }, value)
    }
  })
}

/** Scrapes share one reading at a time. A reading that was too slow for its scrape serves the next one, if that is slow too. */
function limitWait(read: Source): Source {
  let reading: ReturnType<Source> | null = null
  let late: { readonly backlogs: readonly QueueBacklog[]; readonly at: number } | null = null
  return async () => {
    const earlier = late !== null && systemClock.now() - late.at < lateReadingLifeMs ? late.backlogs : []
    late = null
    // The broker logs its own faults.
    const current = (reading ??= read()
      .catch(() => [])
      .finally(() => (reading = null)))
    const answer = await within(waitMs, current, systemClock)
    if (answer === undefined) void current.then((backlogs) => (late = { backlogs, at: systemClock.now() }))
    return answer ?? earlier
  }
}
