import { z } from 'zod'
import { problemSchema, textSchema } from './common.ts'
import { replacedVersionField } from './dag-life-cycle.ts'
import { changedSchedulesField, documentScheduleField } from './schedules.ts'
import { named } from './schema-registry.ts'

export const applyBodySchema = named(
  'ApplyBody',
  z.strictObject({
    project: textSchema(500).describe('Identifies the set of documents from one request to the next.'),
    target: textSchema(200).optional().describe('The target whose variables the documents have.'),
    commit: textSchema(100).optional(),
    documents: z.array(z.strictObject({ source: z.string(), file: textSchema(1_000) })).max(5_000),
    imports: z
      .record(z.string().max(64), z.array(textSchema(200)).max(1_000))
      .optional()
      .describe(
        'For each bundle, the packages that its code imports. The workers are asked whether they have them.',
      ),
    dry_run: z.boolean().default(false).describe('Check and plan, but change nothing.'),
    prune: z
      .boolean()
      .default(false)
      .describe('Archive the DAGs that this project applied before and no longer has.'),
    strict: z.boolean().default(false).describe('Treat warnings as errors.'),
    force: z
      .boolean()
      .default(false)
      .describe(
        'Take over DAGs of another project or target, and only warn of broken DAGs outside the project.',
      ),
  }),
)
export type ApplyBody = z.output<typeof applyBodySchema>

const placeFields = {
  file: z.string().nullable(),
  document: z.number().int().nullable().describe('The index in `documents`, if it is one of them.'),
}

const appliedDagSchema = z.object({
  name: z.string(),
  ...placeFields,
  change: z
    .enum(['new', 'changed', 'unchanged', 'rolled_back', 'restored', 'archived', 'orphaned'])
    .describe('`orphaned`: the project no longer has it, and `prune` would archive it.'),
  version: z.number().int(),
  replaced: replacedVersionField,
  schedule: documentScheduleField,
  changed_schedules: changedSchedulesField,
  disabled_schedules: z.array(z.string()).optional().describe('Present for an archived DAG.'),
  enabled_schedules: z.array(z.string()).optional().describe('Present for a restored DAG.'),
})
export type AppliedDagView = z.output<typeof appliedDagSchema>

const applyProblemSchema = z.object({ ...problemSchema.shape, ...placeFields, dag: z.string().nullable() })
export type ApplyProblemView = z.output<typeof applyProblemSchema>

export const applyResultSchema = named(
  'ApplyResult',
  z.object({
    valid: z.boolean().describe('False if there is an error or, with `strict`, a warning.'),
    applied: z.boolean().describe('False for a dry run and for an invalid project: nothing has changed.'),
    dags: z.array(appliedDagSchema).describe('The plan, by name.'),
    problems: z.array(applyProblemSchema),
  }),
)
export type ApplyResultView = z.output<typeof applyResultSchema>
