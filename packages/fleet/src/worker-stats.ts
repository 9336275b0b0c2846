/** Picks known fields from a worker's `stats` and `conf`. The replies hold broker addresses and an application's secrets. */
import type { WorkerDetailsView, WorkerSettingsView } from '@celeriac/contracts'
import { isSecretName } from '@celeriac/core'
import { z } from 'zod'

const optional = <Schema extends z.ZodType>(schema: Schema) => schema.nullable().catch(null)
const figure = optional(z.number())

const statsSchema = z.object({
  pid: z.int(),
  uptime: figure,
  total: z.record(z.string(), z.number()).catch({}),
  prefetch_count: figure,
  pool: optional(
    z.object({
      implementation: optional(z.string()),
      'max-concurrency': optional(z.int()),
      processes: optional(z.array(z.unknown())),
    }),
  ),
  autoscaler: optional(z.object({ min: z.number(), max: z.number() })),
  rusage: optional(z.object({ utime: z.number(), stime: z.number(), maxrss: z.number() })),
})

interface Stats {
  readonly pid: number
  /** Calls since the start, by task. */
  readonly accepted: Readonly<Record<string, number>>
  readonly view: NonNullable<WorkerDetailsView['stats']>
}

export function readStats(reply: unknown): Stats | null {
  const stats = statsSchema.safeParse(reply).data
  if (stats === undefined) return null
  const { pid, total, pool, rusage } = stats
  // Python names a class, such as `celery.concurrency.prefork:TaskPool`.
  const kind = pool?.implementation?.replace(/^celery\.concurrency\.(\w+):\w+$/, '$1') ?? null
  // Python's `max-concurrency` stays at its first value when the pool grows.
  const processes = kind === 'celeriac' ? undefined : pool?.processes?.length
  return {
    pid,
    accepted: total,
    view: {
      uptime_s: stats.uptime,
      pool: kind,
      pool_size: processes ?? pool?.['max-concurrency'] ?? null,
      autoscale: stats.autoscaler,
      prefetch: stats.prefetch_count,
      cpu_s: rusage && rusage.utime + rusage.stime,
      max_rss_kib: rusage?.maxrss ?? null,
    },
  }
}

/** Numbers and switches are shown for Celery's own groups of settings. */
const celerySetting = /^(task|worker|result|broker|event|control|beat)_|^enable_utc$/
/** Text is shown for these alone: any other may be an address with a password, or a key. */
const harmlessText =
  /^(timezone|include|imports|(result_)?accept_content|(task|result|event)_(serializer|compression)|task_default_(queue|queue_type|exchange|exchange_type|routing_key|rate_limit)|worker_pool|result_expires)$/

export function readSettings(reply: unknown): WorkerSettingsView['items'] {
  const settings = z.record(z.string(), z.unknown()).safeParse(reply).data
  if (settings === undefined) return null
  return Object.entries(settings)
    .map(([name, value]) => ({ name, value: showSetting(name.toLowerCase().replace(/^celery_/, ''), value) }))
    .toSorted((a, b) => a.name.localeCompare(b.name))
}

function showSetting(name: string, value: unknown): string | null {
  if (isSecretName(name)) return null
  if (typeof value === 'number' || typeof value === 'boolean' || value === null)
    return celerySetting.test(name) || harmlessText.test(name) ? String(value) : null
  const texts = z.array(z.string()).safeParse([value].flat()).data
  return texts !== undefined && harmlessText.test(name) ? texts.join(', ') : null
}
