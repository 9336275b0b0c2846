import { systemClock, within, type MetricsRegistry } from '@celeriac/runtime'
import type { AppJournal } from '../journal/app-journal.ts'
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
  dropped: {
    type: 'counter',
    name: 'task_failures_dropped_total',
    help: "Entries that the full list of failures has dropped, by the application's prefix. Only processes that have opened its store report it. Use max.",
    labels: { prefix: 'open' },
  },
} as const

type Source<Value = QueueBacklog> = () => Promise<readonly Value[]>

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
  const { dropped: _, ...gauges } = registry.register(backlogMetricTable)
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

/** The store keeps this count for all workers, so each scrape copies it. */
export function reportDroppedFailures(registry: MetricsRegistry, journal: AppJournal): void {
  const { dropped } = registry.register(backlogMetricTable)
  const read = limitWait(async () => [await journal.countDropped()])
  registry.onExpose(async () => {
    const [count] = await read()
    dropped.reset()
    if (count) dropped.inc({ prefix: count.prefix }, count.dropped)
  })
}

/** Scrapes share one reading at a time. A reading that was too slow for its scrape serves the next one, if that is slow too. */
function limitWait<Value>(read: Source<Value>): Source<Value> {
  let reading: ReturnType<typeof read> | null = null
  let late: { readonly values: readonly Value[]; readonly at: number } | null = null
  return async () => {
    const earlier = late !== null && systemClock.now() - late.at < lateReadingLifeMs ? late.values : []
    late = null
    // The broker logs its own faults.
    const current = (reading ??= read()
      .catch(() => [])
      .finally(() => (reading = null)))
    const answer = await within(waitMs, current, systemClock)
    if (answer === undefined) void current.then((values) => (late = { values, at: systemClock.now() }))
    return answer ?? earlier
  }
}
