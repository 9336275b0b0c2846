import { z } from 'zod'
import { countSchema, flagSchema } from './common.ts'
import { validationSchema } from './dags.ts'
import { parametersQueryField } from './run-context.ts'
import { named } from './schema-registry.ts'

export const previewQuerySchema = z.strictObject({
  parameters: parametersQueryField,
  rows: countSchema(10, 10_000).default(1_000).describe('The size of the sample of each source.'),
  code: flagSchema
    .optional()
    .describe('True: also run Python operators, custom algorithms and queries of databases.'),
})

const reason = z.object({
  code: z.string().describe('Stable, meant for programs; the guide lists them.'),
  message: z.string(),
})

const outputSchema = z.object({
  port: z.number().int(),
  type: z.string(),
  columns: z
    .array(
      z.object({
        name: z.string(),
        type: z.string(),
        nulls: z.number().int().describe('Missing values among the `row_count` rows.'),
        values: z.array(z.string()).optional().describe('Up to 100 frequent values of a text column.'),
      }),
    )
    .nullable()
    .describe('Null for an output that is no table.'),
  is_exact: z
    .boolean()
    .describe('False: a run may give other columns or types, because they depend on the rows.'),
  is_sample: z.boolean().describe('False: the rows are those of a run.'),
  may_lack_matches: z
    .boolean()
    .exactOptional()
    .describe('True: a query looked for matches in a sample, so a run may fill some gaps.'),
  row_count: z.number().int().describe('The rows that the preview computed.'),
  rows: z
    .array(z.array(z.unknown()))
    .describe('The first of them. Long text is cut. Times and integers beyond 2^53 are strings.'),
})

export const previewSchema = named(
  'Preview',
  validationSchema.extend({
    unchecked: reason.nullable().describe('Why nothing was previewed. Null if the preview ran.'),
    operators: z.array(
      z.object({
        id: z.string(),
        state: z.enum(['previewed', 'failed', 'skipped']),
        reason: reason.nullable().describe('Why it failed or was skipped.'),
        outputs: z.array(outputSchema),
      }),
    ),
  }),
)
export type PreviewView = z.output<typeof previewSchema>
