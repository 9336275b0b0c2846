import { z } from 'zod'
import { countSchema, instantSchema, textSchema } from './common.ts'
import { readingOptionsSchema } from './dataset-reading.ts'
import { named } from './schema-registry.ts'

const column = textSchema(200)
const count = z.number().int()
const settings = {
  key: column
    .nullable()
    .describe(
      'The column of a request that identifies a row. Null: the request id, a colon and the row number from 0.',
    ),
  inputs: z.array(column).max(1_000).describe('The inputs to keep. No others are logged.'),
  sample: z.number().gt(0).max(1).describe('The share of the keys to log, chosen by their hash.'),
  keep_days: count.min(1).max(3_650).describe('A UTC day is deleted so many days after its end.'),
}

export const predictionLogBodySchema = named('PredictionLogBody', z.strictObject(settings).partial())

export const predictionLogSchema = named(
  'PredictionLog',
  z.object({ name: z.string(), enabled: z.boolean(), ...settings }),
)
export type PredictionLogView = z.output<typeof predictionLogSchema>

export const labelsBodySchema = named(
  'LabelsBody',
  z.strictObject({
    labels: z.array(z.record(z.string(), z.unknown())).describe('Objects with `key` and `label`.'),
  }),
)

export const labelsQuerySchema = z.strictObject({
  key: column.optional().describe('The column with the keys. Default: the key of the log, or `key`.'),
  label: column
    .optional()
    .describe('The column with the true values. Default: `label`, or the only other column.'),
  ...readingOptionsSchema.shape,
})
export type LabelsQuery = z.output<typeof labelsQuerySchema>

export const labelReceiptSchema = named(
  'LabelReceipt',
  z.object({
    stored: count,
    empty: count.describe('Rows without a label. They change nothing.'),
    rejected: count.describe('Rows with an unusable key, or with a label that the model cannot predict.'),
    rejected_rows: z
      .array(z.object({ row: count, key: z.string().nullable(), problem: z.string() }))
      .describe('The first 20. Rows count from 1, without the header.'),
    unsampled: count.describe('Stored labels whose keys the sample leaves out.'),
    unknown: count
      .nullable()
      .describe('Stored keys that are not in the log. Null: there was too much to search.'),
    unknown_keys: z.array(z.string()).describe('The first 20.'),
    warnings: z.array(z.string()).describe('The same findings as sentences.'),
  }),
)
export type LabelReceiptView = z.output<typeof labelReceiptSchema>

export const modelDaysQuerySchema = z.strictObject({
  version: countSchema(1).optional().describe('Only this version.'),
})

export const modelDaysSchema = named(
  'ModelDays',
  z.object({
    name: z.string(),
    days: z
      .array(
        z.object({
          version: count,
          day: z.string().describe('The UTC day of the predictions.'),
          predictions: count,
          labels: count,
          loss: z.string().nullable().describe('`log_loss`, `error_rate` or `mae`. Null without labels.'),
          error: z.number().nullable(),
          held_out: z.number().nullable(),
          worse: z
            .boolean()
            .nullable()
            .describe('The verdict on the seven labelled days that end here. Null: not judged.'),
          metrics: z.record(z.string(), z.number()),
          measured_at: instantSchema,
        }),
      )
      .describe('The newest 1,000, newest first.'),
  }),
)
export type ModelDayView = z.output<typeof modelDaysSchema>['days'][number]
