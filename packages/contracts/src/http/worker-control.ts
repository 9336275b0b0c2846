import { z } from 'zod'
import { instantSchema, textSchema } from './common.ts'
import { brokerRoleSchema, workerSchema } from './fleet.ts'
import { named } from './schema-registry.ts'

export const workerParamsSchema = z.object({ worker: textSchema(255).describe('Node name of the worker.') })
export const workerQuerySchema = z.strictObject({
  broker: brokerRoleSchema.optional().describe('Needed only if both brokers have a worker of this name.'),
})

/** Arguments are never taken from a message or a worker's reply: only the history knows what must be masked. */
export const recordedArgumentsShape = {
  recorded: z.boolean().describe('Whether the task history has this call.'),
  args: z.string().nullable().describe('As the task history shows them; null for viewers.'),
  kwargs: z.string().nullable(),
}

const heldTaskSchema = z.object({
  id: z.string(),
  name: z.string().nullable(),
  queue: z.string().nullable().describe('The routing key, which is usually the name of the queue.'),
  started_at: instantSchema.nullable(),
  eta: instantSchema.nullable(),
  operator: z
    .object({
      run_id: z.string(),
      operator_id: z.string(),
      attempt: z.number(),
      dag_name: z.string().nullable(),
    })
    .nullable()
    .describe('Null for a plain task.'),
  ...recordedArgumentsShape,
})
export type HeldTaskView = z.output<typeof heldTaskSchema>

const heldTasksSchema = z
  .object({ items: z.array(heldTaskSchema).describe('The first 100.'), total: z.number().int() })
  .nullable()

const statsSchema = z.object({
  uptime_s: z.number().nullable(),
  pool: z.string().nullable().describe('Such as `prefork` or `celeriac`.'),
  pool_size: z.number().nullable(),
  autoscale: z.object({ min: z.number(), max: z.number() }).nullable(),
  prefetch: z.number().nullable(),
  cpu_s: z.number().nullable().describe('CPU time of the main process.'),
  max_rss_kib: z.number().nullable().describe('Peak memory of the main process.'),
})

const registeredTaskSchema = z.object({
  name: z.string(),
  accepted: z.number().describe('Calls since the worker started.'),
  rate_limit: z.string().nullable(),
  soft_time_limit_s: z.number().nullable(),
  time_limit_s: z.number().nullable(),
})
export type RegisteredTaskView = z.output<typeof registeredTaskSchema>

export const workerDetailsSchema = named(
  'WorkerDetails',
  z
    .object({
      state: z
        .enum(['online', 'not_answering', 'silent', 'offline'])
        .describe(
          '`not_answering`: it is alive, but did not reply in time. `silent`: its heartbeats stopped. `offline`: it shut down, or is unknown.',
        ),
      worker: workerSchema.nullable(),
      stats: statsSchema.nullable(),
      registered: z.array(registeredTaskSchema).nullable(),
      active: heldTasksSchema,
      reserved: heldTasksSchema,
      scheduled: heldTasksSchema,
    })
    .describe('A part is null if the worker did not report it.'),
)
export type WorkerDetailsView = z.output<typeof workerDetailsSchema>

export const workerSettingsSchema = named(
  'WorkerSettings',
  z.object({
    items: z
      .array(z.object({ name: z.string(), value: z.string().nullable().describe('Null if it is withheld.') }))
      .nullable()
      .describe('Null if the worker did not answer.'),
  }),
)
export type WorkerSettingsView = z.output<typeof workerSettingsSchema>

const poolCount = z.int().min(1).max(1_000)
const limitS = z
  .number()
  .positive()
  .max(31_536_000)
  .nullable()
  .describe('Seconds; null removes a limit that remote control has set.')
const name = textSchema(255)

/** Commands and their arguments have Celery's names. */
const commandSchema = z.discriminatedUnion('method', [
  z.strictObject({ method: z.enum(['shutdown', 'pool_restart', 'enable_events', 'disable_events']) }),
  z.strictObject({ method: z.enum(['pool_grow', 'pool_shrink']), n: poolCount }),
  z
    .strictObject({ method: z.literal('autoscale'), min: z.int().min(0), max: poolCount })
    .refine(({ min, max }) => min <= max, 'min must not be above max'),
  z.strictObject({ method: z.enum(['add_consumer', 'cancel_consumer']), queue: name }),
  z.strictObject({
    method: z.literal('rate_limit'),
    task_name: name,
    rate_limit: z
      .string()
      .regex(/^\d{1,9}(\.\d{1,9})?(\/[smh])?$/, 'expected a rate such as 10/s, 100/m or 5/h')
      .nullable()
      .describe('For each worker; null: no limit.'),
  }),
  z.strictObject({ method: z.literal('time_limit'), task_name: name, soft: limitS, hard: limitS }),
])
export type WorkerCommand = z.output<typeof commandSchema>

export const controlWorkersBodySchema = named(
  'ControlWorkersBody',
  z.strictObject({
    workers: z
      .array(z.strictObject({ name, broker: brokerRoleSchema.optional() }))
      .min(1)
      .max(1_000),
    command: commandSchema,
  }),
)
export type ControlWorkersBody = z.output<typeof controlWorkersBodySchema>

export const workerRepliesSchema = named(
  'WorkerReplies',
  z.object({
    command: commandSchema,
    items: z.array(
      z.object({
        worker: z.string(),
        outcome: z
          .enum(['done', 'refused', 'sent', 'no_answer', 'offline'])
          .describe(
            '`sent`: workers never answer this command. `no_answer`: the worker may still carry it out. `offline`: nothing was sent.',
          ),
        message: z.string().nullable().describe("The worker's own words."),
      }),
    ),
  }),
)
export type WorkerRepliesView = z.output<typeof workerRepliesSchema>
