/** The shapes of `--json` output that the HTTP API does not have. Commands import only their types, to start fast. */
import {
  userSchema,
  logPageSchema,
  previewSchema,
  applyResultSchema,
  problemSchema,
  runSchema,
  taskCallSchema,
  taskCallStepSchema,
  taskErrorSchema,
} from '@celeriac/contracts/http'
import { z } from 'zod'
import { exitCodes, type ExitReason } from './exit-codes.ts'

export const logLineSchema = z.object({
  attempt: z.int().describe('Number of the attempt that wrote the line.'),
  ...logPageSchema.shape.lines.element.shape,
})

export const logErrorSchema = taskErrorSchema.nullable()

export const completionSchema = z.object({ shell: z.string(), script: z.string() })

export const generatedSchema = z.object({
  file: z.string(),
  kind: z.literal('credit-default'),
  rows: z.int(),
  seed: z.int(),
})

export const downloadedModelSchema = z.object({
  file: z.string(),
  bytes: z.int(),
  name: z.string(),
  version: z.int(),
})

export const templateSchema = z.object({
  document: z.string(),
  data: z.string(),
  dataset_id: z.int().describe('A suggested id, if you upload the data yourself.'),
})

export const templateDataSchema = templateSchema.omit({ document: true })

export const templateDocumentSchema = templateSchema.pick({ document: true })

export const createdProjectSchema = z.object({ project: z.string(), files: z.array(z.string()) })

export const monitoringFilesSchema = createdProjectSchema.pick({ files: true })

export const validatedFileSchema = previewSchema.partial({ unchecked: true, operators: true })

export const validatedFolderSchema = z.object({
  valid: z.boolean(),
  name: z.null(),
  operator_count: z.int(),
  dags: z.array(z.object({ name: z.string().nullable(), file: z.string(), operator_count: z.int() })),
  problems: z.array(z.object({ ...problemSchema.shape, file: z.string() })),
})

const change = z.enum(['added', 'changed', 'removed'])
const changedOperatorSchema = z.object({
  id: z.string(),
  change,
  files: z.array(z.object({ path: z.string(), change })),
  is_moved: z.literal(true).optional().describe('Its code is the same, but on other lines.'),
})
export type ChangedOperator = z.output<typeof changedOperatorSchema>

export const appliedFolderSchema = z.object({
  ...applyResultSchema.shape,
  dags: z
    .array(
      applyResultSchema.shape.dags.element.extend({
        operators: z
          .array(changedOperatorSchema)
          .optional()
          .describe('Those that differ from the replaced version.'),
      }),
    )
    .describe('The plan, by name.'),
})
export type AppliedFolder = z.output<typeof appliedFolderSchema>

export const compiledSchema = z.object({
  name: z.string().nullable(),
  source: z.string(),
  bundles: z.record(z.string(), z.unknown()).describe('The files of each bundle, by its id.'),
  origins: z
    .record(z.string(), z.unknown())
    .describe('For each bundle, the path of each module from the document.'),
  left_behind: z
    .record(z.string(), z.unknown())
    .describe('For each bundle, the files and folders that its code wants, but that are not sent.'),
  left_out: z.array(z.string()).describe('Warnings about files that the operators name.'),
  outline: z.string().describe('For the Python SDK of the same release.'),
})

export const pulledDagSchema = z.object({
  document: z.string(),
  files: z.array(z.string()).describe('The files of its Python operators.'),
  notes: z
    .array(z.string())
    .describe('Files that were not written, and operators that keep their stored bundle.'),
})

export const downloadedSchema = z.object({ file: z.string(), bytes: z.int() })

export const outputListSchema = z.object({
  items: z.array(
    z.object({
      operator: z.string(),
      port: z.int(),
      type: z.string(),
      rows: z.number().nullable(),
      uri: z.string(),
    }),
  ),
})

export const contextSchema = z.object({
  name: z.string(),
  server: z.string(),
  team: z.string().optional().describe('The team that commands act for, if one was chosen.'),
  data_dir: z.string().nullable().describe('Data directory with the admin token of the server, if any.'),
  is_current: z.boolean().describe('Whether this is the default context.'),
})
export const contextListSchema = z.object({ items: z.array(contextSchema) })

export const partitionsSchema = z.object({
  count: z.int().describe('New runs are spread over this many partitions.'),
  schedulers: z.int().describe('Number of live schedulers detected.'),
  items: z.array(z.object({ partition: z.int(), owner: z.string().nullable(), open_runs: z.int() })),
})

export const migratedSchema = z.object({
  applied: z.array(z.string()).describe('Names of the migrations that this command applied.'),
})

export const migrationStatusSchema = z.object({
  state: z.enum(['current', 'older', 'newer']).describe('older: migrations are pending.'),
  applied: z.array(z.string()),
  pending: z.array(z.object({ name: z.string(), kind: z.enum(['compatible', 'breaking']) })),
  unknown: z.array(z.string()).describe('In the database, but not known to this version.'),
  breaking: z
    .array(z.string())
    .describe('The `unknown` migrations that prevent this version from using the database.'),
})

/** The first and only line of a service on standard output; its log goes to standard error. */
export const readySchema = z.object({
  service: z.enum(['standalone', 'scheduler', 'worker']),
  version: z.string(),
  url: z
    .string()
    .nullable()
    .describe('Address of the API. For a worker, the address of its /metrics, or null if it serves none.'),
  name: z.string().nullable().describe('Node name of a worker, otherwise null.'),
  token_file: z.string().nullable().describe('File with the admin token, when the service keeps it in one.'),
})

export const demoSchema = z.object({
  run: runSchema,
  predictions: z.array(
    z.object({
      model: z.string(),
      version: z.int(),
      prediction: z.unknown(),
      probability: z.number().nullable(),
      truth: z.unknown(),
      took_ms: z.number(),
    }),
  ),
})

export const consoleLinkSchema = z.object({
  url: z.string().describe('One-time sign-in link to the console.'),
  expires_at: z.iso.datetime(),
})

const findingSchema = z.object({
  step: z.string().describe('What was tried, such as `reach`, `packages` or `store`.'),
  verdict: z.enum(['ok', 'warning', 'failed']),
  message: z.string(),
  advice: z.string().nullable().describe('Suggested fix.'),
})

export const computeCheckSchema = z.object({
  platforms: z.array(
    z.object({ name: z.string(), kind: z.string(), ok: z.boolean(), findings: z.array(findingSchema) }),
  ),
})

export const setupSchema = z.object({
  python: z.string().describe('The interpreter.'),
  source: z
    .enum(['venv', 'system'])
    .describe(
      '`system`: an existing interpreter that already had the packages, used because they could not be downloaded.',
    ),
  versions: z.record(z.string(), z.string()).describe('Versions of Python and its packages.'),
})

const anyJson = z.unknown().describe('As reported by the worker.')

export const inspectionSchema = z.object({
  replies: z.record(z.string(), anyJson).describe("Replies by worker, in Celery's format."),
})

export const controlSchema = z.object({
  replies: z
    .record(z.string(), z.object({ ok: anyJson, error: z.string().nullable() }))
    .describe('Result or error by worker. Empty for commands that workers do not reply to.'),
})

/** Of `celeryev`, with whatever else its sender put into it. */
export const eventLineSchema = z.looseObject({
  type: z.string().describe('task-received, worker-heartbeat …'),
  hostname: z.string().nullish().describe('Node name of the worker.'),
  timestamp: z.number().describe('Unix time in seconds.'),
  clock: z.number().describe('Lamport clock: an event has a higher value than the events that caused it.'),
})

export const emittedSchema = z.object({ is_new: z.boolean().describe('False if it was emitted before.') })

export const journalCallSchema = z.object({
  id: z.string(),
  name: z.string().nullable().describe('Null if only the id of its retry is kept.'),
  state: z.string(),
  retried_as: z.string().nullable().describe('The id of its retry.'),
  is_certain: z.boolean().describe('False if `state` is only the last one recorded.'),
  waits_for_limit: z.boolean().describe('A limit of its task holds it. `steps` has the other waits.'),
  tags: z.array(z.string()),
  input: z.unknown().describe('The arguments, masked. Null if they are private or not kept.'),
  failure: taskCallSchema.nullable().describe('Null unless the call is in the list of failures.'),
  steps: z.array(taskCallStepSchema),
})

export const calledSchema = z.object({ task_id: z.string() })

export const calledResultSchema = z.object({
  task_id: z.string(),
  status: z.enum(['SUCCESS', 'FAILURE', 'REVOKED']),
  result: z.unknown().describe('What the task returned; null when it failed.'),
  error: z.object({ type: z.string(), message: z.string(), traceback: z.string().nullable() }).nullable(),
})

export const purgedSchema = z.object({
  queues: z.array(z.object({ queue: z.string(), messages: z.int().describe('Messages that were dropped.') })),
})

export const pausedQueueSchema = z.object({ queue: z.string(), is_paused: z.boolean() })

const callCount = z.int().nullable().describe('Null if it is unknown.')
export const countedQueueSchema = pausedQueueSchema.extend({
  waiting: callCount,
  delayed: callCount,
  limited: callCount,
  running: callCount,
  sleeping: z.int().optional().describe('Durable calls that wait. Absent unless the store reports some.'),
})

export const removedCallSchema = z.object({ queue: z.string(), task_id: z.string() })

export const releasedSchema = z.object({ queue: z.string(), delayed: z.int(), limited: z.int().nullable() })

export const replicatedSchema = z.object({
  queues: z.array(
    z.object({
      queue: z.string(),
      converted: z.boolean().describe('false if it was a quorum queue already.'),
      messages: z.int().describe('Messages that were carried over.'),
    }),
  ),
})

export const listedParkedSchema = z.object({
  messages: z.array(
    z.object({
      id: z.string().describe('For `parked replay --id`; identical messages share an id.'),
      reason: z
        .string()
        .describe('Error code (errors.md), or `unknown_version`: newer code may understand it.'),
      problem: z.string(),
      queue: z.string().describe('Original queue.'),
      type: z.string().nullable().describe('Event, AMQP type, name of the task, or state of the attempt.'),
      parked_at: z.iso.datetime().nullable().describe('null if an older version parked the message.'),
      run_id: z.string().nullable(),
      attempt_id: z.string().nullable(),
      body_bytes: z.int(),
      replayable: z
        .boolean()
        .describe('false if the message was truncated when parked, or its original queue is unknown.'),
    }),
  ),
})

export const replayedSchema = z.object({
  messages: z.array(
    z.object({
      id: z.string(),
      queue: z.string(),
      outcome: z
        .enum(['replayed', 'not_whole', 'no_queue', 'failed', 'not_found'])
        .describe('All but `replayed` stay parked.'),
    }),
  ),
})

export const loggedInSchema = z.object({
  username: z.string(),
  role: userSchema.shape.role,
  expires_at: z.string(),
  file: z.string().describe('Where the token is kept. The token itself is not printed.'),
})

/** On standard error when a command fails; standard output is then empty, but for lines that were printed before. */
export const faultSchema = z.object({
  error: z.object({
    reason: z.enum(Object.keys(exitCodes) as [ExitReason, ...ExitReason[]]),
    code: z.string().nullable().describe('Error code of the platform (errors.md), if any.'),
    message: z.string(),
    hint: z.string().nullable(),
    problems: z.array(problemSchema),
    details: z.record(z.string(), z.unknown()),
  }),
})
