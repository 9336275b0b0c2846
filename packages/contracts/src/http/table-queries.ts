/** Sorting, filtering, charting and exporting a table. A request is data, and never SQL. */
import { z } from 'zod'
import { countSchema } from './common.ts'
import { named } from './schema-registry.ts'

const column = z.string().max(2_000)
const value = z.union([
  z.string().max(2_000),
  z.number().refine((given) => Math.abs(given) <= Number.MAX_SAFE_INTEGER, {
    error: 'write a number beyond 2^53 as a string, so that it keeps its digits',
  }),
  z.boolean(),
])

const tableFilterSchema = z.discriminatedUnion('op', [
  z.strictObject({
    column,
    op: z.enum(['eq', 'ne', 'lt', 'le', 'gt', 'ge', 'contains', 'not_contains', 'starts_with']),
    value,
  }),
  z.strictObject({ column, op: z.literal('in'), values: z.array(value).min(1).max(200) }),
  z.strictObject({ column, op: z.enum(['is_null', 'not_null']) }),
])
export type TableFilter = z.output<typeof tableFilterSchema>

const tableSortSchema = z.strictObject({ column, descending: z.boolean().optional() })
export type TableSort = z.output<typeof tableSortSchema>

const jsonList = <Item extends z.ZodType>(item: Item) =>
  z
    .string()
    .transform((text, context): unknown => {
      try {
        return JSON.parse(text)
      } catch {
        context.addIssue({ code: 'custom', message: 'must be a JSON array' })
        return z.NEVER
      }
    })
    .pipe(z.array(item).max(20))
    .optional()

export const tableSelectionFields = {
  filter: jsonList(tableFilterSchema).describe(
    'Conditions that must all hold, as JSON: `[{"column":"age","op":"ge","value":30}]`. `eq`, `ne`, `lt`, `le`, `gt`, `ge`, `contains`, `not_contains` and `starts_with` take a `value`, `in` takes `values`, and `is_null` and `not_null` take neither.',
  ),
  sort: jsonList(tableSortSchema).describe(
    'Columns to sort by, as JSON: `[{"column":"age","descending":true}]`. Missing values come last, and ties keep the order of the table.',
  ),
}

export const exportFormats = ['csv', 'spreadsheet', 'xlsx', 'parquet'] as const
export type ExportFormat = (typeof exportFormats)[number]

export const tableExportQuerySchema = z.strictObject({
  format: z
    .enum(exportFormats)
    .default('csv')
    .describe(
      '`csv` is exact, for programs. `xlsx` is an Excel workbook. `spreadsheet` is CSV in which text that Excel would run or change has an apostrophe in front.',
    ),
  ...tableSelectionFields,
})
export type TableExportQuery = z.output<typeof tableExportQuerySchema>

export const tableExportSchema = named(
  'TableExport',
  z.object({ file_name: z.string().describe('The name under which the download is saved.') }),
)
export type TableExportView = z.output<typeof tableExportSchema>

export const tableChartQuerySchema = z.strictObject({
  x: column.describe('The column to chart.'),
  y: column.optional().describe('A second column, which must hold numbers.'),
  bins: countSchema(2, 100).default(20).describe('The most bars of a histogram or of categories.'),
  filter: tableSelectionFields.filter,
})

export const tableChartSchema = named(
  'TableChart',
  z.object({
    kind: z
      .enum(['histogram', 'counts', 'means', 'time', 'scatter'])
      .describe(
        'Follows from the type of `x`. Numbers give `histogram` (`counts` if few are distinct), or `scatter` with `y`. Dates and times give `time`. Other types give `counts`, or `means` with `y`.',
      ),
    x: z.string(),
    y: z.string().nullable(),
    points: z.array(
      z.object({
        x: z
          .union([z.string(), z.number(), z.boolean()])
          .describe('A value, or the start of a bin or period.'),
        x_end: z.number().optional().describe('The end of a bin, which belongs to the next bin if any.'),
        y: z.number().describe('The number of rows; with a column `y`, its mean or its value.'),
        rows: z.number().int(),
      }),
    ),
    total: z.number().int().describe('Rows that match the filter.'),
    missing: z.number().int().describe('Rows left out because `x` or `y` is missing or infinite.'),
    other: z.number().int().describe('Rows of the rarer categories, which have no point.'),
    is_sample: z.boolean().describe('True if a scatter chart shows only a sample of the rows.'),
    period: z
      .enum(['second', 'minute', 'hour', 'day', 'week', 'month', 'year'])
      .nullable()
      .describe('The length of a point of a `time` chart, in UTC. Periods without rows have no point.'),
  }),
)
export type TableChartView = z.output<typeof tableChartSchema>
