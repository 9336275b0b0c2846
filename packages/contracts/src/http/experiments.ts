import { maxRunTags } from '@celeriac/core'
import { z } from 'zod'
import { countSchema, flagSchema, instantSchema, proseSchema } from './common.ts'
import { runSummarySchema } from './run-summaries.ts'
import { runsQuerySchema, runTagSchema } from './runs.ts'
import { named } from './schema-registry.ts'

export const runAnnotationsSchema = named(
  'RunAnnotations',
  z.object({
    run_id: z.string(),
    tags: z.array(z.string()).readonly(),
    note: z.object({ text: z.string(), by: z.string(), at: instantSchema }).nullable(),
  }),
)
export type RunAnnotationsView = z.output<typeof runAnnotationsSchema>

export const annotateRunBodySchema = named(
  'AnnotateRunBody',
  z.strictObject({
    add_tags: z.array(runTagSchema).max(maxRunTags).default([]),
    remove_tags: z.array(runTagSchema).max(maxRunTags).default([]).describe('Applied before `add_tags`.'),
    note: proseSchema(5_000).nullable().optional().describe('Replaces the note. Null removes it.'),
  }),
)
export type AnnotateRunBody = z.output<typeof annotateRunBodySchema>

export const experimentsQuerySchema = runsQuerySchema
  .pick({
    cursor: true,
    state: true,
    dag_search: true,
    tag: true,
    submitted_by: true,
    from: true,
    until: true,
  })
  .extend({
    limit: countSchema(1, 1_000)
      .default(1_000)
      .describe('Maximum number of runs. A page of large DAGs ends earlier, after about 20,000 operators.'),
    mergeable: flagSchema
      .optional()
      .describe(
        'If there are several pages, each has all parameters and names the operator of every metric, so that you can join them.',
      ),
  })
export type ExperimentsQuery = z.output<typeof experimentsQuerySchema>

const experimentSchema = runSummarySchema.omit({ operator_counts: true, cached_operators: true }).extend({
  is_training: z.literal(true).optional().describe('Present for a run of the DAG of a training.'),
  doubts: z
    .array(z.string())
    .optional()
    .describe('Codes of the warnings that make its scores unreliable. Absent if there are none.'),
  doubtful_metrics: z
    .array(z.string())
    .optional()
    .describe('With `doubts`: the keys of the metrics that they concern.'),
  note: z.string().nullable(),
  commit: z.string().optional().describe('The git commit that its DAG version was published from.'),
  models: z
    .array(z.object({ name: z.string(), version: z.int() }))
    .readonly()
    .describe('The model versions that the run has registered.'),
  metrics: z.record(z.string(), z.number()).describe('By the `key` of their column.'),
  margins: z
    .record(z.string(), z.number())
    .optional()
    .describe('Roughly half the width of the 95% interval of a score, by the `key` of its column.'),
  positive_labels: z
    .record(z.string(), z.string())
    .optional()
    .describe('The label that precision, recall, F1 and AP measure, by the `key` of their column.'),
  parameters: z
    .record(z.string(), z.union([z.string(), z.number(), z.boolean(), z.null()]))
    .describe(
      'By the `key` of their column. Lists and mappings are JSON text. Texts end after 200 characters.',
    ),
  operators_left_out: z
    .int()
    .optional()
    .describe('Present for a DAG of more than 200 operators: only the last 200 have columns.'),
})
export type ExperimentView = z.output<typeof experimentSchema>

const columnFields = {
  key: z.string().describe('`NAME`, or `OPERATOR.NAME` if it has an operator.'),
  name: z.string(),
}

export const experimentPageSchema = named(
  'ExperimentPage',
  z.object({
    metrics: z.array(
      z.object({
        ...columnFields,
        operator: z.string().nullable().describe('Set if several operators of a run report this metric.'),
        better: z.enum(['higher', 'lower']).nullable().describe('Null if it does not measure quality.'),
      }),
    ),
    parameters: z
      .array(
        z.object({
          ...columnFields,
          operator: z.string().nullable().describe('Null for a parameter of the run.'),
          differs: z.boolean().describe('The runs of this page have more than one value for it.'),
          digest: z
            .string()
            .optional()
            .describe('With `mergeable`: a hash of its first value, to compare between pages.'),
        }),
      )
      .describe('The parameters of the runs, and those of their operators that differ within this page.'),
    items: z.array(experimentSchema),
    next_cursor: z.string().nullable(),
  }),
)
export type ExperimentPageView = z.output<typeof experimentPageSchema>
