const worker = {
  name: 'worker-1@host',
  alive: true,
  pid: 4_711,
  queues: ['celeriac.local', 'celeriac.predict'],
  concurrency: 4,
  active: 1,
  processed: 812,
  software: 'celeriac 0.1.0',
  last_seen_at: '2026-11-21T02:50:01.210Z',
}

export const fleetExamples = {
  Worker: worker,
  WorkerList: { items: [worker] },
  ConnectionList: { items: [{ name: 'shop', kind: 'postgresql', workers: [worker.name] }] },
  ConnectionCheck: {
    items: [{ name: 'shop', kind: 'postgresql', worker: worker.name, ok: true, message: 'PostgreSQL 16.4' }],
  },
  QueueList: { items: [{ queue: 'celeriac.local', messages: 3, consumers: 2 }] },
}
