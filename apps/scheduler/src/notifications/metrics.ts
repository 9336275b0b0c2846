import type { MetricsOf, MetricTable } from '@celeriac/runtime'

export const notificationMetricTable = {
  attempts: {
    type: 'counter',
    name: 'notification_attempts_total',
    help: 'Attempts of this scheduler to deliver a notification. retried: it will be retried; failed: it will not be retried.',
    labels: { outcome: ['delivered', 'retried', 'failed'] },
  },
  oldestPending: {
    type: 'gauge',
    name: 'notification_oldest_pending_seconds',
    help: 'Age of the oldest notification that is neither delivered nor abandoned. The same on every scheduler: use max.',
  },
} as const satisfies MetricTable

export type NotificationMetrics = MetricsOf<typeof notificationMetricTable>
