import { z } from 'zod'
import { countSchema, instantSchema, maxPageSize, textSchema } from './common.ts'
import { named } from './schema-registry.ts'

const amountsSchema = z.object({
  milli_cpu: z.number().int(),
  memory_mib: z.number().int(),
  gpu: z.number().int(),
})

const offerSchema = z.object({
  host: z.string(),
  zone: z.string().nullable(),
  labels: z.record(z.string(), z.string()),
  capacity: amountsSchema
    .nullable()
    .describe('The resources that the worker declares; null if it declares no resources.'),
  free: amountsSchema
    .nullable()
    .describe('Resources that are neither in use nor reserved for a waiting operator.'),
})

const connectionKind = z.string().describe('`postgresql`, `mysql`, `sqlite`, `http`, `command` or `secret`.')

export const brokerRoleSchema = z
  .enum(['engine', 'tasks'])
  .describe("`engine`: the engine's broker. `tasks`: the separate broker of plain tasks.")
export type BrokerRole = z.output<typeof brokerRoleSchema>

/** The defaults in this file let the command line read the answers of a scheduler that lacks these fields. */
const brokersSchema = z
  .array(
    z.object({
      broker: brokerRoleSchema,
      kind: z.enum(['rabbitmq', 'redis', 'memory']),
      reachable: z.boolean().describe('If false, the answer has nothing from this broker.'),
    }),
  )
  .default([])
  .describe('The brokers that the scheduler uses.')
export type BrokerView = z.output<typeof brokersSchema>[number]

export const workerSchema = named(
  'Worker',
  z.object({
    name: z.string(),
    alive: z.boolean(),
    broker: brokerRoleSchema.default('engine'),
    pid: z.number().int().nullable(),
    queues: z.array(z.string()),
    concurrency: z.number().int().nullable(),
    active: z.number().int().nullable(),
    processed: z.number().int().nullable(),
    software: z.string().nullable(),
    paused: z
      .string()
      .optional()
      .describe(
        'Why the worker is not accepting operators, such as a full disk; absent if it is accepting them.',
      ),
    set_aside: z
      .boolean()
      .optional()
      .describe('True while it is paused because it failed operators that others completed.'),
    offer: offerSchema.optional().describe('Absent unless it takes assignments of operators.'),
    connections: z
      .array(z.object({ name: z.string(), kind: connectionKind }))
      .optional()
      .describe('Absent if it has none.'),
    last_seen_at: instantSchema,
  }),
)
export type WorkerView = z.output<typeof workerSchema>

/** It is not strict, because the route has always ignored unknown parameters. */
export const workersQuerySchema = z.object({
  limit: countSchema(0, maxPageSize)
    .optional()
    .describe('Workers per page; default: all. 0 gives only the summary.'),
  cursor: textSchema(4_000).optional().describe('`next_cursor` of the previous page.'),
  search: textSchema(255).optional().describe('A part of the name, a queue or the software, in any case.'),
  state: z
    .enum(['online', 'paused', 'set_aside', 'silent'])
    .optional()
    .describe('Only workers in this state.'),
  queue: textSchema(255).optional().describe('Only workers that consume this queue.'),
  host: textSchema(255).optional().describe('Only workers on this host.'),
  label: textSchema(255).optional().describe('Only workers with this label: `NAME` or `NAME=VALUE`.'),
  sort: z
    .enum(['name', '-name', 'active', '-active', 'processed', '-processed'])
    .optional()
    .describe('Default: `name`. A minus reverses the order. Silent workers come last.'),
  group_by: z
    .enum(['queues', 'host', 'zone', 'labels', 'software'])
    .optional()
    .describe('The workers of a group have this in common; default: `queues`.'),
})
export type WorkersQuery = z.output<typeof workersQuerySchema>

const workerTotalsSchema = z.object({
  workers: z.int().describe('Live workers, including those that are paused or set aside.'),
  paused: z.int(),
  set_aside: z.int(),
  silent: z.int(),
  active: z.int(),
  concurrency: z.int(),
  processed: z.int(),
})
const workerSummarySchema = workerTotalsSchema.extend({
  groups: z
    .array(workerTotalsSchema.extend({ name: z.string().describe('Empty for workers that report none.') }))
    .describe('Up to 50 groups: first those with the most workers out of service, then the largest.'),
  group_count: z.int(),
})
export type WorkerSummaryView = z.output<typeof workerSummarySchema>

export const workerListSchema = named(
  'WorkerList',
  z.object({
    items: z.array(workerSchema),
    gone: z
      .array(workerSchema)
      .default([])
      .describe('Workers that fell silent in the last ten minutes without shutting down.'),
    brokers: brokersSchema,
    summary: workerSummarySchema
      .optional()
      .describe('Sums up the matching workers of all pages. Absent without parameters.'),
    next_cursor: z
      .string()
      .nullable()
      .optional()
      .describe('Null on the last page. Absent without parameters.'),
  }),
)
export type WorkerListView = z.output<typeof workerListSchema>

export const connectionListSchema = named(
  'ConnectionList',
  z.object({
    items: z
      .array(
        z.object({
          name: z.string(),
          kind: connectionKind,
          workers: z.array(z.string()),
          teams: z
            .array(z.string())
            .readonly()
            .exactOptional()
            .describe('Present if only these teams may use it.'),
          dags: z
            .array(z.string())
            .readonly()
            .exactOptional()
            .describe('Present if only these DAGs may use it.'),
        }),
      )
      .describe('A name is listed once for each kind and each list of users that workers give it.'),
  }),
)
export type ConnectionView = z.output<typeof connectionListSchema>['items'][number]

export const connectionCheckQuerySchema = z.strictObject({
  name: z.string().min(1).max(255).optional().describe('The connection to check; default: all.'),
  timeout_s: z.coerce.number().int().min(1).max(60).default(10).describe('Seconds to wait for each server.'),
})
export const connectionCheckSchema = named(
  'ConnectionCheck',
  z.object({
    items: z.array(
      z.object({
        name: z.string(),
        kind: connectionKind,
        worker: z.string(),
        ok: z.boolean(),
        message: z.string().describe('What the server answered, or why it could not be reached.'),
      }),
    ),
  }),
)
export type ConnectionCheckView = z.output<typeof connectionCheckSchema>['items'][number]

const namesOfUsers = (what: string) =>
  z.array(z.string()).default([]).describe(`The first five ${what}, by name.`)

export const queuesQuerySchema = z.object({
  worker_limit: countSchema(0).optional().describe('The most workers to name for each queue; default: all.'),
})

const queueSchema = z.object({
  queue: z.string(),
  messages: z.number().int().describe('Messages that wait for a consumer.'),
  consumers: z
    .number()
    .int()
    .describe('Redis does not count consumers, so there these are the workers known to consume the queue.'),
  broker: brokerRoleSchema.default('engine'),
  use: z.enum(['tasks', 'operators', 'predictions', 'engine', 'parked']).default('engine'),
  warning: z
    .enum(['no_consumer', 'missing'])
    .nullable()
    .default(null)
    .describe(
      '`no_consumer`: messages wait and no consumer is known. `missing`: a DAG or schedule names the queue, but it does not exist.',
    ),
  workers: z.array(z.string()).default([]).describe('The live workers that consume it.'),
  worker_count: z.int().optional().describe('The number of those workers. Present with `worker_limit`.'),
  dags: namesOfUsers('DAGs that use it'),
  dag_count: z.number().int().default(0),
  schedules: namesOfUsers('enabled schedules that send to it'),
  schedule_count: z.number().int().default(0),
  has_calls: z
    .boolean()
    .default(false)
    .describe('Whether the task history has recent or waiting calls of this queue.'),
  purgeable: z.boolean().default(false),
})
export type QueueView = z.output<typeof queueSchema>

export const queueListSchema = named(
  'QueueList',
  z.object({
    items: z.array(queueSchema).describe('A name can occur once for each broker.'),
    parked: z.number().int().default(0).describe('Parked messages on all reachable brokers.'),
    unreachable: z
      .array(z.string())
      .default([])
      .describe('Queues that are left out because their cluster node is down.'),
    complete: z
      .boolean()
      .default(false)
      .describe('False if queues may be left out: the database is unreachable, or there are too many names.'),
    brokers: brokersSchema,
  }),
)
export type QueueListView = z.output<typeof queueListSchema>

export const purgeQueueBodySchema = named(
  'PurgeQueueBody',
  z.strictObject({ queue: textSchema(255), broker: brokerRoleSchema.default('engine') }),
)
export type PurgeQueueBody = z.output<typeof purgeQueueBodySchema>
export const purgedQueueSchema = named(
  'PurgedQueue',
  z.object({
    queue: z.string(),
    broker: brokerRoleSchema,
    messages: z.number().int().describe('Messages that were deleted.'),
  }),
)

export const queueQuerySchema = z.strictObject({
  queue: textSchema(255).describe('The name of the queue.'),
  broker: brokerRoleSchema.default('engine').describe('The broker of the queue.'),
})
export const queueBodySchema = named('QueueBody', z.strictObject(queueQuerySchema.shape))
export const queuePauseSchema = named(
  'QueuePause',
  z.object({ queue: z.string(), broker: brokerRoleSchema, is_paused: z.boolean() }),
)
const callCount = (what: string): z.ZodNullable<z.ZodNumber> =>
  z.number().int().nullable().describe(`Calls that ${what}; null if that is unknown.`)
export const queueCountsSchema = named(
  'QueueCounts',
  z.object({
    ...queuePauseSchema.shape,
    waiting: callCount('are due and wait for a slot'),
    delayed: callCount('are not due yet'),
    limited: callCount("wait for their key's turn"),
    running: callCount('are running'),
  }),
)
export type QueuePauseView = z.output<typeof queuePauseSchema>
export type QueueCountsView = z.output<typeof queueCountsSchema>

export const partitionListSchema = named(
  'PartitionList',
  z.object({
    count: z.number().int().describe('New runs go to the partitions below this number.'),
    items: z.array(
      z.object({
        partition: z.number().int(),
        owner: z.string().nullable().describe('The scheduler that owns it; null if none is known.'),
        open_runs: z.number().int(),
      }),
    ),
  }),
)
export type PartitionListView = z.output<typeof partitionListSchema>

export const healthSchema = named('Health', z.object({ status: z.literal('ok'), version: z.string() }))
export const readinessSchema = named(
  'Readiness',
  z.object({
    ready: z.boolean(),
    checks: z.record(z.string(), z.string()).describe('Dependency → `ok`, or what is wrong with it.'),
  }),
)
