/** The Python parent's description of its application. `celeriac/celery_worker/manifest.py` writes it. */
import { AppError } from '@celeriac/core'
import { isRate } from '@celeriac/queue/worker'
import { z } from 'zod'

const seconds = z.number().positive().nullable()
const history = z.object({ sample: z.union([z.int(), z.literal('all')]), redact: z.array(z.string()) })

const queueSchema = z.object({
  name: z.string(),
  arguments: z.record(z.string(), z.union([z.string(), z.number(), z.boolean()])),
  auto_delete: z.boolean(),
  bindings: z.array(
    z.object({
      exchange: z.string(),
      type: z.enum(['direct', 'topic', 'fanout']),
      durable: z.boolean(),
      key: z.string(),
    }),
  ),
})

const listOf = <Item extends z.ZodType>(item: Item) =>
  z.preprocess((given) => [given ?? []].flat(), z.array(item))
/** The names of parameters, or a function with the parameters that it needs. */
const key = z.union([z.object({ function: z.array(z.string()) }), listOf(z.string())]).default([])
const yearS = 366 * 86_400
const period = z.number().positive().max(yearS)
const sharedLimit = { key, name: z.string().min(1).optional() }
const rate = z.union([z.string(), z.number()]).refine(isRate, 'write a rate above zero as 10/s, 100/m or 5/h')

const optionSchema = z.strictObject({
  tags: z.array(z.string()).optional(),
  concurrency: listOf(
    z.strictObject({ ...sharedLimit, max: z.int32().positive(), ordered: z.boolean().optional() }),
  ),
  rate: listOf(z.strictObject({ ...sharedLimit, limit: rate })),
  unique: z.strictObject({ key, for: z.number().min(0).max(yearS) }).nullish(),
  debounce: z
    .strictObject({ key, wait: period, max_wait: period.optional(), coalesce: z.boolean().optional() })
    .nullish(),
})

const taskSchema = z.object({
  name: z.string(),
  /** The names of the positional parameters, without `self`. */
  parameters: z.array(z.string()),
  /** The arguments that the function can take. Null stands for `**kwargs` or `*args`. */
  keywords: z.array(z.string()).nullable(),
  most_args: z.int().nullable(),
  /** The task's option `celeriac`, which stock Celery ignores. */
  celeriac: optionSchema,
  /** With that option, every named parameter and its default. */
  defaults: z.record(z.string(), z.union([z.string(), z.number(), z.boolean()]).nullable()),
  is_async: z.boolean(),
  options: z.object({
    acksLate: z.boolean(),
    rejectOnWorkerLost: z.boolean(),
    timeLimit: seconds,
    softTimeLimit: seconds,
    rateLimit: z.union([z.string(), z.number()]).nullable(),
    sendsEvents: z.boolean(),
    sensitive: z.boolean(),
    history: z.union([z.literal(false), history]),
  }),
})

/** Times are in seconds. A wait of null has no end. */
const deliverySchema = z.object({
  broker_heartbeat: z.number().nonnegative(),
  start_wait: z.number().nullable(),
  reconnect_wait: z.number().nullable(),
  prefetches: z.boolean(),
  cancels_on_connection_loss: z.boolean(),
  soft_shutdown: z.number(),
  soft_shutdown_on_idle: z.boolean(),
  restarts_pool: z.boolean(),
  mingles: z.boolean(),
  heartbeat_interval: seconds,
})

const manifestSchema = z.object({
  hostname: z.string(),
  /** It holds a password, and so does `limit_store`. */
  broker_url: z.string(),
  limit_store: z.string().nullable(),
  key_prefix: z.string().nullable(),
  control_exchange: z.string(),
  event_exchange: z.string(),
  delay_queue_type: z.enum(['classic', 'quorum']),
  default_queue: z.string(),
  queues: z.array(queueSchema),
  consumed: z.array(z.string()),
  limited_queues: z.array(z.string()),
  /** Content types. */
  accept: z.array(z.string()),
  pool: z.enum(['prefork', 'threads', 'gevent', 'solo']),
  concurrency: z.int().positive(),
  /** The most calls of `async def` tasks at a time. */
  async_concurrency: z.int().positive(),
  prefetch_multiplier: z.int().nonnegative(),
  delivery: deliverySchema,
  time_limit: seconds,
  soft_time_limit: seconds,
  max_tasks: z.int().nullable(),
  max_kib: z.number().nullable(),
  start_timeout: seconds,
  wait_for_newer_worker: z.number().nonnegative().nullable(),
  sends_events: z.boolean(),
  history,
  tasks: z.array(taskSchema),
  /** Null without -B. */
  beat: z
    .object({
      app_name: z.string(),
      /** The plain entries of `beat_schedule`. `when` is a cron expression, or seconds. */
      entries: z.array(
        z.object({ name: z.string(), task: z.string(), when: z.union([z.string(), z.number()]) }),
      ),
      /** There is a scheduler class, another kind of entry, or a receiver of beat's signals. */
      needs_process: z.boolean(),
    })
    .nullable(),
  timezone: z.string(),
  commands: z.array(z.string()),
  /** Each of these stops the start. */
  problems: z.array(z.string()),
  warnings: z.array(z.string()),
})

export type Manifest = z.output<typeof manifestSchema>
export type ManifestKey = z.output<typeof key>
export type ManifestQueue = z.output<typeof queueSchema>
export type ManifestTask = z.output<typeof taskSchema>

export const refusal = (problems: readonly string[]): AppError =>
  new AppError('CONFIG_INVALID', `this worker cannot run the Celery application: ${problems.join('; ')}`)

/** @throws AppError CONFIG_INVALID, which names each task or queue that has an invalid option */
export function parseManifest(given: unknown): Manifest {
  const parsed = manifestSchema.safeParse(given)
  if (parsed.success) return parsed.data
  const lists = given as Record<PropertyKey, Record<PropertyKey, { name?: string } | undefined> | undefined>
  const invalid = parsed.error.issues.map(({ path: [list = '', index = '', ...rest], message }) => {
    const place = [list, lists[list]?.[index]?.name ?? index, ...rest].filter((part) => part !== '')
    return `${place.join('.')}: ${message}`
  })
  throw refusal([...(given as Pick<Manifest, 'problems'>).problems, ...invalid])
}
