import type { RetentionView } from '@celeriac/contracts'
import type { RetentionCounts } from '@celeriac/core'
import type { MetricsOf, MetricTable } from '@celeriac/runtime'

export const retentionMetricTable = {
  removed: {
    type: 'counter',
    name: 'retention_removed_total',
    help: "Items that this scheduler deleted under the retention policy. logs, artifacts: runs that had them deleted; files: deletions of a run's files.",
    labels: {
      kind: [
        'runs',
        'operator_tasks',
        'logs',
        'artifacts',
        'task_results',
        'task_calls',
        'audit_entries',
        'model_versions',
        'dag_versions',
        'notifications',
        'uploads',
        'files',
      ],
    },
  },
  passes: {
    type: 'counter',
    name: 'retention_passes_total',
    help: 'Retention passes of this scheduler. failed: something could not be deleted and is retried in ten minutes.',
    labels: { outcome: ['succeeded', 'failed'] },
  },
  duration: {
    type: 'histogram',
    name: 'retention_pass_duration_seconds',
    help: 'Duration of a retention pass, including its pauses.',
    buckets: [0.1, 0.5, 1, 5, 15, 60, 300, 900, 3_600],
  },
  lastSuccess: {
    type: 'gauge',
    name: 'retention_last_success_timestamp_seconds',
    help: 'When a pass of any scheduler last removed everything that had expired; 0: not read yet. The same on every scheduler: use max.',
  },
} as const satisfies MetricTable

export type RetentionMetrics = MetricsOf<typeof retentionMetricTable>

export const countsView = (
  counts: RetentionCounts,
): Record<keyof NonNullable<RetentionView['removed']>, number> => ({
  runs: counts.runs,
  operator_tasks: counts.operatorTasks,
  logs: counts.logs,
  artifacts: counts.artifacts,
  task_results: counts.taskResults,
  task_calls: counts.taskCalls ?? 0,
  audit_entries: counts.auditEntries,
  model_versions: counts.modelVersions,
  dag_versions: counts.dagVersions ?? 0,
  notifications: counts.notifications ?? 0,
  uploads: counts.uploads ?? 0,
  files: counts.files,
  files_failed: counts.filesFailed,
})

export function countRemoved({ removed }: RetentionMetrics, counts: RetentionCounts): void {
  const byKind = countsView(counts)
  for (const kind of retentionMetricTable.removed.labels.kind) removed.inc({ kind }, byKind[kind])
}
