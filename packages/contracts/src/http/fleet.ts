import { z } from 'zod'
import { instantSchema } from './common.ts'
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

const connectionKind = z.string().describe('`postgresql`, `mysql`, `sqlite` or `http`.')

export const workerSchema = named(
  'Worker',
  z.object({
    name: z.string(),
    alive: z.boolean(),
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
    offer: offerSchema
      .optional()
      .describe('Absent unless it declares resources, a zone, a local directory or connections.'),
    connections: z
      .array(z.object({ name: z.string(), kind: connectionKind }))
      .optional()
      .describe('Absent if it has none.'),
    last_seen_at: instantSchema,
  }),
)
export type WorkerView = z.output<typeof workerSchema>
export const workerListSchema = named('WorkerList', z.object({ items: z.array(workerSchema) }))

export const connectionListSchema = named(
  'ConnectionList',
  z.object({
    items: z
      .array(z.object({ name: z.string(), kind: connectionKind, workers: z.array(z.string()) }))
      .describe('A name is listed once for each kind that workers give it.'),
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

export const queueListSchema = named(
  'QueueList',
  z.object({
    items: z.array(z.object({ queue: z.string(), messages: z.number().int(), consumers: z.number().int() })),
  }),
)
export type QueueView = z.output<typeof queueListSchema>['items'][number]

export const healthSchema = named('Health', z.object({ status: z.literal('ok'), version: z.string() }))
export const readinessSchema = named(
  'Readiness',
  z.object({
    ready: z.boolean(),
    checks: z.record(z.string(), z.string()).describe('Dependency → `ok`, or what is wrong with it.'),
  }),
)
