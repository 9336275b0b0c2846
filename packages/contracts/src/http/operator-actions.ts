/** Approvals, skips and the items of a `for_each`. */
import { operatorTaskStates, roles } from '@celeriac/core'
import { z } from 'zod'
import { instantSchema, pageQuerySchema, pageSchema, proseSchema } from './common.ts'
import { runContextField } from './run-context.ts'
import { operatorTaskSchema } from './runs.ts'
import { named } from './schema-registry.ts'
import { ownerField } from './teams.ts'

export const itemPageSchema = pageSchema('ItemPage', operatorTaskSchema)

export const itemsQuerySchema = pageQuerySchema.extend({
  state: z
    .union([z.enum(operatorTaskStates), z.array(z.enum(operatorTaskStates)).min(1)])
    .transform((given) => [given].flat())
    .optional()
    .describe('Only items in this state; may be given several times.'),
})

const attemptField = z
  .number()
  .int()
  .positive()
  .optional()
  .describe('The attempt that you have seen. If the operator has been rerun since, the response is 409.')

export const decisionBodySchema = named(
  'DecisionBody',
  z.strictObject({
    comment: proseSchema(1_000).optional().describe('Kept with the decision and in the audit log.'),
    attempt: attemptField,
  }),
)

export const decisionSchema = named(
  'Decision',
  z.object({
    run_id: z.string(),
    operator_id: z.string(),
    attempt: z.number().int(),
    decision: z.enum(['approved', 'rejected']),
    by: z.string(),
    comment: z.string().nullable(),
    is_applied: z
      .boolean()
      .describe('False when the engine has not taken the decision up yet. An earlier one may still win.'),
  }),
)
export type DecisionView = z.output<typeof decisionSchema>

export const skipBodySchema = named('SkipBody', z.strictObject({ attempt: attemptField }))

export const approvalSchema = named(
  'Approval',
  z.object({
    team: ownerField,
    run_id: z.string(),
    dag_name: z.string(),
    operator_id: z.string(),
    attempt: z.number().int(),
    message: z.string().nullable().describe('The question.'),
    role: z.enum(roles).describe('The lowest role that may decide.'),
    since: instantSchema,
    deadline_at: instantSchema.nullable(),
    context: runContextField,
    submitted_by: z.string().nullish().describe('The user, token or schedule that started the run.'),
    is_draft: z.boolean().optional(),
    parent: z
      .object({ run_id: z.string(), operator_id: z.string() })
      .optional()
      .describe('Present for a child run: the operator or item, such as `pay.2`, that started it.'),
  }),
)
export type ApprovalView = z.output<typeof approvalSchema>

export const approvalPageSchema = pageSchema('ApprovalPage', approvalSchema)

export const approvalsQuerySchema = pageQuerySchema.extend({
  run_id: z.guid().optional().describe('Only those of this run.'),
})
