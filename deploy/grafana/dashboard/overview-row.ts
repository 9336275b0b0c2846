import type { Row } from './panels.ts'

/** How much there is to do and who does it, in numbers that alerts and recorded series use too. */
export const overviewRow: Row = {
  title: 'At a glance',
  panels: [
    {
      title: 'Unfinished runs',
      description: 'Runs that have been accepted and have not finished.',
      unit: 'short',
      shape: 'number',
      queries: [{ expr: 'sum(state:celeriac_dag_runs:max)', legend: 'runs' }],
    },
    {
      title: 'Operators running',
      description: 'Attempts that a worker has started.',
      unit: 'short',
      shape: 'number',
      queries: [{ expr: 'state:celeriac_operator_tasks:max{state="running"}', legend: 'running' }],
    },
    {
      title: 'Operators waiting for a worker',
      description: 'Operators that are ready or queued. Excludes those waiting for upstream operators.',
      unit: 'short',
      shape: 'number',
      queries: [{ expr: 'sum(state:celeriac_operator_tasks:max{state=~"ready|queued"})', legend: 'waiting' }],
    },
    {
      title: 'Failed operators, 30 min',
      description:
        'Share of operators that failed, out of those that succeeded or failed. A dash means that there were none.',
      unit: 'percentunit',
      shape: 'number',
      thresholds: [0.05, 0.2],
      queries: [{ expr: 'celeriac:task_failures:ratio_rate30m', legend: 'failed' }],
    },
    {
      title: 'Workers alive',
      description: 'Workers that are sending heartbeats, including stock Celery workers.',
      unit: 'short',
      shape: 'number',
      thresholds: [2, 1],
      queries: [{ expr: 'state:celeriac_workers:max{state="alive"}', legend: 'alive' }],
    },
    {
      title: 'Slots in use',
      description: 'Share of all worker slots that are busy. At 100%, operators have to wait.',
      unit: 'percentunit',
      shape: 'number',
      thresholds: [0.9, 1],
      queries: [
        {
          expr: 'sum(executor_state:celeriac_fleet_slots:max{state="busy"}) / sum(executor_state:celeriac_fleet_slots:max)',
          legend: 'busy',
        },
      ],
    },
    {
      title: 'Partitions owned',
      description: 'Share of partitions that have an owner. Below 100%, some runs are stalled.',
      unit: 'percentunit',
      shape: 'number',
      thresholds: [1, 0.8],
      queries: [{ expr: 'avg(partition:celeriac_scheduler_is_leader:sum > bool 0)', legend: 'partitions' }],
    },
    {
      title: 'Parked messages',
      description: 'Malformed messages in celeriac.dead-letter.',
      unit: 'short',
      shape: 'number',
      thresholds: [1, 100],
      queries: [
        { expr: 'queue:celeriac_queue_messages:max{queue="celeriac.dead-letter"}', legend: 'parked' },
      ],
    },
  ],
}
