import { z } from 'zod'
import { countSchema, instantSchema, textSchema } from './common.ts'
import { brokerRoleSchema } from './fleet.ts'
import { named } from './schema-registry.ts'
import { recordedArgumentsShape } from './worker-control.ts'

/** The scheduler holds this many messages of each broker in memory at most. */
export const maxParkedAtOnce = 1_000

export const parkedQuerySchema = z.strictObject({
  limit: countSchema(1, maxParkedAtOnce).default(100).describe('Messages to read from each broker.'),
})

const parkedMessageSchema = z.object({
  id: z.string().describe('Equal copies of a message have the same id.'),
  broker: brokerRoleSchema,
  reason: z.string().describe('An error code, or `unknown_version`.'),
  problem: z.string(),
  queue: z.string().describe('The queue that it came from; empty if unknown.'),
  type: z.string().nullable().describe('The name of the task, or the kind of message.'),
  parked_at: instantSchema.nullable(),
  run_id: z.string().nullable(),
  attempt_id: z.string().nullable().describe('The id of the attempt or call.'),
  body_bytes: z.number(),
  replayable: z.boolean().describe('False if it was truncated, or its queue is unknown.'),
  ...recordedArgumentsShape,
})
export type ParkedMessageView = z.output<typeof parkedMessageSchema>

export const parkedListSchema = named(
  'ParkedList',
  z.object({
    items: z.array(parkedMessageSchema),
    total: z.number().int().describe('All parked messages, including those beyond the limit.'),
    complete: z.boolean().describe('False if the task broker is unreachable.'),
  }),
)
export type ParkedListView = z.output<typeof parkedListSchema>

export const replayParkedBodySchema = named(
  'ReplayParkedBody',
  z
    .strictObject({
      ids: z.array(textSchema(64)).min(1).max(maxParkedAtOnce).optional(),
      all: z.literal(true).optional().describe(`The first ${maxParkedAtOnce} messages of each broker.`),
    })
    .refine(({ ids, all }) => (ids === undefined) !== (all === undefined), 'give either ids or all'),
)
export type ReplayParkedBody = z.output<typeof replayParkedBodySchema>

export const parkedReplaySchema = named(
  'ParkedReplay',
  z.object({
    items: z.array(
      z.object({
        id: z.string(),
        queue: z.string(),
        outcome: z
          .enum(['replayed', 'not_whole', 'no_queue', 'failed', 'not_found'])
          .describe('Only a message that was `replayed` has left the parked ones.'),
      }),
    ),
    replayed: z.number().int(),
    unseen: z.number().int().describe('Parked messages that this request did not look at.'),
    complete: z.boolean().describe('False if the messages of one broker could not be read.'),
  }),
)
export type ParkedReplayView = z.output<typeof parkedReplaySchema>
