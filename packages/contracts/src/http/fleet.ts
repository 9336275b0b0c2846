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
      .describe('Absent unless it declares resources, a zone or a local directory.'),
    last_seen_at: instantSchema,
  }),
)
export type WorkerView = z.output<typeof workerSchema>
export const workerListSchema = named('WorkerList', z.object({ items: z.array(workerSchema) }))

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
