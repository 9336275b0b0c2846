import type { Row } from './panels.ts'

const gib = 2 ** 30

/** The first line. Each number has an alert, and all are green when all is well. */
export const healthRow: Row = {
  title: 'Is all well?',
  panels: [
    {
      title: 'Failed runs, 30 min',
      description: 'Share of the runs that ended, without cancelled ones. A dash: none ended.',
      unit: 'percentunit',
      shape: 'number',
      thresholds: [0.05, 0.2],
      queries: [{ expr: 'celeriac:run_failures:ratio_rate30m', legend: 'failed' }],
    },
    {
      title: 'Queues without a consumer',
      description: 'Queues in which messages wait and that nobody consumes.',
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
      description: 'How long it has been ready without being started.',
      unit: 's',
      shape: 'number',
      thresholds: [300, 900],
      queries: [{ expr: 'max(celeriac_oldest_waiting_seconds)', legend: 'waited' }],
    },
    {
      title: 'Database time',
      description: 'One in twenty commits of the engine takes longer. A dash: none in five minutes.',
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
      title: 'Fullest worker',
      description: 'Memory of a worker with all its processes, as a share of its limit.',
      unit: 'percentunit',
      shape: 'number',
      thresholds: [0.7, 0.85],
      queries: [{ expr: 'max(instance:celeriac_worker_memory:ratio)', legend: 'memory' }],
    },
    {
      title: 'Free disk',
      description: 'Space for artifacts above the minimum, where it is least. At 0 work stops.',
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
