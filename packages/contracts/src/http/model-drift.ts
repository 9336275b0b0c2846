import { z } from 'zod'
import { instantSchema } from './common.ts'
import { named } from './schema-registry.ts'

const shareOfScores = z.number().min(0).max(1)

export const driftReferences = ['held_out', 'out_of_fold', 'sample', 'training'] as const
const verdictSchema = z.enum(['stable', 'moderate', 'shifted', 'unknown'])

const inputDriftSchema = z.object({
  name: z.string(),
  verdict: verdictSchema,
  psi: z.number().nullable().describe('Null with fewer than 50 rows per bin. Nulls have a bin of their own.'),
  rows: z.number().int().describe('Rows in the window.'),
  nulls: z.number().int().describe('Rows in which the input was null or left out.'),
  expected_null_share: z.number().describe('Share of nulls in the training data.'),
  unknown: z
    .number()
    .int()
    .nullable()
    .describe(
      'Rows with a category that the training data lacks. Null if the input has no complete list of categories.',
    ),
  categories: z
    .array(z.union([z.string(), z.number(), z.boolean()]))
    .optional()
    .describe('That list, with the frequent categories first.'),
  free_text: z
    .boolean()
    .optional()
    .describe(
      'True if the values rarely repeat. Most changes then go unseen, so the verdict is never `stable`.',
    ),
})

export const modelDriftSchema = named(
  'ModelDrift',
  z.object({
    name: z.string(),
    version: z.number().int(),
    verdict: verdictSchema.describe(
      'By the PSI: `stable` below 0.1, `moderate` below 0.25, `shifted` from 0.25 up.',
    ),
    reason: z
      .enum(['no_reference', 'too_few_scores', 'not_watched'])
      .nullable()
      .describe(
        'Why the verdict is `unknown`: the version was deployed without a score histogram; fewer scores than `least_scores`; or more than 100 versions are served. Otherwise null.',
      ),
    psi: z.number().nullable().describe('Population stability index, 0 when both histograms are equal.'),
    score: z
      .string()
      .nullable()
      .describe(
        'The prediction field that is monitored: `predict_probability`, `predict_result`, `cluster`. `predict_label` stands for the share of each label in `predict_result`.',
      ),
    scores: z.number().int().describe('Number of predictions in the window, one per row.'),
    least_scores: z.number().int().describe('Minimum number of scores for a PSI: 50 per bin.'),
    window_seconds: z.number().int(),
    expected_rows: z.number().int().nullable().describe('Reference rows that `expected` was computed from.'),
    bins: z
      .array(
        z.object({
          from: z.number().describe('Inclusive. The first bin also contains all lower values.'),
          to: z.number().describe('Exclusive. The last bin also contains all higher values.'),
          label: z
            .string()
            .nullable()
            .optional()
            .describe('The predicted label, if the model has no scores. Null stands for all other labels.'),
          expected: shareOfScores.describe('Share of the reference rows.'),
          served: shareOfScores.nullable().describe('Share of the scores; null while there are none.'),
          count: z.number().int().describe('Number of scores in the window.'),
        }),
      )
      .describe('In ascending order; empty without a reference.'),
    reference: z
      .enum(driftReferences)
      .nullable()
      .optional()
      .describe(
        'Where the expected scores come from. `sample` is the sample of an imported model. `training` means in-sample scores, which overstate the drift of an overfitted model.',
      ),
    inputs_verdict: verdictSchema.optional().describe('The verdict of the input with the highest PSI.'),
    inputs: z
      .array(inputDriftSchema)
      .optional()
      .describe('Highest PSI first. Empty if the version has no input reference.'),
    at: instantSchema,
  }),
)
export type ModelDriftView = z.output<typeof modelDriftSchema>
