import { runStates } from '@celeriac/core'
import { z } from 'zod'
import { countSchema, instantSchema, jsonObjectSchema } from './common.ts'
import { operatorStateSchema } from './operator-flow.ts'
import { named } from './schema-registry.ts'

export const reasonSchema = named(
  'Reason',
  z.object({
    code: z.string().describe('Stable, meant for programs; the guide lists them.'),
    message: z.string(),
    details: jsonObjectSchema.describe('The values mentioned in the message; the keys depend on the code.'),
  }),
)

const explanationFields = {
  summary: z.string().describe('The most important reason, as one sentence.'),
  reasons: z.array(reasonSchema).describe('Most important first.'),
  next: z.string().nullable().describe('What has to happen next; null if nothing does.'),
}

const operatorFields = {
  operator_id: z.string(),
  state: operatorStateSchema,
  attempt: z.number().int().describe('Number of the current or last attempt; 0 before the first.'),
  ...explanationFields,
}

export const operatorExplanationSchema = named(
  'OperatorExplanation',
  z.object({ run_id: z.string(), as_of: instantSchema, ...operatorFields }),
)
export type OperatorExplanationView = z.output<typeof operatorExplanationSchema>

export const runExplanationSchema = named(
  'RunExplanation',
  z.object({
    run_id: z.string(),
    as_of: instantSchema,
    state: z.enum(runStates),
    ...explanationFields,
    operators: z
      .array(named('RunOperatorExplanation', z.object(operatorFields)))
      .describe(
        'The unfinished operators or, for a finished run, those that did not succeed. In document order.',
      ),
    left_out: z.number().int().describe('Number of further operators beyond `limit`.'),
  }),
)
export type RunExplanationView = z.output<typeof runExplanationSchema>

export const explainRunQuerySchema = z.strictObject({
  limit: countSchema(1, 1_000).default(100).describe('Maximum number of operators to explain.'),
})
