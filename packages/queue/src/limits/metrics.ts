import type { MetricsOf } from '@celeriac/runtime'

const waitReasons = ['unique', 'debounce', 'concurrency', 'rate', 'store_unreachable', 'store_full'] as const

/** Metrics of task limits; the reference page lists the same (test-synced). @internal */
export const taskLimitMetricTable = {
  waits: {
    type: 'counter',
    name: 'task_limit_waits_total',
    help: 'Limited calls that were set aside: in the limit store, or at the broker while the store was unreachable or full.',
    labels: { task: 'open', reason: waitReasons, place: ['store', 'broker'] },
  },
  waiting: {
    type: 'gauge',
    name: 'task_limit_waiting',
    help: "Calls of this worker's queues that wait in the limit store. All workers of a queue report the same calls.",
  },
  duplicates: {
    type: 'counter',
    name: 'task_limit_duplicates_total',
    help: 'Duplicate or superseded calls that got the result of another call.',
    labels: { task: 'open', limit: ['unique', 'debounce'] },
  },
  lostLeases: {
    type: 'counter',
    name: 'task_limit_lost_leases_total',
    help: 'Leases that were not renewed in time. After `expired`, the limit may have been exceeded; after `given_up`, the task was ended first.',
    labels: { task: 'open', outcome: ['expired', 'given_up'] },
  },
} as const

export type TaskLimitMetrics = MetricsOf<typeof taskLimitMetricTable>
