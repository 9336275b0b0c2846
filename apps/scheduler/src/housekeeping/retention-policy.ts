import type { Instant, RetentionLimits } from '@celeriac/core'
import { parseDurationMs } from '@celeriac/dag'
import { integerSetting, setting } from '@celeriac/runtime'
import { z } from 'zod'

/** How long what belongs to a finished run, and an entry of the audit log, is kept, in milliseconds; null: for ever. */
export interface RetentionPolicy {
  readonly runsMs: number | null
  readonly logsMs: number | null
  readonly artifactsMs: number | null
  readonly auditMs: number | null
  /** Of versions of models, after they were archived. */
  readonly modelVersionsMs: number | null
  /** Of files that no data set names any more. @default for ever */
  readonly datasetFilesMs?: number | null
  /** Calls in the task history are kept this long after their last change. @default for ever */
  readonly taskSuccessesMs?: number | null
  readonly taskFailuresMs?: number | null
  /** @default any number */
  readonly maxTaskCalls?: number | null
}

/** An attempt that the engine has given up may still be writing: nothing is removed under its hands. */
const leastMs = 3_600_000

const keptFor = (text: string): number | null => {
  const ms = text === 'never' ? 0 : parseDurationMs(text)
  return ms === 0 ? null : ms
}

/** The text stays as it was written: it is what the log and the reference show. */
const retentionType = z.preprocess(
  (value) => (typeof value === 'number' ? `${value}` : value),
  z
    .string()
    .trim()
    .refine((text) => text === 'never' || parseDurationMs(text) !== null, {
      error: 'must be a duration such as 90d or 12h, or never',
    })
    .refine((text) => keptFor(text) === null || Number(keptFor(text)) >= leastMs, {
      error: 'must be at least an hour, or never',
    }),
) as z.ZodType<string>

export const retentionSettings = {
  retentionRuns: setting({
    type: retentionType,
    env: 'CELERIAC_RETENTION_RUNS',
    default: '90d',
    description:
      'How long finished runs are kept, with their attempts, idempotency keys, logs and artifacts; `never` (or 0) = they are never deleted. Runs that produced a model version are kept. Notifications, and replaced versions of documents without runs and schedules, are kept for the same time.',
  }),
  retentionLogs: setting({
    type: retentionType,
    env: 'CELERIAC_RETENTION_LOGS',
    default: '30d',
    description: 'How long the logs of finished runs are kept; `never` = as long as the run itself.',
  }),
  retentionArtifacts: setting({
    type: retentionType,
    env: 'CELERIAC_RETENTION_ARTIFACTS',
    default: '90d',
    description:
      'How long the artifacts of finished runs are kept; `never` = as long as the run itself. Artifacts of runs that produced a model version are kept.',
  }),
  retentionAudit: setting({
    type: retentionType,
    env: 'CELERIAC_RETENTION_AUDIT',
    default: '400d',
    description: 'How long entries of the audit log are kept; `never` (or 0) = they are never deleted.',
  }),
  retentionModelVersions: setting({
    type: retentionType,
    env: 'CELERIAC_RETENTION_MODEL_VERSIONS',
    default: 'never',
    description:
      'How long archived versions of models are kept after they were archived; `never` (or 0) = until somebody deletes them. Versions that are not archived are never deleted.',
  }),
  retentionDatasetFiles: setting({
    type: retentionType,
    env: 'CELERIAC_RETENTION_DATASET_FILES',
    default: 'never',
    description:
      'How long to keep a file that no data set or run refers to, for example after a replacement; `never` (or 0) = forever. Set it only if no other installation uses the artifact storage.',
  }),
  retentionTaskSuccesses: setting({
    type: retentionType,
    env: 'CELERIAC_RETENTION_TASK_SUCCESSES',
    default: '7d',
    description: 'How long the task history keeps successful calls; `never` (or 0) = no age limit.',
  }),
  retentionTaskFailures: setting({
    type: retentionType,
    env: 'CELERIAC_RETENTION_TASK_FAILURES',
    default: '30d',
    description:
      'How long the task history keeps failed, revoked and all other calls after their last change; `never` (or 0) = no age limit.',
  }),
  retentionTaskCalls: setting({
    type: integerSetting({ min: 0, max: 1_000_000_000 }),
    env: 'CELERIAC_RETENTION_TASK_CALLS',
    default: 1_000_000,
    description:
      'How many calls each retention pass leaves in the task history. The oldest successes are deleted first; 0 = no limit.',
  }),
} as const

export const retentionPolicyOf = (config: {
  readonly retentionRuns: string
  readonly retentionLogs: string
  readonly retentionArtifacts: string
  readonly retentionAudit: string
  readonly retentionModelVersions: string
  readonly retentionDatasetFiles?: string
  readonly retentionTaskSuccesses?: string
  readonly retentionTaskFailures?: string
  readonly retentionTaskCalls?: number
}): RetentionPolicy => ({
  runsMs: keptFor(config.retentionRuns),
  logsMs: keptFor(config.retentionLogs),
  artifactsMs: keptFor(config.retentionArtifacts),
  auditMs: keptFor(config.retentionAudit),
  modelVersionsMs: keptFor(config.retentionModelVersions),
  datasetFilesMs: keptFor(config.retentionDatasetFiles ?? 'never'),
  taskSuccessesMs: keptFor(config.retentionTaskSuccesses ?? 'never'),
  taskFailuresMs: keptFor(config.retentionTaskFailures ?? 'never'),
  maxTaskCalls: config.retentionTaskCalls || null,
})

export function limitsAt(policy: RetentionPolicy, now: Instant): RetentionLimits {
  const before = (ms: number | null): Instant | null => (ms === null ? null : now - ms)
  return {
    runs: before(policy.runsMs),
    logs: before(policy.logsMs),
    artifacts: before(policy.artifactsMs),
    audit: before(policy.auditMs),
    modelVersions: before(policy.modelVersionsMs),
    taskCalls: {
      succeededBefore: before(policy.taskSuccessesMs ?? null),
      othersBefore: before(policy.taskFailuresMs ?? null),
      maxCalls: policy.maxTaskCalls ?? null,
    },
  }
}
