import type { Row } from './panels.ts'
import { chosen, predictRoutes, quantile, rate } from './queries.ts'

export const engineRow: Row = {
  title: 'Engine',
  panels: [
    {
      title: 'Lag',
      description:
        'Age of the oldest event that a scheduler has received but not committed, or 0 if there is none.',
      unit: 's',
      queries: [{ expr: `celeriac_scheduler_lag_seconds{${chosen}}`, legend: '{{instance}}' }],
    },
    {
      title: 'Backlog and outbox',
      description:
        'Events waiting to be processed, and ready operators whose messages the broker has not confirmed.',
      unit: 'short',
      queries: [
        { expr: `celeriac_scheduler_backlog_events{${chosen}}`, legend: '{{instance}} backlog' },
        { expr: `celeriac_outbox_pending{${chosen}}`, legend: '{{instance}} outbox' },
      ],
    },
    {
      title: 'Partitions and runs per scheduler',
      description: 'Partitions that each scheduler owns, and unfinished runs that it holds in memory.',
      unit: 'short',
      queries: [
        {
          expr: `sum by (instance) (celeriac_scheduler_is_leader{${chosen}})`,
          legend: '{{instance}} partitions',
        },
        { expr: `celeriac_scheduler_open_runs{${chosen}}`, legend: '{{instance}} runs' },
      ],
    },
    {
      title: 'Events',
      description:
        'Events per second, by outcome. Ignored events are late or duplicates, which is normal. Illegal events are not.',
      unit: 'ops',
      shape: 'stacked',
      queries: [{ expr: rate('engine_events_total', 'disposition', chosen), legend: '{{disposition}}' }],
    },
    {
      title: 'Batch duration',
      description: 'Time to process and commit a batch of events.',
      unit: 's',
      queries: [
        {
          expr: quantile(0.5, 'scheduler_tick_duration_seconds', 'instance', chosen),
          legend: '{{instance}} p50',
        },
        {
          expr: quantile(0.95, 'scheduler_tick_duration_seconds', 'instance', chosen),
          legend: '{{instance}} p95',
        },
      ],
    },
    {
      title: 'Events per batch',
      description: 'Average batch size. Batches grow under load so that the database can keep up.',
      unit: 'short',
      queries: [
        {
          expr: `${rate('scheduler_batch_events_sum', 'instance', chosen)} / ${rate('scheduler_batch_events_count', 'instance', chosen)}`,
          legend: '{{instance}}',
        },
      ],
    },
    {
      title: 'Leases',
      description: 'Running attempts whose workers renew a lease with this scheduler every second.',
      unit: 'short',
      shape: 'stacked',
      queries: [{ expr: `celeriac_scheduler_leases{${chosen}}`, legend: '{{instance}}' }],
    },
    {
      title: 'Expired leases and released partitions',
      description:
        'Counts for the last 15 minutes. A lease expires after 4 s without a heartbeat. A scheduler releases its partitions if it cannot reach the database.',
      unit: 'short',
      queries: [
        {
          expr: `sum by (instance) (increase(celeriac_scheduler_leases_expired_total{${chosen}}[15m]))`,
          legend: '{{instance}} leases',
        },
        {
          expr: `sum by (instance) (increase(celeriac_scheduler_step_downs_total{${chosen}}[15m]))`,
          legend: '{{instance}} step-downs',
        },
      ],
    },
    {
      title: 'Lost messages resent',
      description: 'Attempts resent in the last 15 minutes because no queue or worker had their message.',
      unit: 'short',
      queries: [{ expr: 'sum(increase(celeriac_scheduler_messages_lost_total[15m]))', legend: 'attempts' }],
    },
    {
      title: 'Runs set aside',
      description: 'Runs that cannot be loaded or stored, normally 0. The scheduler log names them.',
      unit: 'short',
      queries: [{ expr: `celeriac_scheduler_runs_set_aside{${chosen}}`, legend: '{{instance}}' }],
    },
  ],
}

export const httpRow: Row = {
  title: 'HTTP',
  panels: [
    {
      title: 'Requests',
      description: 'Requests per second, by status.',
      unit: 'reqps',
      shape: 'stacked',
      queries: [
        { expr: rate('http_request_duration_seconds_count', 'status', chosen), legend: '{{status}}' },
      ],
    },
    {
      title: 'Slowest routes, p95',
      description: 'The eight routes with the highest p95 latency, excluding event streams.',
      unit: 's',
      queries: [
        {
          expr: `topk(8, ${quantile(0.95, 'http_request_duration_seconds', 'method, route', `${chosen}, route!~".*/events"`)})`,
          legend: '{{method}} {{route}}',
        },
      ],
    },
    {
      title: 'Predictions',
      description: 'Prediction response time, across all protocols.',
      unit: 's',
      queries: [
        {
          expr: quantile(0.5, 'http_request_duration_seconds', '', `${chosen}, ${predictRoutes}`),
          legend: 'p50',
        },
        {
          expr: quantile(0.95, 'http_request_duration_seconds', '', `${chosen}, ${predictRoutes}`),
          legend: 'p95',
        },
      ],
    },
    {
      title: 'Predictions by status',
      description:
        'Responses per second, by status. 503 means overload or no worker, and 504 means a missed deadline.',
      unit: 'reqps',
      shape: 'stacked',
      queries: [
        {
          expr: rate('http_request_duration_seconds_count', 'status', `${chosen}, ${predictRoutes}`),
          legend: '{{status}}',
        },
      ],
    },
    {
      title: '5xx error rate',
      description: 'Share of responses with a 5xx status, for predictions and for other requests.',
      unit: 'percentunit',
      queries: [
        { expr: 'celeriac:http_errors:ratio_rate5m', legend: 'API' },
        { expr: 'celeriac:http_predict_errors:ratio_rate5m', legend: 'predictions' },
      ],
    },
    {
      title: 'Requests by route',
      description: 'Requests per second, averaged over five minutes.',
      unit: 'reqps',
      queries: [{ expr: 'sum by (route) (route_status:celeriac_http_requests:rate5m)', legend: '{{route}}' }],
    },
  ],
}

export const dependenciesRow: Row = {
  title: 'Broker and database',
  panels: [
    {
      title: 'Broker connections',
      description:
        'Scheduler and worker connections, by state. "blocked" means that RabbitMQ has a memory or disk alarm.',
      unit: 'short',
      shape: 'stacked',
      queries: [{ expr: `sum by (state) (celeriac_broker_state{${chosen}})`, legend: '{{state}}' }],
    },
    {
      title: 'Reconnects',
      description: 'Reconnects to RabbitMQ in the last 15 minutes.',
      unit: 'short',
      queries: [
        {
          expr: `sum by (instance) (increase(celeriac_broker_reconnects_total{${chosen}}[15m]))`,
          legend: '{{instance}}',
        },
      ],
    },
    {
      title: 'Publisher confirms, p95',
      description: 'Time until RabbitMQ confirms a batch of messages.',
      unit: 's',
      queries: [{ expr: 'job:celeriac_publish_confirm_duration_seconds:p95_rate5m', legend: '{{job}}' }],
    },
    {
      title: 'Slowest database operations, p95',
      description: 'The eight database operations with the highest p95 latency.',
      unit: 's',
      queries: [
        {
          expr: 'topk(8, operation:celeriac_store_operation_duration_seconds:p95_rate5m)',
          legend: '{{operation}}',
        },
      ],
    },
    {
      title: 'Database operations',
      description:
        'Operations per second. "error" means that the database was unreachable or the operation failed.',
      unit: 'ops',
      queries: [
        { expr: rate('store_operation_duration_seconds_count', 'outcome', chosen), legend: '{{outcome}}' },
      ],
    },
    {
      title: 'Operators published',
      description: 'Messages per second that RabbitMQ confirmed, by executor.',
      unit: 'ops',
      queries: [{ expr: rate('tasks_published_total', 'executor', chosen), legend: '{{executor}}' }],
    },
  ],
}
