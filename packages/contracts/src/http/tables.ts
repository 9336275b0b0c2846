import { z } from 'zod'
import { countSchema, textSchema } from './common.ts'
import { named } from './schema-registry.ts'
import { tableSelectionFields } from './table-queries.ts'

export const tableRowsQuerySchema = z.strictObject({
  offset: countSchema(0, Number.MAX_SAFE_INTEGER).default(0).describe('How many rows to skip.'),
  limit: countSchema(1, 1_000)
    .default(50)
    .describe('Maximum number of rows per page. Very wide or long rows come in smaller pages.'),
  ...tableSelectionFields,
})

export const tableRowsSchema = named(
  'TableRows',
  z.object({
    columns: z.array(z.string()),
    rows: z
      .array(z.array(z.unknown()))
      .describe(
        'Missing values are null. Times (ISO 8601), infinities and integers beyond 2^53 are strings.',
      ),
    offset: z.number().int(),
    total: z.number().int().describe('Rows of the whole table, or those that match the filter.'),
    next_offset: z.number().int().nullable().describe('Null on the last page.'),
  }),
)
export type TableRowsView = z.output<typeof tableRowsSchema>

export const operatorColumnsQuerySchema = z.strictObject({
  operator: textSchema(200).describe('The id of the operator whose ports to describe.'),
})

const portColumnsSchema = z.object({
  port: z.number().int(),
  columns: z
    .array(
      z.object({
        name: z.string(),
        type: z
          .string()
          .nullable()
          .describe('As in the data set; null when an operator makes or changes the column.'),
        nulls: z.number().int().nullable().describe('Missing values in the whole data set, where known.'),
      }),
    )
    .nullable()
    .describe('Null: the port cannot be traced back to an existing data set.'),
  is_exact: z
    .boolean()
    .describe('False: a run may give other columns, such as one for each class of a model.'),
})

export const operatorColumnsSchema = named(
  'OperatorColumns',
  z.object({
    operator_id: z.string(),
    inputs: z.array(portColumnsSchema),
    outputs: z.array(portColumnsSchema),
  }),
)
export type OperatorColumnsView = z.output<typeof operatorColumnsSchema>
