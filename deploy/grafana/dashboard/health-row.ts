import type { Row } from './panels.ts'

const gib = 2 ** 30

/** The first line. Each number has an alert, and all are green when all is well. */
export const healthRow: Row = {
  title: 'Health',
  panels: [
    {
      title: 'Failed runs, 30 min',
      description:
        'Share of finished runs that failed, excluding cancelled runs. A dash means that none finished.',
      unit: 'percentunit',
      shape: 'number',
      thresholds: [0.05, 0.2],
      queries: [{ expr: 'celeriac:run_failures:ratio_rate30m', legend: 'failed' }],
    },
    {
      title: 'Queues without a consumer',
      description: 'Queues that have waiting messages but no consumer.',
      unit: 'short',
      shape: 'number',
      thresholds: [1, 1],
      queries: [
        {
          expr: 'sum((queue:celeriac_queue_messages:max{queue!="celeriac.dead-letter"} > bool 0) * (queue:celeriac_queue_consumers:max == bool 0))',
          legend: 'queues',
        },
      ],
    },
    {
      title: 'Oldest waiting operator',
      description: 'The longest time that a ready operator has been waiting to start.',
      unit: 's',
      shape: 'number',
      thresholds: [300, 900],
      queries: [{ expr: 'max(celeriac_oldest_waiting_seconds)', legend: 'waited' }],
    },
    {
      title: 'Commit latency, p95',
      description: '95th percentile of engine commit time. A dash means no commits in the last five minutes.',
      unit: 's',
      shape: 'number',
      thresholds: [0.1, 0.5],
      queries: [
        {
          expr: 'operation:celeriac_store_operation_duration_seconds:p95_rate5m{operation="commitBatch"} >= 0',
          legend: 'p95',
        },
      ],
    },
    {
      title: 'Highest worker memory use',
      description: 'The highest share of its memory limit that any worker uses, including child processes.',
      unit: 'percentunit',
      shape: 'number',
      thresholds: [0.7, 0.85],
      queries: [{ expr: 'max(instance:celeriac_worker_memory:ratio)', legend: 'memory' }],
    },
    {
      title: 'Free disk',
      description: 'The lowest free artifact space above the required minimum. Work stops at 0.',
      unit: 'bytes',
      shape: 'number',
      thresholds: [5 * gib, gib],
      queries: [
        {
          expr: 'clamp_min(min(celeriac_disk_free_bytes - celeriac_disk_min_free_bytes), 0)',
          legend: 'free',
        },
      ],
    },
  ],
}
