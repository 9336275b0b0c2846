import type { Panel, Row } from './panels.ts'

const gib = 2 ** 30

/** Each alert belongs to one panel. The names lack the prefix `Celeriac`. */
export const alertsByPanel: Readonly<Record<string, string>> = {
  Models: 'PredictErrors|NoPredictWorker|Predictions.*|ScoresShifted',
  Tasks: 'PlainTaskFailureRatioHigh|CallsLost|CallsOverdue|HistoryNotRecorded',
  Queues: 'TaskBacklog|Queue.*|WorkWaitingLong|DeadLetterNotEmpty|MessagesLost',
  Schedules: 'ScheduleFailing|SchedulesOverdue',
  DAGs: 'Run.*|NoFittingWorker|TaskFailureRatioHigh|RetriesSurge|SubmissionsRefused|AlgorithmLeaking|NotificationsFailing',
  Hosts: 'NoWorker|Worker.*|TargetDown|LeasesExpiring|NoFreeSlots|PythonProcessesDying|ClockSet|Compute.*',
  Schedulers:
    'NoSchedulerReady|PartitionWithoutOwner|SchedulerLagging|OutboxStuck|IllegalTransition|HttpErrors',
  Tokens: 'TokenExpiring|LoginsFailing',
  Database: 'Database.*',
  Broker: 'Broker.*',
  Store: 'Disk.*|ArtifactStoreUnreachable|RetentionStale',
}

const firing = (names: string, more = ''): string =>
  `ALERTS{alertstate="firing", alertname=~"Celeriac(${names})"${more}}`

const brokerDown =
  '(celeriac_broker_state{job="celeriac-scheduler", state="open"} == 0 or celeriac_task_broker_up == 0)'

/** A silent alert says that all is well only while its metrics arrive. Without these series, a panel has no data. */
const evidence: Readonly<Record<string, string>> = {
  Database: 'celeriac_database_up == 1',
  Broker: `celeriac_database_up unless on (installation) ${brokerDown}`,
  Schedulers: 'celeriac_database_up',
  Store:
    'celeriac_database_up unless on (installation) (celeriac_disk_full == 1 or celeriac_artifact_store_up == 0)',
}
const working = `celeriac_database_up == 1 unless on (installation) (${brokerDown} or celeriac_database_locked)`

function buildStatus([title, names]: readonly [string, string]): Panel {
  const alerts = `2 * ${firing(names, ', severity="critical"')} or ${firing(names)}`
  // The recorded series shows that Prometheus has loaded the rules.
  const known = `(${evidence[title] ?? working}) and on (installation) installation:celeriac_expected:group`
  return {
    title,
    description:
      'The worst of its firing alerts. It has no data while something that it depends on is unreachable.',
    unit: 'none',
    shape: 'status',
    thresholds: [1, 2],
    queries: [{ expr: `max(${alerts}) or 0 * max(${known})`, legend: title }],
  }
}

const countUnconsumed = (messages: string, consumers: string): string =>
  `(${messages} > bool 0) * on (installation, queue) (max by (installation, queue) (${consumers}) == bool 0)`

/** The first screen says whether all is working, and if not, what is broken. */
export const healthRow: Row = {
  title: 'Health',
  panels: [
    ...Object.entries(alertsByPanel).map(buildStatus),
    {
      title: 'Queues without a consumer',
      description: 'Queues of operators and of tasks that have waiting messages but no consumer.',
      unit: 'short',
      shape: 'number',
      thresholds: [1, 1],
      queries: [
        {
          expr: `sum((${[
            countUnconsumed(
              'queue:celeriac_queue_messages:max{queue=~"celeriac[.].*", queue!="celeriac.dead-letter"}',
              'celeriac_queue_consumers',
            ),
            countUnconsumed('queue:celeriac_task_queue_messages:max', 'celeriac_task_queue_consumers'),
          ].join(' or ')}) unless on (installation) ${brokerDown})`,
          legend: 'queues',
        },
      ],
    },
    {
      title: 'Firing alerts',
      description: 'Each has a runbook of its name.',
      unit: 'none',
      shape: 'table',
      queries: [{ expr: firing('.*'), legend: '{{alertname}}' }],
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
      title: 'Failed runs, 30 min',
      description:
        'Share of finished runs that failed, excluding cancelled runs. A dash means that none finished.',
      unit: 'percentunit',
      shape: 'number',
      thresholds: [0.05, 0.2],
      queries: [{ expr: 'celeriac:run_failures:ratio_rate30m', legend: 'failed' }],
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
