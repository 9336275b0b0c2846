import { plainTaskMetricTable } from '@celeriac/queue'
import type { MetricsOf, MetricTable } from '@celeriac/runtime'

/** Further names of tasks, and of queues, share the label `other`. */
export const maxTaskLabels = 200

const { finished, runDuration, outcomes, handlerDuration } = plainTaskMetricTable

export const historyMetricTable = {
  // The scheduler exports these four for Celery's workers, so that the same alerts and dashboards cover them.
  finished,
  runDuration,
  outcomes,
  handlerDuration,
  reports: {
    type: 'counter',
    name: 'history_reports_total',
    help: 'Records and Celery events that this scheduler added to the task history. Duplicates are not counted.',
    labels: { source: ['record', 'event'] },
  },
  dropped: {
    type: 'counter',
    name: 'history_dropped_total',
    help: 'History that was not recorded. invalid: single records and events; parked: whole batches; overflow: event messages from Redis while the database was unreachable or slow.',
    labels: { reason: ['invalid', 'parked', 'overflow'] },
  },
  writeFailures: {
    type: 'counter',
    name: 'history_write_failures_total',
    help: 'Writes to the task history that failed. They are repeated while the database is unreachable.',
  },
  subscribed: {
    type: 'gauge',
    name: 'history_subscribed',
    help: '1 while this scheduler is subscribed to the queue of records or of Celery events. Absent if the history is off.',
    labels: { source: 'open' },
  },
  eventOutcomes: {
    type: 'counter',
    name: 'history_event_outcomes_total',
    help: `Attempts that ended on Python workers, counted from their events. Sum over all schedulers. After ${maxTaskLabels} names, tasks are counted as other.`,
    labels: { task: 'open', outcome: ['succeeded', 'failed', 'retried', 'revoked', 'rejected'] },
  },
  eventRuntime: {
    type: 'histogram',
    name: 'history_event_runtime_seconds',
    help: 'Run time of successful attempts on Python workers, from their events.',
    labels: { task: 'open' },
    buckets: [0.01, 0.1, 0.5, 1, 5, 30, 120, 600],
  },
} as const satisfies MetricTable

export type HistoryMetrics = MetricsOf<typeof historyMetricTable>
