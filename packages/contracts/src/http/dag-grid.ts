import { gridLetters, reuseKinds, runStates, runTriggers } from '@celeriac/core'
import { z } from 'zod'
import { countSchema, flagSchema, instantSchema, maxPageSize, pageQuerySchema } from './common.ts'
import { dagHeadFields } from './dag-life-cycle.ts'
import { scheduleSchema } from './schedules.ts'
import { named } from './schema-registry.ts'

export const dagGridQuerySchema = pageQuerySchema.extend({
  limit: countSchema(1, maxPageSize)
    .default(100)
    .describe('Number of runs per page. A page of a large DAG has fewer: about 50,000 cells.'),
  state: z
    .union([z.enum(runStates), z.array(z.enum(runStates)).min(1)])
    .transform((given) => [given].flat())
    .optional()
    .describe('Only runs in this state; may be given several times.'),
  from: instantSchema.optional().describe('Only runs whose `at` is this time or later.'),
  until: instantSchema.optional().describe('Only runs whose `at` is before this time.'),
  drafts: flagSchema.default(false).describe('True: with draft runs.'),
  cells_since: instantSchema
    .optional()
    .describe('Leave out the cells of runs that finished before this time. For clients that poll.'),
})
export type DagGridQuery = z.output<typeof dagGridQuerySchema>

export const gridRunSchema = named(
  'GridRun',
  z.object({
    id: z.string(),
    state: z.enum(runStates),
    version: z.int().describe('Increases with each stored change to the run itself.'),
    dag_version: z.int(),
    at: instantSchema.describe('Its due time, or else the time of its submission.'),
    created_at: instantSchema,
    duration_ms: z.number().nullable().describe('From its last start to its end, or to now.'),
    trigger: z.enum(runTriggers),
    is_draft: z.literal(true).optional(),
    is_partial: z.literal(true).optional(),
    superseded_by: z
      .string()
      .optional()
      .describe(
        'For a failed or cancelled run: a later run of the whole DAG for the same due time and values.',
      ),
  }),
)
export type GridRunView = z.output<typeof gridRunSchema>

const letters = Object.entries(gridLetters).map(([state, letter]) => `\`${letter}\` ${state}`)

const cellsSchema = z.object({
  states: z.string().describe(`One letter per operator of its version: ${letters.join(', ')}.`),
  durations_ms: z.array(z.number().nullable()).describe('Of the last attempt of each operator, or so far.'),
  details: z
    .array(
      z.object({
        ordinal: z.int().describe('The place of the operator in its version.'),
        attempt: z.int().optional().describe('Present after the first attempt.'),
        reuse: z.enum(reuseKinds).optional().describe('Present if the operator did not compute its outputs.'),
        items: z.int().optional().describe('The length of the list of a `for_each`.'),
        failed_items: z.int().optional(),
      }),
    )
    .readonly(),
})
export type GridCellsView = z.output<typeof cellsSchema>

export const dagGridSchema = named(
  'DagGrid',
  z.object({
    dag: z.object({
      id: z.string(),
      name: z.string(),
      version: z.int().describe('The newest version.'),
      ...dagHeadFields,
    }),
    read_at: instantSchema,
    schedules: z.array(scheduleSchema).describe('The schedules that start the DAG.'),
    backfill: z
      .object({
        from: instantSchema,
        to: instantSchema,
        counts: z.partialRecord(z.enum(runStates), z.int()).describe('Number of runs by state.'),
      })
      .nullable()
      .describe('The backfills that still have open runs, taken together.'),
    versions: z
      .array(z.object({ version: z.int(), operators: z.array(z.string()).readonly() }))
      .describe('The operators of the newest version, which comes first, and of the versions of these runs.'),
    items: z
      .array(gridRunSchema.extend({ cells: cellsSchema.optional() }))
      .describe('The latest `at` first.'),
    next_cursor: z.string().nullable(),
  }),
)
export type DagGridView = z.output<typeof dagGridSchema>
