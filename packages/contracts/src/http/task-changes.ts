import { z } from 'zod'
import { instantSchema } from './common.ts'
import { named } from './schema-registry.ts'
import { taskCallOutcomeSchema } from './task-calls.ts'

const taskChangeSchema = z.object({
  id: z.string(),
  action: z.enum(['retry', 'revoke']),
  state: z
    .enum(['running', 'finished', 'stopped', 'interrupted'])
    .describe('`interrupted`: by an error or the end of its scheduler. It is safe to repeat the request.'),
  started_at: instantSchema,
  started_by: z.string(),
  may_stop: z.boolean().describe('Whether you started it, or are an admin.'),
  error: z.string().nullable(),
  groups: z
    .array(z.object({ count: z.int(), calls: z.array(taskCallOutcomeSchema).describe('The first 20.') }))
    .describe('The calls that were handled so far, by outcome and reason.'),
})
export type TaskChangeView = z.output<typeof taskChangeSchema>

export const taskChangeListSchema = named('TaskChangeList', z.object({ items: z.array(taskChangeSchema) }))
