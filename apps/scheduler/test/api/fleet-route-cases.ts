import type { CallOptions } from './api-harness.ts'
import type { RouteCase } from './route-cases.ts'

const json = (body: unknown): CallOptions => ({ type: 'application/json', body: JSON.stringify(body) })
const command = (given: object): CallOptions => json({ workers: [{ name: 'a@b' }], command: given })

const notJson = [
  ['half of a JSON text', 400, { type: 'application/json', body: '{"half":' }],
  ['an unknown key', 400, json({ unknown: 1 })],
  ['another type', 415, { type: 'text/plain', body: '{}' }],
] as const

/** Workers, queues, parked messages and partitions. */
export const fleetRouteCases: Readonly<Record<string, RouteCase>> = {
  listQueues: { good: () => ({ path: '/api/v1/queues', status: 200 }) },
  getWorker: { good: () => ({ path: '/api/v1/workers/a%40b', status: 200 }) },
  getWorkerSettings: { good: () => ({ path: '/api/v1/workers/a%40b/settings', status: 200 }) },
  controlWorkers: {
    good: () => ({ path: '/api/v1/worker-commands', status: 200, options: command({ method: 'shutdown' }) }),
    bad: [
      ...notJson,
      ['no worker', 400, json({ workers: [], command: { method: 'shutdown' } })],
      ['an unknown command', 400, command({ method: 'conf' })],
      ['a rate without a number', 400, command({ method: 'rate_limit', task_name: 'a', rate_limit: 'fast' })],
      ['a reversed range', 400, command({ method: 'autoscale', min: 3, max: 2 })],
      ["the engine's queue", 409, command({ method: 'add_consumer', queue: 'celeriac.events.0' })],
    ],
  },
  listWorkerPauses: { good: () => ({ path: '/api/v1/worker-pauses', status: 200 }) },
  pauseWorkers: {
    good: () => ({ path: '/api/v1/worker-pauses', status: 200, options: json({ kind: 'host', name: 'b' }) }),
    bad: [...notJson, ['a line break in the name', 400, json({ kind: 'host', name: 'a\nb' })]],
  },
  resumeWorkers: {
    good: () => ({
      path: '/api/v1/worker-pauses/resume',
      status: 200,
      options: json({ kind: 'host', name: 'b' }),
    }),
    bad: [...notJson, ['a host that is not paused', 404, json({ kind: 'host', name: 'nowhere' })]],
  },
  purgeQueue: {
    good: () => ({ path: '/api/v1/queues/purge', status: 200, options: json({ queue: 'celery' }) }),
    bad: [
      ...notJson,
      ['a queue of operators', 409, json({ queue: 'celeriac.local' })],
      ['a queue of events', 409, json({ queue: 'celeriac.events.0' })],
      ['an unknown queue', 404, json({ queue: 'nowhere' })],
      ['a broker that is not configured', 404, json({ queue: 'celery', broker: 'tasks' })],
    ],
  },
  countQueue: { good: () => ({ path: '/api/v1/queues/counts?queue=celery', status: 200 }) },
  pauseQueue: {
    good: () => ({ path: '/api/v1/queues/pause', status: 200, options: json({ queue: 'celery' }) }),
    bad: [
      ...notJson,
      ['a queue of operators', 409, json({ queue: 'celeriac.local' })],
      ['an unknown queue', 404, json({ queue: 'nowhere' })],
    ],
  },
  resumeQueue: {
    good: () => ({ path: '/api/v1/queues/resume', status: 200, options: json({ queue: 'celery' }) }),
    bad: [
      ...notJson,
      ['a queue of operators', 409, json({ queue: 'celeriac.local' })],
      ['an unknown queue', 404, json({ queue: 'nowhere' })],
    ],
  },
  listParkedMessages: { good: () => ({ path: '/api/v1/parked-messages?limit=5', status: 200 }) },
  replayParkedMessages: {
    good: () => ({ path: '/api/v1/parked-messages/replay', status: 200, options: json({ all: true }) }),
    bad: [...notJson, ['no choice', 400, json({})], ['both choices', 400, json({ all: true, ids: ['a'] })]],
  },
  listPartitions: { good: () => ({ path: '/api/v1/partitions', status: 200 }) },
}
