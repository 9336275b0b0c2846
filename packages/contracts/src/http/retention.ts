import { z } from 'zod'
import { instantSchema } from './common.ts'
import { named } from './schema-registry.ts'

const policySchema = z
  .object({
    runs_s: z.number().nullable(),
    logs_s: z.number().nullable(),
    artifacts_s: z.number().nullable(),
    audit_s: z.number().nullable().describe('Entries of the audit log.'),
    model_versions_s: z.number().nullable().describe('Versions of models, after they were archived.'),
    task_successes_s: z.number().nullable().optional().describe('Successful calls in the task history.'),
    task_failures_s: z.number().nullable().optional().describe('All other calls in the task history.'),
    max_task_calls: z
      .number()
      .int()
      .nullable()
      .optional()
      .describe('Calls that a pass leaves; null: any number.'),
  })
  .describe('How long each is kept after its run has finished, in seconds; null: forever.')

const countsSchema = z.object({
  runs: z.number().int(),
  operator_tasks: z.number().int(),
  logs: z.number().int().describe('Runs that were kept but had their logs deleted.'),
  artifacts: z.number().int().describe('Runs that were kept but had their artifacts deleted.'),
  task_results: z.number().int(),
  task_calls: z.number().int().optional().describe('Calls in the task history.'),
  audit_entries: z.number().int().describe('Entries of the audit log.'),
  model_versions: z.number().int().describe('Archived versions of models.'),
  dag_versions: z.number().int().optional().describe('Versions of documents without runs and schedules.'),
  notifications: z.number().int().optional(),
  uploads: z.number().int().optional().describe('Uploaded files that no run or data set refers to.'),
  files: z.number().int().describe('Runs whose files were removed.'),
  files_failed: z
    .number()
    .int()
    .describe('Runs whose files could not be removed; the next pass retries them.'),
})

/** What is kept for how long, and when that was last seen to. */
export const retentionSchema = named(
  'Retention',
  z.object({
    policy: policySchema,
    is_running: z.boolean(),
    started_at: instantSchema.nullable().describe('For the current pass, or the last one.'),
    succeeded_at: instantSchema.describe('When a pass last removed everything that had expired.'),
    removed: countsSchema.nullable().describe('What the last completed pass removed.'),
  }),
)
export type RetentionView = z.output<typeof retentionSchema>

export const retentionPreviewSchema = named(
  'RetentionPreview',
  z.object({
    policy: policySchema,
    runs: z.number().int().describe('Runs that would be deleted.'),
    operator_tasks: z.number().int(),
    runs_kept_for_models: z
      .number()
      .int()
      .describe('Expired runs that are kept because they produced a model version.'),
    logs: z.number().int().describe('Runs that would be kept but have their logs deleted.'),
    artifacts: z.number().int().describe('Runs that would be kept but have their artifacts deleted.'),
    task_results: z.number().int(),
    task_calls: z.number().int().optional().describe('Calls in the task history that would be deleted.'),
    audit_entries: z.number().int().describe('Entries of the audit log that would be deleted.'),
    model_versions: z
      .number()
      .int()
      .describe(
        'Archived model versions that have expired. A version that a rollback would restore is kept.',
      ),
    dag_versions: z
      .number()
      .int()
      .optional()
      .describe('Old versions of documents that have no run or schedule. More may follow their last runs.'),
    files_waiting: z
      .number()
      .int()
      .describe('Runs whose files an earlier pass marked for deletion but has not removed yet.'),
    bytes: z
      .number()
      .int()
      .describe('Size of the files of the measured runs, without those that a hard link keeps.'),
    measured_runs: z
      .number()
      .int()
      .describe('Only the oldest 200 runs are measured, so more than `bytes` may be freed.'),
  }),
)
export type RetentionPreviewView = z.output<typeof retentionPreviewSchema>

export const retentionStartedSchema = named(
  'RetentionStarted',
  z.object({
    status: z.enum(['started', 'running']).describe('running: a pass was already in progress.'),
  }),
)
