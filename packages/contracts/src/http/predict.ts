import { isMapping } from '@celeriac/core'
import { z } from 'zod'
import { countSchema, flagSchema, jsonObjectSchema, textSchema } from './common.ts'
import { named } from './schema-registry.ts'

const scalar = z.union([z.string(), z.number(), z.boolean(), z.null()])
const cell = z.union([...scalar.options, z.array(scalar)])

export const maxPredictRows = 1_000

/** Seconds that a caller waits for a prediction. */
export const maxPredictTimeoutS = 60
export const predictTimeoutSchema = z.coerce.number().min(0.001).max(maxPredictTimeoutS)
export const defaultPredictTimeoutS = 5
/** The first explanation of a model waits for Python to start and load it. */
export const defaultExplainTimeoutS = 30

export const predictQuerySchema = z
  .strictObject({
    version: countSchema(1).optional().describe('Version number; not together with an alias.'),
    alias: textSchema(100).optional().describe('Alias of a version.'),
    timeout: predictTimeoutSchema
      .optional()
      .describe(
        'Timeout in seconds, after which the response is 504. If several are given, the shortest applies.',
      ),
    strict: flagSchema.optional().describe('True: answer 422 instead of a prediction with warnings.'),
  })
  .refine((query) => query.version === undefined || query.alias === undefined, {
    message: 'give a version or an alias, not both',
  })

/** The query of Celeriac's own protocol. The others have no place for explanations. */
export const explainQuerySchema = predictQuerySchema.safeExtend({
  explain: flagSchema
    .optional()
    .describe(
      `True: add an \`explanation\` to each prediction. The default timeout is then ${defaultExplainTimeoutS} s.`,
    ),
})

export const predictBodySchema = named(
  'PredictBody',
  z
    .strictObject({
      /** Rows as objects by column name, or as lists in the order of `columns`. */
      rows: z
        .array(z.union([z.record(z.string(), cell), z.array(cell)]))
        .min(1)
        .max(maxPredictRows),
      columns: z.array(z.string().min(1)).optional(),
      timeout: z.number().min(0.001).max(60).optional().describe('Same as the query parameter.'),
      explain: z.boolean().optional().describe('Same as the query parameter.'),
    })
    .refine((body) => body.columns !== undefined || body.rows.every((row) => !Array.isArray(row)), {
      message: 'rows that are lists need columns',
      path: ['columns'],
    }),
)
export type PredictBody = z.output<typeof predictBodySchema>

/**
 * Whether a body is sure to fit {@link predictBodySchema} as it is: by hand, since it stands in front of every
 * prediction. What it does not know may fit all the same; the schema says so, or what is wrong.
 */
export function isPlainPredictBody(body: unknown): boolean {
  if (!isMapping(body)) return false
  const { rows, columns, timeout } = body
  for (const key in body) if (key !== 'rows' && key !== 'columns' && key !== 'timeout') return false
  if (timeout !== undefined && !(typeof timeout === 'number' && timeout >= 0.001 && timeout <= 60))
    return false
  if (columns !== undefined && !(Array.isArray(columns) && columns.every(isColumnName))) return false
  if (!Array.isArray(rows) || rows.length === 0 || rows.length > maxPredictRows) return false
  return (rows as readonly unknown[]).every((row) =>
    Array.isArray(row) ? columns !== undefined && row.every(isCell) : isMapping(row) && hasPlainCells(row),
  )
}

const isColumnName = (value: unknown): boolean => typeof value === 'string' && value !== ''

function hasPlainCells(row: Readonly<Record<string, unknown>>): boolean {
  // The schema leaves `__proto__` out.
  for (const name in row) if (name === '__proto__' || !isCell(row[name])) return false
  return true
}

const isCell = (value: unknown): boolean => isScalar(value) || (Array.isArray(value) && value.every(isScalar))

const isScalar = (value: unknown): boolean =>
  typeof value === 'number'
    ? Number.isFinite(value)
    : typeof value === 'string' || typeof value === 'boolean' || value === null

/** Why a row got its prediction: `base` plus the contributions is `output`. */
export interface Explanation {
  readonly scale: 'log_odds' | 'probability' | 'margin' | 'points' | 'value' | 'log_value'
  /** The label that `predict_probability` refers to; null for a regression. */
  readonly class: string | number | boolean | null
  readonly base: number
  readonly output: number
  /** By raw input column. */
  readonly contributions: Readonly<Record<string, number>>
}

const warningSchema = z.object({
  code: z.enum(['unknown_category', 'missing_input', 'time_zone', 'version_changed', 'out_of_range']),
  input: z.string().nullable().describe('Null if the warning is about the version.'),
  rows: z.array(z.number().int()).describe('The rows of the request that have such a value, counted from 0.'),
  values: z.array(scalar).describe('Up to three of the values, cut to 100 characters.'),
  message: z.string(),
})
/** A reason to doubt an answer. */
export type PredictionWarning = z.output<typeof warningSchema>

export const predictionSchema = named(
  'Predictions',
  z.object({
    model: z.object({ name: z.string(), version: z.number().int(), alias: z.string().nullable() }),
    route: z
      .enum(['primary', 'canary', 'pinned'])
      .describe(
        'Why this version: it is the serving version, it gets a share of the traffic, or it was requested by the caller.',
      ),
    predictions: z
      .array(jsonObjectSchema)
      .describe(
        'One per row, same order: `predict_result`, and for classifiers `predict_probability` and `probabilities`. With `explain`, also `explanation`: `{scale, class, base, output, contributions}`, where `base` plus the contributions of the columns is `output`.',
      ),
    warnings: z
      .array(warningSchema)
      .optional()
      .describe(
        'Warnings about the predictions, one per input and code, and at most 20 about inputs. Absent if there are none.',
      ),
  }),
)
export type PredictionsView = z.output<typeof predictionSchema>
