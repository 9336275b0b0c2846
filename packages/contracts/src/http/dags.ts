import { runStates } from '@celeriac/core'
import { z } from 'zod'
import {
  countSchema,
  flagSchema,
  instantSchema,
  jsonObjectSchema,
  pageQuerySchema,
  pageSchema,
  problemSchema,
  textSchema,
} from './common.ts'
import { gridRunSchema } from './dag-grid.ts'
import { authorshipFields, dagHeadFields, replacedVersionField } from './dag-life-cycle.ts'
import { operatorKindSchema } from './operator-flow.ts'
import { declaredParametersField, readsIntervalField } from './run-context.ts'
import { changedSchedulesField, documentScheduleField, scheduleSchema } from './schedules.ts'
import { named } from './schema-registry.ts'
import { ownerField, teamFilter } from './teams.ts'

/** A DAG document inside JSON, for clients that cannot send YAML. */
export const documentBodySchema = named(
  'DocumentBody',
  z.strictObject({
    source: z.string().min(1).describe('The document: YAML (or JSON) text.'),
    name: textSchema(200).optional().describe("Overrides the document's own name."),
  }),
)

const operatorIdSchema = z.string().min(1).max(200)

/**
 * The outline of a DAG document, for the OpenAPI document alone: what is wrong with a document is found by
 * `parseDagDocument`, with places and suggestions.
 */
export const dagDocumentSchema = named(
  'DagDocument',
  z.looseObject({
    name: textSchema(200).nullish().describe('Documents of one name are versions of one DAG.'),
    dag: z.looseObject({
      operator_list: z
        .array(operatorIdSchema)
        .optional()
        .describe('All operators, each once. Default: those of `operator_details`, in their order.'),
      operator_rels: z
        .record(
          operatorIdSchema,
          z.array(
            operatorIdSchema.or(
              z.object({
                target: operatorIdSchema,
                source_index: z
                  .number()
                  .int()
                  .nonnegative()
                  .optional()
                  .describe('Output port of the source.'),
                target_index: z.number().int().nonnegative().optional().describe('Input port of the target.'),
              }),
            ),
          ),
        )
        .nullish()
        .describe('Edges by source operator.'),
      operator_details: z
        .record(
          operatorIdSchema,
          z.looseObject({
            algo_name: z
              .string()
              .min(1)
              .optional()
              .describe(
                'The plain or full name of an algorithm; `GET /api/v1/algorithms` lists them. Required without `task`, `wait`, `run`, `command` or `http`.',
              ),
            params: jsonObjectSchema.optional().describe('Parameters of the algorithm.'),
            task: z
              .string()
              .min(1)
              .max(255)
              .optional()
              .describe('Name of a Celery task, in place of an algorithm.'),
            args: z.array(z.unknown()).optional().describe('Positional arguments of the task.'),
            kwargs: jsonObjectSchema.optional().describe('Keyword arguments of the task.'),
            queue: z.string().min(1).max(255).optional().describe('Queue of the task. Default: `celery`.'),
            wait: z
              .unknown()
              .optional()
              .describe('A duration, or a mapping with `for`, `until`, `file`, `sql` or `approval`.'),
            run: jsonObjectSchema.optional().describe('Runs another DAG: `dag`, `parameters`, `output`.'),
            command: jsonObjectSchema
              .optional()
              .describe("Runs a connection's program: `connection`, `args`."),
            http: jsonObjectSchema.optional().describe('Calls an HTTP connection.'),
            for_each: z.unknown().optional().describe('A list, or a reference to one. Repeats the operator.'),
          }),
        )
        .describe('The operators, by id.'),
    }),
  }),
)

const dagFields = {
  id: z.string(),
  name: z.string(),
  version: z.number().int(),
  content_hash: z.string(),
  created_at: instantSchema,
  ...authorshipFields,
  publications: z
    .array(z.object({ by: z.string(), at: instantSchema, comment: z.string().optional() }))
    .optional()
    .describe('The last 20 times that this version became the live one, oldest first. Empty for a draft.'),
}

export const dagSummarySchema = named(
  'DagSummary',
  z.object({
    ...dagFields,
    is_live: z.boolean().optional().describe('Present for the version that runs by default.'),
  }),
)
export type DagSummaryView = z.output<typeof dagSummarySchema>
export const listedDagSchema = named(
  'ListedDag',
  z.object({
    team: ownerField,
    ...dagFields,
    ...dagHeadFields,
    last_run: z
      .object({ id: z.string(), state: z.enum(runStates), created_at: instantSchema })
      .nullable()
      .default(null)
      .describe('The latest run of any version; null if the DAG has not run yet.'),
    recent_runs: z
      .array(gridRunSchema)
      .optional()
      .describe('With `recent`: the latest due time first, without draft runs.'),
    schedules: z.array(scheduleSchema).optional().describe('With `recent`: the schedules that start it.'),
  }),
)
export type ListedDagView = z.output<typeof listedDagSchema>
export const dagPageSchema = pageSchema('DagPage', listedDagSchema)
export const dagVersionPageSchema = pageSchema('DagVersionPage', dagSummarySchema)
export const dagsQuerySchema = pageQuerySchema.extend({
  team: teamFilter,
  search: textSchema(200).optional().describe('Only DAGs whose name contains this text, ignoring case.'),
  tag: textSchema(100).optional().describe('Only DAGs with this tag.'),
  owner: textSchema(200).optional().describe('Only DAGs with this owner.'),
  project: textSchema(500).optional().describe('Only DAGs of this project.'),
  archived: flagSchema.optional().describe('List the archived DAGs in place of the others.'),
  recent: countSchema(1, 50).optional().describe('Add this many runs of each DAG, and its schedules.'),
})

/** Unnumbered drafts have negative versions. */
export const dagVersionSchema = z.int().refine((version) => version !== 0, 'there is no version 0')

/** Of registrations. */
export const baseVersionField = countSchema(0)
  .optional()
  .describe(
    'The version that this edit is based on, or 0 for a new DAG. If it is not the newest version, the response is 409 and nothing is registered.',
  )

export const registerDagQuerySchema = z.strictObject({
  name: textSchema(200).optional().describe("Name of the DAG; default: the document's own."),
  base_version: baseVersionField,
  comment: textSchema(500)
    .optional()
    .describe('Why you publish it. It is recorded if the live version changes.'),
  dry_run: flagSchema.optional().describe('True: report what publishing would do, and store nothing.'),
})

/** An operator of a DAG version as the engine will run it: defaults filled in, executor chosen. */
export const dagOperatorSchema = named(
  'DagOperator',
  z.object({
    id: z.string(),
    algo_name: z.string().describe('Empty for a plain task.'),
    task: z
      .object({
        name: z.string(),
        args: z.array(z.unknown()),
        kwargs: jsonObjectSchema,
        queue: z.string().nullable().describe('Null: the queue of plain tasks, `celery`.'),
      })
      .nullable()
      .describe('The Celery task, when the operator is one.'),
    executor: z.string().describe('`celery` for a plain task.'),
    params: jsonObjectSchema,
    upstream: z.array(z.string()),
    trigger_rule: z.string(),
    retries: z.number().int(),
    timeout_s: z.number().nullable(),
    kind: operatorKindSchema.exactOptional(),
    child_dag: z.string().exactOptional().describe('The DAG that a `run` starts.'),
    for_each: z
      .object({ list: z.unknown(), max_active: z.number().int().nullable() })
      .exactOptional()
      .describe('Present when it is repeated for each item of a list.'),
    allow_failure: z.literal(true).exactOptional(),
  }),
)

export const dagSchema = named(
  'Dag',
  z.object({
    team: ownerField,
    ...dagFields,
    ...dagHeadFields,
    source: z.string().describe('The document as it was sent.'),
    document: jsonObjectSchema.describe('The document as data; keys that Celeriac does not know are kept.'),
    secrets_hidden: z
      .boolean()
      .optional()
      .describe('Present when `***` replaces secrets, because the caller is no editor.'),
    operators: z.array(dagOperatorSchema),
    parameters: declaredParametersField,
    reads_interval: readsIntervalField,
    timeout_s: z.number().optional().describe('Present when a run may take only so long from its start.'),
  }),
)
export type DagView = z.output<typeof dagSchema>

/** Answer to a registration. `is_new` is false when the same content was registered before under this name. */
export const registeredDagSchema = named(
  'RegisteredDag',
  z.object({
    ...dagFields,
    is_new: z.boolean(),
    dry_run: z.literal(true).optional().describe('Present if nothing was stored.'),
    operator_count: z.number().int(),
    warnings: z.array(problemSchema),
    schedule: documentScheduleField,
    replaced: replacedVersionField,
    changed_schedules: changedSchedulesField,
  }),
)
export type RegisteredDagView = z.output<typeof registeredDagSchema>

/** Verdict over a document that was only checked. Always 200: that the document has problems is the answer. */
export const validationSchema = named(
  'Validation',
  z.object({
    valid: z.boolean(),
    name: z.string().nullable(),
    operator_count: z.number().int(),
    problems: z.array(problemSchema),
    parameters: declaredParametersField,
    reads_interval: readsIntervalField,
  }),
)
export type ValidationView = z.output<typeof validationSchema>
