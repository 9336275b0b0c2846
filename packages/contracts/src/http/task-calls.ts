import { callStates } from '@celeriac/core'
import { z } from 'zod'
import {
  countSchema,
  flagSchema,
  instantSchema,
  jsonObjectSchema,
  pageQuerySchema,
  textSchema,
} from './common.ts'
import { named } from './schema-registry.ts'
import { ownerField } from './teams.ts'

const name = textSchema(255)
const time = z.iso.datetime({ offset: true })
const state = z.enum(callStates)

const attemptFields = {
  attempt: z.int().describe('0 for the first attempt, and one more for each retry by the task itself.'),
  state,
  worker: z.string().nullable(),
  sent_at: instantSchema.nullable(),
  eta: instantSchema.nullable(),
  started_at: instantSchema.nullable(),
  finished_at: instantSchema.nullable(),
  runtime_ms: z.number().nullable(),
  reason: z
    .string()
    .nullable()
    .describe('Why it ended so, such as `unknown_task`, `poison`, `time_limit` or `expired`.'),
  executions: z
    .number()
    .int()
    .optional()
    .describe('Present if workers ran one attempt more than once: how often.'),
}
const errorSchema = z.object({ type: z.string(), message: z.string() })

export const taskCallSummarySchema = named(
  'TaskCallSummary',
  z.object({
    id: z.string(),
    name: z.string().nullable(),
    queue: z.string().nullable(),
    ...attemptFields,
    changed_at: instantSchema.describe(
      'The time of the latest report. Lists are filtered and ordered by it.',
    ),
    source: z.enum(['record', 'event']).describe("`event`: the call is known only from Celery's events."),
    args: z.string().nullable().describe('Display text, masked and shortened. Null for viewers.'),
    kwargs: z.string().nullable().describe('Like `args`.'),
    tags: z.array(z.string()).nullable().optional().describe('Declared by the task. Null for viewers.'),
    waits_for: z
      .array(z.string())
      .optional()
      .describe('While a durable call waits: the `kind` of those steps.'),
    result: z.string().nullable().describe('Display text, masked and shortened.'),
    error: errorSchema.nullable(),
    root_id: z.string().nullable(),
    parent_id: z.string().nullable(),
    group_id: z.string().nullable(),
    retry_of: z.string().nullable().describe('The call that this one was sent to retry.'),
    retried_as: z.string().nullable().describe('The call that was sent to retry this one.'),
    revoked_at: instantSchema.nullable().describe('When it was revoked through this API.'),
  }),
)
export type TaskCallSummaryView = z.output<typeof taskCallSummarySchema>
export const taskCallPageSchema = named(
  'TaskCallPage',
  z.object({
    items: z.array(taskCallSummarySchema),
    next_cursor: z.string().nullable(),
    is_sampled: z
      .boolean()
      .optional()
      .describe('On the first page: whether sampling left out successes that match.'),
  }),
)
export type TaskCallPageView = z.output<typeof taskCallPageSchema>

export const taskCallStepSchema = named(
  'TaskCallStep',
  z.object({
    name: z.string().describe('Masked. For `waitFor`, it is the name of the event.'),
    kind: z.string().describe('`step`, `sleep`, `waitFor` or `call`.'),
    state: z
      .string()
      .describe('`waiting`, `succeeded`, `failed`, `timed_out`, or `abandoned` if the call ended first.'),
    outcome: z.string().nullable().describe('Display text, masked and shortened.'),
    changed_at: instantSchema,
    due_at: instantSchema.nullable().describe('The end of a sleep, or the timeout.'),
    child_ids: z.array(z.string()).describe('The calls whose results it takes.'),
    child_count: z.int().describe('Includes the calls that `child_ids` leaves out.'),
  }),
)
export type TaskCallStepView = z.output<typeof taskCallStepSchema>

export const taskCallSchema = named(
  'TaskCall',
  taskCallSummarySchema.extend({
    team: ownerField,
    args_json: z
      .string()
      .nullable()
      .optional()
      .describe('`args` as JSON text. Null unless all arguments are complete, plain values.'),
    kwargs_json: z.string().nullable().optional().describe('Like `args_json`.'),
    root_group_id: z
      .string()
      .nullable()
      .optional()
      .describe('The group that the canvas began with. List by `group_id` for all its calls.'),
    run: z
      .object({ id: z.string(), dag_name: z.string(), operator_id: z.string().nullable() })
      .nullable()
      .optional()
      .describe(
        "The DAG run that the call belongs to. `operator_id` is set for an operator's latest attempt.",
      ),
    attempts: z
      .array(
        z.object({
          ...attemptFields,
          error: errorSchema.extend({ traceback: z.string().nullable() }).nullable(),
        }),
      )
      .describe('Oldest first.'),
    steps: z
      .array(taskCallStepSchema)
      .nullable()
      .optional()
      .describe(
        'Up to 50 steps of a durable call: those that wait, and the latest others. Null for viewers.',
      ),
    step_count: z.int().optional().describe('Includes those that `steps` leaves out.'),
    relatives: z
      .array(taskCallSummarySchema.pick({ id: true, name: true, state: true, parent_id: true }))
      .describe('Up to 50 other calls with the same root, oldest first. List by `root_id` for all of them.'),
  }),
)
export type TaskCallView = z.output<typeof taskCallSchema>

const filterFields = {
  name: name.optional().describe('Name of the task.'),
  queue: name.optional().describe('Name of the queue, including any prefix.'),
  worker: name.optional().describe('Worker of the latest attempt.'),
  since: time.optional().describe('Only calls that last changed at or after this time.'),
  until: time.optional().describe('Only calls that last changed before this time.'),
  tag: name.optional().describe('Only calls with exactly this tag. It needs the editor role.'),
  root_id: name.optional().describe('Only the calls of this canvas.'),
  parent_id: name.optional().describe('Only the calls that this one made.'),
  group_id: name
    .optional()
    .describe('Only the members of this group, and the canvases that began with them.'),
  error: textSchema(300).optional().describe('A part of `type: message` of the error, in any case.'),
  error_type: name.optional().describe('The exact class of the error.'),
  search: name.optional().describe('A part of the task name or of the error, or the beginning of the id.'),
}

const statePattern = `(?:${callStates.join('|')})`

export const taskCallsQuerySchema = pageQuerySchema.extend({
  ...filterFields,
  state: z
    .string()
    .regex(new RegExp(`^${statePattern}(?:,${statePattern})*$`), `expected some of ${callStates.join(',')}`)
    .optional()
    .describe('States, separated by commas.'),
  retried: flagSchema.optional().describe('`false`: only calls that were not retried.'),
})
export type TaskCallsQuery = z.output<typeof taskCallsQuerySchema>

export const taskStatsQuerySchema = z.strictObject({
  name: filterFields.name,
  queue: filterFields.queue,
  worker: filterFields.worker,
  since: time.optional().describe('Default: 24 hours before `until`.'),
  until: time.optional().describe('Default: now.'),
  interval_s: countSchema(1)
    .optional()
    .describe('Splits the period into up to 500 intervals of this length.'),
})
export type TaskStatsQuery = z.output<typeof taskStatsQuerySchema>

export const taskStatsSchema = named(
  'TaskStats',
  z.object({
    since: instantSchema,
    until: instantSchema,
    items: z
      .array(
        z.object({
          name: z.string().nullable(),
          from: instantSchema.describe('Start of the interval.'),
          counts: z
            .record(state, z.number())
            .describe('Calls by state, including successes without a record.'),
          runtime_ms: z.object({ p50: z.number(), p95: z.number(), max: z.number() }).nullable(),
          mean_wait_ms: z.number().nullable().describe('From sending, or from the ETA, to the start.'),
        }),
      )
      .describe('One item per task and interval. Empty intervals are left out.'),
  }),
)
export type TaskStatsView = z.output<typeof taskStatsSchema>

/** One request changes at most this many calls. */
export const maxCallsPerChange = 500

const filterSchema = z.strictObject({ ...filterFields, state: z.array(state).min(1).optional() })
export type TaskCallFilter = z.output<typeof filterSchema>

const selectionFields = {
  ids: z.array(name).min(1).max(maxCallsPerChange).optional().describe('Give either `ids` or `filter`.'),
  filter: filterSchema.optional().describe('As in the list of calls. `{}` selects all that qualify.'),
  cursor: textSchema(500).optional().describe('`next_cursor` of the previous answer, with the same filter.'),
  dry_run: z.boolean().default(false).describe('Count and check the calls, and change nothing.'),
  background: z
    .boolean()
    .optional()
    .describe(
      'True: after answering, the server handles the further pages itself. `GET /api/v1/task-changes` has the outcome.',
    ),
}
const hasOneSelection = ({ ids, filter }: { ids?: unknown; filter?: unknown }): boolean =>
  (ids === undefined) !== (filter === undefined)
const oneSelection = { message: 'give either ids or filter', path: ['ids'] }

const retryFields = {
  queue: name.optional().describe('Send to this queue instead of the original one.'),
  detach: z.boolean().default(false).describe('Run the task alone, without its chain, callbacks and chord.'),
  from_repr: z
    .boolean()
    .default(false)
    .describe(
      "Rebuild the arguments of a lost call, or one known only from Celery's events, from their display text.",
    ),
}

/** Parsing the body has already rounded a larger number, so the task would get another one. */
const hasExactNumbers = (value: unknown): boolean =>
  typeof value === 'number'
    ? Math.abs(value) <= Number.MAX_SAFE_INTEGER
    : typeof value !== 'object' || value === null || Object.values(value).every(hasExactNumbers)
const inexactNumber = `a number beyond ±${Number.MAX_SAFE_INTEGER} would lose digits; pass it as a string or in args_json or kwargs_json, or call the task from your application`

const jsonText = (schema: z.ZodType, expected: string) =>
  z.string().refine((text) => {
    try {
      return schema.safeParse(JSON.parse(text)).success
    } catch {
      return false
    }
  }, `expected ${expected} as JSON text`)

const argumentsSchema = z.object({
  args: z.array(z.unknown()).refine(hasExactNumbers, inexactNumber).optional(),
  kwargs: jsonObjectSchema.refine(hasExactNumbers, inexactNumber).optional(),
  args_json: jsonText(z.array(z.unknown()), 'an array')
    .optional()
    .describe('`args` as JSON text, in which numbers keep all their digits.'),
  kwargs_json: jsonText(jsonObjectSchema, 'an object').optional().describe('Like `args_json`.'),
})
export type GivenArguments = z.output<typeof argumentsSchema>

const hasOneForm = ({ args, kwargs, args_json, kwargs_json }: GivenArguments): boolean =>
  (args ?? kwargs) === undefined || (args_json ?? kwargs_json) === undefined
const oneForm = { message: 'give either args and kwargs, or args_json and kwargs_json', path: ['args'] }

export const retryTaskCallBodySchema = named(
  'RetryTaskCall',
  z
    .strictObject({
      ...retryFields,
      ...argumentsSchema.shape,
      args: argumentsSchema.shape.args.describe('If you give any arguments, all original ones are dropped.'),
    })
    .refine(hasOneForm, oneForm),
)
export type RetryTaskCallBody = z.output<typeof retryTaskCallBodySchema>

const seconds = z
  .number()
  .min(0)
  .max(365 * 86_400)

export const callTaskBodySchema = named(
  'CallTask',
  z
    .strictObject({
      name: name.describe('Name of the task.'),
      ...argumentsSchema.shape,
      queue: name.optional().describe('Including any prefix. Default: the queue for plain tasks, `celery`.'),
      priority: z.int().min(0).max(255).optional().describe('Higher first. On Redis 0 to 9, lower first.'),
      countdown_s: seconds.optional().describe('Run the task after this delay.'),
      expires_s: seconds.optional().describe('Discard the task if it has not started within this time.'),
    })
    .refine(hasOneForm, oneForm),
)
export type CallTaskBody = z.output<typeof callTaskBodySchema>

export const sentTaskCallSchema = named(
  'SentTaskCall',
  z.object({ id: z.string(), name: z.string(), queue: z.string() }),
)
export type SentTaskCallView = z.output<typeof sentTaskCallSchema>

export const retryTaskCallsBodySchema = named(
  'RetryTaskCalls',
  z.strictObject({ ...selectionFields, ...retryFields }).refine(hasOneSelection, oneSelection),
)
export type RetryTaskCallsBody = z.output<typeof retryTaskCallsBodySchema>

export const revokeTaskCallsBodySchema = named(
  'RevokeTaskCalls',
  z
    .strictObject({
      ...selectionFields,
      terminate: z.boolean().default(false).describe('Also stop the calls that are running.'),
    })
    .refine(hasOneSelection, oneSelection),
)
export type RevokeTaskCallsBody = z.output<typeof revokeTaskCallsBodySchema>

export const taskCallOutcomeSchema = named(
  'TaskCallOutcome',
  z.object({
    id: z.string(),
    name: z.string().nullable(),
    outcome: z
      .enum(['retried', 'revoked', 'unchanged', 'refused'])
      .describe('`unchanged`: there was nothing left to do. In a dry run, this is what would happen.'),
    reason: z.string().nullable().describe('Why it is `unchanged` or `refused`, as a word for programs.'),
    message: z.string().nullable().describe('The reason and the next step, or a warning, for people.'),
    retried_as: z.string().nullable().describe('Id of the new call.'),
  }),
)
export type TaskCallOutcomeView = z.output<typeof taskCallOutcomeSchema>

export const taskCallChangesSchema = named(
  'TaskCallChanges',
  z.object({
    dry_run: z.boolean(),
    matched: z.int().nullable().describe('In a dry run, the number of selected calls on all pages.'),
    until: instantSchema
      .nullable()
      .describe("Pass it as the filter's `until` to leave out calls that change after this answer."),
    items: z.array(taskCallOutcomeSchema),
    next_cursor: z.string().nullable().describe('Not null if the filter selects more calls.'),
    covers_unrecorded: z
      .boolean()
      .optional()
      .describe(
        'The revocation also covers the matching calls that the history has not recorded. They are not counted.',
      ),
    change_id: z
      .string()
      .optional()
      .describe('With `background`: the id in the list of changes. Do not follow the cursor then.'),
  }),
)
export type TaskCallChangesView = z.output<typeof taskCallChangesSchema>
