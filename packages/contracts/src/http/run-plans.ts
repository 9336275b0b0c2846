import { z } from 'zod'
import { fieldChangeSchema } from '../reuse.ts'
import { flagSchema, jsonObjectSchema, textSchema } from './common.ts'
import { named } from './schema-registry.ts'

const operatorIds = z
  .union([textSchema(300), z.array(textSchema(300)).min(1).max(1_000)])
  .transform((given) => [given].flat())
  .optional()

const aboutCache = 'False: operators run whatever the cache holds, and replace its entries.'

/** The fields by which a request chooses a part of a DAG. */
export const selectionFields = {
  from: operatorIds.describe('Run these operators and all that follows them.'),
  to: operatorIds.describe('Run these operators and all that leads to them.'),
  only: operatorIds.describe('Run these operators alone.'),
  reuse: textSchema(36)
    .optional()
    .describe('Id of the run that gives the outputs upstream. Default: the newest run of the DAG that fits.'),
  cache: z.boolean().optional().describe(aboutCache),
}
export const selectionQueryFields = { ...selectionFields, cache: flagSchema.optional().describe(aboutCache) }
export type SelectionRequest = z.output<z.ZodObject<typeof selectionFields>>

export const runPlanSchema = named(
  'RunPlan',
  z.object({
    reuse: z.string().nullable().describe('Id of the run that outputs are taken from.'),
    context: jsonObjectSchema.nullable().describe('The parameters and times of the run, if it has any.'),
    operators: z.array(
      z.object({
        id: z.string(),
        action: z.enum(['run', 'take', 'leave_out']),
        cache: z.boolean().describe('Its worker looks into the cache before it runs.'),
        skipped: z.boolean().describe('It is taken from a run in which it was skipped.'),
        changes: z
          .array(fieldChangeSchema)
          .describe('How the operator has changed since the outputs that are taken.'),
      }),
    ),
  }),
)
export type RunPlanView = z.output<typeof runPlanSchema>
