/** Separate from `runs.ts`, so that listing runs does not build the schemas of DAGs, schedules and pools. */
import { operatorTaskStates } from '@celeriac/core'
import { z } from 'zod'
import { instantSchema, pageSchema } from './common.ts'
import { parentField, partialField, runFields, submitterField, timedOutField } from './run-fields.ts'
import { named } from './schema-registry.ts'
import { ownerField } from './teams.ts'

export const runSummarySchema = named(
  'RunSummary',
  z.object({
    team: ownerField,
    ...runFields,
    submitted_by: submitterField.default(null),
    parent: parentField,
    timed_out: timedOutField,
    operator_counts: z
      .partialRecord(z.enum(operatorTaskStates), z.number().int())
      .optional()
      .describe('Number of operators by state; with `counts=true`.'),
    cached_operators: z
      .int()
      .optional()
      .describe('Number of operators whose outputs came from the cache, if any; with `counts=true`.'),
    due_at: instantSchema
      .optional()
      .describe('Present when a schedule or a backfill started the run, or its document has parameters.'),
    is_draft: z.boolean().optional().describe('Present for a draft run.'),
    is_dry_run: z.boolean().optional().describe('Present for a dry run, which is also a draft.'),
    is_partial: partialField,
    is_backfill: z.boolean().optional().describe('Present for a backfill run; with `counts=true`.'),
    superseded_by: z
      .string()
      .optional()
      .describe('For a failed or cancelled run: the later run that covers it; with `counts=true`.'),
    tags: z.array(z.string()).readonly().optional().describe('Present when the run has tags.'),
  }),
)
export type RunSummaryView = z.output<typeof runSummarySchema>
export const runPageSchema = pageSchema('RunPage', runSummarySchema)
