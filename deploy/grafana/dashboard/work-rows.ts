import type { Row } from './panels.ts'
import { quantile, rate } from './queries.ts'

/** Predictions have a row of their own panels, and `/readyz` answers 503 to be taken out of the load balancer. */
const refused = (status: string): string =>
  `sum(rate(celeriac_http_request_duration_seconds_count{route!~".*/predict|/readyz", status=~"${status}"}[$__rate_interval]))`

/** Runs, operators and queues of the whole installation. */
export const runsRow: Row = {
  title: 'Runs',
  panels: [
    {
      title: 'Unfinished runs by state',
      description: 'Unfinished runs, as counted in the database.',
      unit: 'short',
      shape: 'stacked',
      queries: [{ expr: 'state:celeriac_dag_runs:max', legend: '{{state}}' }],
    },
    {
      title: 'Runs finished',
      description: 'Runs per second that reached a final state.',
      unit: 'ops',
      queries: [{ expr: rate('dag_runs_finished_total', 'outcome'), legend: '{{outcome}}' }],
    },
    {
      title: 'Run duration',
      description: 'Time from accepting a run to finishing it.',
      unit: 's',
      queries: [
        { expr: quantile(0.5, 'dag_run_duration_seconds'), legend: 'p50' },
        { expr: quantile(0.95, 'dag_run_duration_seconds'), legend: 'p95' },
      ],
    },
    {
      title: 'Runs waiting for a limit',
      description: 'Runs queued behind a per-DAG or overall limit on active runs. This is normal.',
      unit: 'short',
      queries: [{ expr: 'max(celeriac_dag_runs_waiting)', legend: 'waiting' }],
    },
    {
      title: 'Notifications',
      description: 'Delivery attempts per second. "failed" means that the notification will not be retried.',
      unit: 'ops',
      queries: [{ expr: rate('notification_attempts_total', 'outcome'), legend: '{{outcome}}' }],
    },
    {
      title: 'Requests refused',
      description:
        'Refusals per second. 429: too many open runs. 503: the database or broker is unavailable. 507: the disk is full.',
      unit: 'reqps',
      queries: [
        { expr: `${refused('429')} or vector(0)`, legend: '429' },
        { expr: `${refused('503|507')} or vector(0)`, legend: '503, 507' },
      ],
    },
  ],
}

export const operatorsRow: Row = {
  title: 'Operators',
  panels: [
    {
      title: 'Operators by state',
      description:
        'Operators of unfinished runs. "pending" ones wait for upstream operators, and "queued" ones are in the broker.',
      unit: 'short',
      shape: 'stacked',
      queries: [{ expr: 'state:celeriac_operator_tasks:max', legend: '{{state}}' }],
    },
    {
      title: 'Operators finished',
      description: 'Per second, by outcome.',
      unit: 'ops',
      shape: 'stacked',
      queries: [{ expr: rate('tasks_finished_total', 'outcome'), legend: '{{outcome}}' }],
    },
    {
      title: 'Retries and failures',
      description: 'Retries per second by error code, and operators that failed permanently.',
      unit: 'ops',
      queries: [
        { expr: `${rate('task_retries_total', 'reason')} > 0`, legend: 'retried: {{reason}}' },
        {
          expr: 'sum(rate(celeriac_tasks_finished_total{outcome="failed"}[$__rate_interval]))',
          legend: 'failed',
        },
      ],
    },
    {
      title: 'Duration by algorithm, median',
      description: 'From the start of an attempt to its end.',
      unit: 's',
      queries: [{ expr: 'algorithm:celeriac_task_run_duration_seconds:p50_rate5m', legend: '{{algorithm}}' }],
    },
    {
      title: 'Duration by algorithm, p95',
      description: '95th percentile of attempt duration.',
      unit: 's',
      queries: [{ expr: 'algorithm:celeriac_task_run_duration_seconds:p95_rate5m', legend: '{{algorithm}}' }],
    },
    {
      title: 'Attempts by outcome',
      description: 'Attempts per second, as reported by workers.',
      unit: 'ops',
      queries: [{ expr: rate('attempts_finished_total', 'outcome'), legend: '{{outcome}}' }],
    },
  ],
}

export const queuesRow: Row = {
  title: 'Queues',
  panels: [
    {
      title: 'Messages waiting',
      description: 'Ready messages per queue, excluding those delivered to a worker.',
      unit: 'short',
      queries: [{ expr: 'queue:celeriac_queue_messages:max', legend: '{{queue}}' }],
    },
    {
      title: 'Consumers',
      description:
        'Consumers per queue. An event queue has one active consumer, and the others are on standby.',
      unit: 'short',
      queries: [{ expr: 'queue:celeriac_queue_consumers:max', legend: '{{queue}}' }],
    },
    {
      title: 'Slots by pool',
      description: 'Operators running in each pool, compared with its fair share.',
      unit: 'short',
      queries: [
        {
          expr: 'sum by (pool) (max by (pool, executor) (celeriac_pool_operators{state="running"}))',
          legend: '{{pool}}',
        },
        {
          expr: 'sum by (pool) (max by (pool, executor) (celeriac_pool_share_slots))',
          legend: '{{pool}}, share',
        },
      ],
    },
    {
      title: 'Waiting by pool',
      description: 'Operators that wait for their turn in a pool.',
      unit: 'short',
      queries: [
        {
          expr: 'sum by (pool) (max by (pool, executor) (celeriac_pool_operators{state="waiting"}))',
          legend: '{{pool}}',
        },
      ],
    },
    {
      title: 'Wait for a worker',
      description: 'Time from an operator becoming ready to the start of its attempt.',
      unit: 's',
      queries: [
        { expr: quantile(0.5, 'task_queue_wait_seconds', 'executor'), legend: '{{executor}} p50' },
        { expr: quantile(0.95, 'task_queue_wait_seconds', 'executor'), legend: '{{executor}} p95' },
      ],
    },
  ],
}

/** Schedules and plain tasks. */
export const tasksRow: Row = {
  title: 'Schedules and plain tasks',
  panels: [
    {
      title: 'Schedule firings',
      description: 'Due times per second, by outcome.',
      unit: 'ops',
      queries: [{ expr: rate('schedule_firings_total', 'outcome'), legend: '{{outcome}}' }],
    },
    {
      title: 'Schedules overdue',
      description:
        'Age of the oldest due time that has not fired, according to the scheduler that checked last.',
      unit: 's',
      queries: [{ expr: 'min(celeriac_schedule_overdue_seconds)', legend: 'overdue' }],
    },
    {
      title: 'Plain tasks finished',
      description: 'Per second, by outcome.',
      unit: 'ops',
      shape: 'stacked',
      queries: [{ expr: rate('plain_tasks_finished_total', 'outcome'), legend: '{{outcome}}' }],
    },
  ],
}

/** What is deleted because it is old. */
export const retentionRow: Row = {
  title: 'Retention',
  panels: [
    {
      title: 'Last successful pass',
      description:
        'Time since any scheduler completed a retention pass. About an hour is normal; a day is not.',
      unit: 's',
      queries: [
        {
          // 0 until a scheduler has read it.
          expr: 'time() - max(celeriac_retention_last_success_timestamp_seconds != 0)',
          legend: 'ago',
        },
      ],
    },
    {
      title: 'Passes',
      description:
        'Retention passes in the last day, by outcome. A failed pass is retried after ten minutes.',
      unit: 'short',
      queries: [
        {
          expr: 'sum by (outcome) (increase(celeriac_retention_passes_total[1d]))',
          legend: '{{outcome}}',
        },
      ],
    },
    {
      title: 'Deleted',
      description: 'Deletions per second, by kind. "files" counts one for each run whose files were deleted.',
      unit: 'ops',
      queries: [{ expr: rate('retention_removed_total', 'kind'), legend: '{{kind}}' }],
    },
  ],
}
