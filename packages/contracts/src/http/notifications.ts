import { notificationEvents, notificationStates, notifiedEvents, targetNamePattern } from '@celeriac/core'
import { z } from 'zod'
import { instantSchema, pageQuerySchema, pageSchema } from './common.ts'
import { named } from './schema-registry.ts'

export const notificationSchema = named(
  'Notification',
  z.object({
    id: z.string().describe('The same in every attempt: the `webhook-id`, or the id of the task.'),
    run_id: z.string(),
    dag: z.string(),
    event: z.enum(notifiedEvents),
    target: z.string(),
    state: z
      .enum(notificationStates)
      .describe('A pending notification will be attempted; a failed one will not be retried.'),
    attempts: z.number().int(),
    error: z.string().nullable().describe('Why the last attempt failed.'),
    created_at: instantSchema,
    next_attempt_at: instantSchema.nullable(),
    finished_at: instantSchema.nullable(),
  }),
)
export type NotificationView = z.output<typeof notificationSchema>

export const notificationPageSchema = pageSchema('NotificationPage', notificationSchema)

export const notificationQuerySchema = pageQuerySchema.extend({
  state: z.enum(notificationStates).optional().describe('Only those in this state.'),
  run_id: z.guid().optional().describe('Only those of this run.'),
})

export const notificationParamsSchema = z.object({ id: z.guid().describe('Id of the notification.') })

export const notificationTargetParamsSchema = z.object({
  name: z.string().regex(targetNamePattern).describe('Name of the target.'),
})

const targetSchema = z.object({
  name: z.string(),
  kind: z.enum(['webhook', 'email', 'task']),
  format: z.string().optional().describe('`slack` or `teams` for a webhook that gets chat messages.'),
  on: z.array(z.enum(notificationEvents)).describe('The events that this target receives for every DAG.'),
})
export type NotificationTargetView = z.output<typeof targetSchema>

export const notificationTargetListSchema = named(
  'NotificationTargetList',
  z.object({ items: z.array(targetSchema) }),
)

export const notificationTestSchema = named(
  'NotificationTest',
  z.object({
    target: z.string(),
    is_delivered: z.boolean(),
    error: z.string().nullable().describe('Why it was not delivered.'),
  }),
)
