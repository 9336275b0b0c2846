import {
  retentionPreviewSchema,
  retentionSchema,
  retentionStartedSchema,
  type RetentionPreviewView,
  type RetentionView,
} from '@celeriac/contracts'
import type { RetentionPolicy } from './retention-policy.ts'
import { defineRoute, type Route } from '../http/route.ts'
import type { Retention } from './retention.ts'
import { countsView } from './retention-metrics.ts'

export interface RetentionRouteDeps {
  readonly retention: Pick<Retention, 'policy' | 'state' | 'preview' | 'startNow'>
}

const exampleRetentionPolicy = {
  runs_s: 7_776_000,
  logs_s: 2_592_000,
  artifacts_s: 7_776_000,
  audit_s: 34_560_000,
  model_versions_s: null,
}

export const retentionRoutes: readonly Route<RetentionRouteDeps>[] = [
  defineRoute('GET /api/v1/retention', {
    operationId: 'getRetention',
    summary:
      'How long finished runs, logs, artifacts and the audit log are kept, and what the last pass removed.',
    access: 'admin',
    answers: { 200: { description: 'The policy and the last pass', schema: retentionSchema } },
    errors: ['STORE_UNAVAILABLE'],
    examples: {
      Retention: {
        policy: exampleRetentionPolicy,
        is_running: false,
        started_at: '2026-11-21T02:50:00.040Z',
        succeeded_at: '2026-11-21T02:50:01.210Z',
        removed: {
          runs: 212,
          operator_tasks: 1_908,
          logs: 40,
          artifacts: 0,
          task_results: 5_120,
          audit_entries: 1_040,
          model_versions: 3,
          files: 252,
          files_failed: 0,
        },
      },
    },
    async handle(_input, { retention }) {
      const { holder, startedAt, succeededAt, removed } = await retention.state()
      const body: RetentionView = {
        policy: policyView(retention.policy),
        is_running: holder !== null,
        started_at: startedAt === null ? null : new Date(startedAt).toISOString(),
        succeeded_at: new Date(succeededAt).toISOString(),
        removed: removed === null ? null : countsView(removed),
      }
      return { status: 200, body }
    },
  }),
  defineRoute('GET /api/v1/retention/preview', {
    operationId: 'previewRetention',
    summary:
      'Previews what a retention pass would delete. It counts every expired item, so it can be slow on a large database.',
    access: 'admin',
    answers: { 200: { description: 'What would be deleted', schema: retentionPreviewSchema } },
    errors: ['STORE_UNAVAILABLE'],
    examples: {
      RetentionPreview: {
        policy: exampleRetentionPolicy,
        runs: 212,
        operator_tasks: 1_908,
        runs_kept_for_models: 7,
        logs: 40,
        artifacts: 0,
        task_results: 5_120,
        audit_entries: 1_040,
        model_versions: 3,
        files_waiting: 0,
        bytes: 73_400_320,
        measured_runs: 200,
      },
    },
    async handle(_input, { retention }) {
      const { counts, dagVersions, taskCalls, bytes, measuredRuns } = await retention.preview()
      const body: RetentionPreviewView = {
        policy: policyView(retention.policy),
        runs: counts.runs,
        operator_tasks: counts.operatorTasks,
        runs_kept_for_models: counts.runsKeptForModels,
        logs: counts.logs,
        artifacts: counts.artifacts,
        task_results: counts.taskResults,
        task_calls: taskCalls,
        audit_entries: counts.auditEntries,
        model_versions: counts.modelVersions,
        dag_versions: dagVersions,
        files_waiting: counts.fileRemovals,
        bytes,
        measured_runs: measuredRuns,
      }
      return { status: 200, body }
    },
  }),
  defineRoute('POST /api/v1/retention', {
    operationId: 'startRetention',
    summary: 'Starts a retention pass now instead of within the hour. `GET` reports when it is done.',
    access: 'admin',
    ownership: 'admin',
    audit: {
      action: 'retention.start',
      text: 'old runs, logs and artifacts were deleted manually',
      target: () => null,
    },
    answers: { 202: { description: 'A pass is in progress', schema: retentionStartedSchema } },
    errors: ['STORE_UNAVAILABLE'],
    examples: { RetentionStarted: { status: 'started' } },
    async handle(_input, { retention }) {
      return { status: 202, body: { status: await retention.startNow() } }
    },
  }),
]

const secondsOf = (ms: number | null): number | null => (ms === null ? null : ms / 1_000)

const policyView = (policy: RetentionPolicy): RetentionView['policy'] => ({
  runs_s: secondsOf(policy.runsMs),
  logs_s: secondsOf(policy.logsMs),
  artifacts_s: secondsOf(policy.artifactsMs),
  audit_s: secondsOf(policy.auditMs),
  model_versions_s: secondsOf(policy.modelVersionsMs),
  task_successes_s: secondsOf(policy.taskSuccessesMs ?? null),
  task_failures_s: secondsOf(policy.taskFailuresMs ?? null),
  max_task_calls: policy.maxTaskCalls ?? null,
})
