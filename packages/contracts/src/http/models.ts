import { modelChangeKinds } from '@celeriac/core'
import { z } from 'zod'
import {
  columnNameSchema,
  countSchema,
  flagSchema,
  instantSchema,
  jsonObjectSchema,
  pageQuerySchema,
  pageSchema,
  proseSchema,
  textSchema,
  thresholdSchema,
} from './common.ts'
import { operatorWarningSchema } from '../operator-warning.ts'
import { importantColumnsSchema } from './ranking.ts'
import { named } from './schema-registry.ts'
import { ownerField, teamFilter } from './teams.ts'
import { datasetReferenceSchema } from './datasets.ts'

const findingSchema = z.object({
  operator_id: z.string().nullable().describe('Null if no single operator is the cause.'),
  algo_name: z.string().nullable(),
  effect: z.string().describe('`rewrites`, `makes`, `fills`, `unchecked`, `differs` or `reads`.'),
  columns: z.array(z.string()).describe('The first five columns that are affected.'),
  max_difference: z.number().nullable().describe('Null if it could not be measured.'),
  is_mismatch: z.boolean().describe('Whether raw rows are accepted but scored differently than in the DAG.'),
  message: z.string(),
})

/** The deploy operator's comparison of served scores with those of the DAG. */
const servingCheckSchema = z.object({
  status: z
    .enum(['passed', 'warning', 'mismatch'])
    .describe(
      '`warning`: a step is not served, but no wrong answer is known. `mismatch`: raw rows get other scores than in the DAG.',
    ),
  rows: z.number().int().describe('The number of raw rows that were sent through the served model.'),
  max_difference: z.number().nullable().describe('The largest measured difference in scores.'),
  findings: z.array(findingSchema).describe('At most ten, mismatches first.'),
})

export const modelSchema = named(
  'ModelVersion',
  z.object({
    team: ownerField,
    name: z.string(),
    version: z.number().int(),
    alias: z
      .string()
      .nullable()
      .describe('One of the aliases: `champion`, else `candidate`, else the first in alphabetical order.'),
    aliases: z.array(z.string()).describe('All aliases, in alphabetical order.'),
    run_id: z.string(),
    operator_id: z.string(),
    attempt: z.number().int(),
    uri: z.string(),
    metrics: z.record(z.string(), z.unknown()),
    signature: z.unknown(),
    threshold: thresholdSchema.optional(),
    serving: jsonObjectSchema
      .nullable()
      .describe(
        'How it is served, as determined at deployment: `runtime`, the `reason` if it is Python, and `max_difference` between the two on `rows` rows. Null if it was not determined.',
      ),
    commit: z
      .string()
      .optional()
      .describe('The git commit of the DAG that made it, while its run is kept. Absent in lists.'),
    serving_check: servingCheckSchema
      .optional()
      .describe('Whether raw rows get the same scores as in the DAG. Absent if the version was not checked.'),
    doubts: z
      .array(operatorWarningSchema)
      .optional()
      .describe('Reasons to distrust its metrics, from training and evaluation. Absent if there are none.'),
    against_serving: operatorWarningSchema
      .optional()
      .describe(
        'Present if something speaks against letting it replace the serving version. Absent in lists.',
      ),
    important_columns: importantColumnsSchema.optional(),
    deployment: jsonObjectSchema.describe(
      'What the deploying operator reported: all of the above, parameters, data hash, library versions.',
    ),
    created_at: instantSchema,
    created_by: z
      .string()
      .nullable()
      .describe('Who started the run that registered it, as `submitted_by` of the run. Null: not known.'),
    archived_at: instantSchema
      .nullable()
      .describe(
        'When the version was archived, or null. An archived version cannot be served or given an alias.',
      ),
  }),
)
export type ModelView = z.output<typeof modelSchema>
export const modelsQuerySchema = pageQuerySchema.extend({
  team: teamFilter,
  name: textSchema(200).optional().describe('Only versions of this model.'),
})
export const modelPageSchema = pageSchema('ModelPage', modelSchema)

/** Query of a model: by version, by alias, or (neither) the newest. */
export const modelQuerySchema = z
  .strictObject({
    version: countSchema(1).optional().describe('Version number; not together with an alias.'),
    alias: textSchema(100).optional().describe('Alias of a version.'),
  })
  .refine((query) => query.version === undefined || query.alias === undefined, {
    message: 'give a version or an alias, not both',
  })

const percentSchema = z.number().min(0).max(100)
const shareSchema = z.object({ version: z.number().int(), percent: percentSchema })
const trafficSchema = z.object({
  canary: shareSchema.nullable().describe('Serves this share of the requests that do not specify a version.'),
  shadow: shareSchema
    .nullable()
    .describe('Receives a copy of this share of the requests; its predictions are compared, then discarded.'),
})

const modelStateSchema = z.object({
  name: z.string(),
  revision: z.number().int().describe('Increases with every change of aliases, traffic and versions.'),
  latest_version: z.number().int(),
  aliases: z.record(z.string(), z.number().int()).describe('Alias → version.'),
  ...trafficSchema.shape,
})

/** A model as a change has left it. */
export const modelStateAnswerSchema = named(
  'ModelState',
  modelStateSchema.extend({
    warnings: z
      .array(z.string())
      .optional()
      .describe(
        'Present if a version failed its serving check, may not be loaded yet, or got a share that has no effect.',
      ),
  }),
)
export type ModelStateView = z.output<typeof modelStateAnswerSchema>

export const modelRouteSchema = named(
  'ModelRoute',
  modelStateSchema.extend({
    primary: shareSchema
      .nullable()
      .describe(
        'The version that serves the remaining requests: the champion, otherwise the newest version that is neither archived nor held, preferring one without a share. Null if there is none.',
      ),
    rollback_version: z
      .int()
      .optional()
      .describe('The version that a rollback would restore, if there is one.'),
    loading: z
      .object({ version: z.number().int(), loaded: z.number().int(), workers: z.number().int() })
      .optional()
      .describe('Present while a change on this scheduler waits for predict workers to load a version.'),
  }),
)
export type ModelRouteView = z.output<typeof modelRouteSchema>

export const modelChangeSchema = named(
  'ModelChange',
  z.object({
    revision: z.number().int().describe("The model's revision after this change."),
    kind: z.enum(modelChangeKinds),
    version: z.number().int().nullable(),
    alias: z.string().nullable(),
    previous_version: z
      .number()
      .int()
      .nullable()
      .describe('The version that the alias or the canary pointed to before.'),
    traffic: trafficSchema
      .nullable()
      .describe('The value after the change; null if the change did not affect it.'),
    actor: z
      .string()
      .nullable()
      .describe('Who did it; for `registered`, who started the run. Null: not known.'),
    at: instantSchema,
  }),
)
export type ModelChangeView = z.output<typeof modelChangeSchema>
export const modelChangePageSchema = pageSchema('ModelChangePage', modelChangeSchema)

/** A number would be taken for a version wherever either may stand. */
export const newAliasSchema = textSchema(100).regex(/\D/, { message: 'an alias cannot be a number' })

const alias = textSchema(100).describe('Alias of the version.')
// Bodies are JSON: a version is a number there.
const bodyVersion = z.number().int().min(1).max(2_147_483_647).describe('Version number.')

export const switchQuerySchema = z.object({
  now: flagSchema
    .optional()
    .describe(
      'True: switch at once. By default, predict workers get up to 60 seconds to load the version first.',
    ),
})

export const modelLogsSchema = named(
  'ModelLogs',
  z.object({
    workers: z
      .array(z.object({ name: z.string(), state: z.enum(['absent', 'loading', 'loaded', 'failed']) }))
      .describe('The predict workers that answered, and whether each has the version in memory.'),
    lines: z
      .array(
        z.object({
          at: instantSchema,
          worker: z.string(),
          stream: z.enum(['stdout', 'stderr', 'system']),
          text: z.string(),
        }),
      )
      .describe('The latest 1,000 lines, oldest first.'),
  }),
)
export type ModelLogsView = z.output<typeof modelLogsSchema>

export const setAliasBodySchema = named('SetModelAliasBody', z.strictObject({ version: bodyVersion }))

export const promoteBodySchema = named(
  'PromoteModelBody',
  z
    .strictObject({ version: bodyVersion.optional(), alias: alias.optional() })
    .refine((body) => body.version === undefined || body.alias === undefined, {
      message: 'give a version or an alias, not both',
    }),
)

const wantedShareSchema = z
  .strictObject({ version: bodyVersion.optional(), alias: alias.optional(), percent: percentSchema })
  .refine((share) => (share.version === undefined) !== (share.alias === undefined), {
    message: 'give a version or an alias',
  })
export type WantedShare = z.output<typeof wantedShareSchema>

/** What is left out is none. */
export const modelTrafficBodySchema = named(
  'ModelTrafficBody',
  z.strictObject({
    canary: wantedShareSchema.nullable().default(null),
    shadow: wantedShareSchema.nullable().default(null),
  }),
)
export type ModelTrafficBody = z.output<typeof modelTrafficBodySchema>

export const newModelParamsSchema = z.object({
  name: z
    .string()
    .regex(/^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$/, {
      message: 'a name has up to 100 letters, digits, dots, dashes and underscores',
    })
    .describe('Name of the model; a new name creates a new model.'),
})

const repeatedNames = z
  .union([columnNameSchema, z.array(columnNameSchema)])
  .transform((value) => [value].flat())

/** What may be said about an uploaded model. The body of the request is its file. */
export const importModelQuerySchema = z
  .strictObject({
    alias: z
      .string()
      .regex(/^[a-z][a-z0-9_-]{0,62}$/, { message: 'an alias must be lowercase and start with a letter' })
      .optional()
      .describe('Alias to move to the new version. Default: `candidate`.'),
    description: proseSchema(2_000).optional().describe('Free text stored with the version.'),
    sample: datasetReferenceSchema
      .optional()
      .describe('Name or id of a data set with rows to try the model on.'),
    expect: columnNameSchema
      .optional()
      .describe('Column of the sample with the labels, values or probabilities that the model must give.'),
    tolerance: z.coerce
      .number()
      .positive()
      .max(0.1)
      .optional()
      .describe('Maximum difference from an expected value. Default: 0.00001.'),
    input: repeatedNames
      .optional()
      .describe(
        '`name` or `name:type` (number, integer, string, boolean, datetime), repeated for each input.',
      ),
    inputs: z
      .string()
      .transform((text, context): unknown => {
        try {
          return JSON.parse(text)
        } catch {
          context.addIssue({ code: 'custom', message: 'must be a JSON object' })
          return z.NEVER
        }
      })
      .pipe(z.record(columnNameSchema, jsonObjectSchema))
      .optional()
      .describe('The `inputs` of `deploy`, as JSON: `{"plan":{"categories":["Basic","Gold"]}}`.'),
    strict: flagSchema.optional().describe('True: refuse a request instead of answering it with warnings.'),
    class: repeatedNames.optional().describe('Name of a class, repeated in the order of the probabilities.'),
    positive: columnNameSchema.optional().describe('The class whose probability is `predict_probability`.'),
    threshold: z
      .preprocess(
        (text) => (typeof text === 'string' && text.trim() !== '' ? Number(text) : text),
        thresholdSchema,
      )
      .optional()
      .describe('Two classes only: predict the positive class at or above this probability.'),
    zeros: z
      .enum(['value', 'missing'])
      .optional()
      .describe(
        'How an XGBoost model reads zeros: `missing` if it was trained on a sparse matrix. Default: detected.',
      ),
    flavor: z
      .enum(['python_function'])
      .optional()
      .describe('Run an MLflow model with its own code and requirements, even if it has a native flavor.'),
    allow_other_version: flagSchema
      .optional()
      .describe('True: accept a model saved by a different version of its library or of Python.'),
  })
  .refine((query) => query.expect === undefined || query.sample !== undefined, {
    path: ['expect'],
    message: 'it names a column of the sample, so give a sample too',
  })
export type ImportModelQuery = z.output<typeof importModelQuerySchema>
