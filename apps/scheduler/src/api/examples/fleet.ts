const worker = {
  name: 'worker-1@host',
  alive: true,
  broker: 'engine',
  pid: 4_711,
  queues: ['celeriac.local', 'celeriac.predict'],
  concurrency: 4,
  active: 1,
  processed: 812,
  software: 'celeriac 0.1.0',
  last_seen_at: '2026-11-21T02:50:01.210Z',
}
const brokers = [{ broker: 'engine', kind: 'rabbitmq', reachable: true }]
const queue = { queue: 'mail', broker: 'engine', messages: 3 }
const users = {
  workers: [],
  dags: [],
  dag_count: 0,
  schedules: ['digest'],
  schedule_count: 1,
  has_calls: true,
}
const depth = { ...queue, consumers: 0, use: 'tasks', warning: 'no_consumer', ...users, purgeable: true }
const command = { method: 'pool_grow', n: 2 }
const parked = { id: '9f2c41d07be35a68', queue: 'mail' }
const noAnswers = { stats: null, registered: null, active: null, reserved: null, scheduled: null }

export const fleetExamples = {
  Attention: {
    items: [{ kind: 'paused_pool', subject: 'production', count: 40, since: '2026-01-05T09:30:00.000Z' }],
    unknown: [{ source: 'queues', message: 'the task broker is unreachable' }],
    cut: [],
    at: '2026-01-05T10:00:00.000Z',
  },
  AcknowledgeBody: { note: 'The warehouse is being moved.' },
  AttentionItem: {
    id: '5d1c09e47ab2',
    kind: 'paused_pool',
    subject: 'production',
    count: 40,
    since: '2026-01-05T09:30:00.000Z',
    acknowledgement: { by: 'on-call', at: '2026-01-05T10:00:00.000Z', note: 'The warehouse is being moved.' },
  },
  Worker: worker,
  WorkerList: { items: [worker], gone: [], brokers },
  WorkerDetails: { state: 'not_answering', worker, ...noAnswers },
  WorkerSettings: { items: [{ name: 'task_acks_late', value: 'true' }] },
  ControlWorkersBody: { workers: [{ name: worker.name }], command },
  WorkerReplies: { command, items: [{ worker: worker.name, outcome: 'done', message: 'pool will grow' }] },
  ConnectionList: { items: [{ name: 'shop', kind: 'postgresql', workers: [worker.name] }] },
  ConnectionCheck: {
    items: [{ name: 'shop', kind: 'postgresql', worker: worker.name, ok: true, message: 'PostgreSQL 16.4' }],
  },
  QueueList: { items: [depth], parked: 0, unreachable: [], complete: true, brokers },
  PurgeQueueBody: { queue: 'mail', broker: 'engine' },
  PurgedQueue: queue,
  QueueBody: { queue: 'mail', broker: 'engine' },
  QueuePause: { queue: 'mail', broker: 'engine', is_paused: true },
  QueueCounts: {
    queue: 'mail',
    broker: 'engine',
    is_paused: false,
    waiting: 12,
    delayed: null,
    limited: 3,
    running: 2,
  },
  ParkedList: { items: [], total: 0, complete: true },
  ReplayParkedBody: { ids: [parked.id] },
  ParkedReplay: { items: [{ ...parked, outcome: 'replayed' }], replayed: 1, unseen: 0, complete: true },
  PartitionList: { count: 1, items: [{ partition: 0, owner: 'scheduler-host-7-4be1d0', open_runs: 2 }] },
}
