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

export function countRemoved({ removed }: RetentionMetrics, counts: RetentionCounts): void {
  removed.inc({ kind: 'runs' }, counts.runs)
  removed.inc({ kind: 'operator_tasks' }, counts.operatorTasks)
  removed.inc({ kind: 'logs' }, counts.logs)
  removed.inc({ kind: 'artifacts' }, counts.artifacts)
  removed.inc({ kind: 'task_results' }, counts.taskResults)
  removed.inc({ kind: 'audit_entries' }, counts.auditEntries)
  removed.inc({ kind: 'model_versions' }, counts.modelVersions)
  removed.inc({ kind: 'dag_versions' }, counts.dagVersions ?? 0)
  removed.inc({ kind: 'notifications' }, counts.notifications ?? 0)
  removed.inc({ kind: 'uploads' }, counts.uploads ?? 0)
  removed.inc({ kind: 'files' }, counts.files)
}
