import type { TeamGuard } from '@celeriac/workflows'
import * as api from '@celeriac/contracts'
import { mayUse, AppError, describeAllowList, isOpenToTeams } from '@celeriac/core'
import type { WorkerInfo } from '@celeriac/engine'
import { jsonBody } from '@celeriac/runtime/http'
import {
  checkConnections,
  controlWorkers,
  countQueue,
  inspectWorker,
  listConnections,
  listParked,
  listPartitions,
  listQueues,
  listWorkers,
  purgeQueue,
  readWorkerSettings,
  replayParked,
  requireConnection,
  setQueuePaused,
  type ConnectionCheckDeps,
  type Fleet,
} from '@celeriac/fleet'
import type { Caller } from '../http/caller.ts'
import { defineRoute, ok, type Route } from '../http/route.ts'

export interface FleetDeps extends ConnectionCheckDeps {
  readonly workers: () => readonly WorkerInfo[]
  readonly fleet: Fleet
  readonly teamGuard?: TeamGuard
  readonly hiddenQueues?: readonly string[]
}

const toReader = (caller: Caller | null) => ({ maySeeArguments: caller !== null && mayUse(caller, 'editor') })
const read = { access: 'viewer', errors: ['BROKER_UNAVAILABLE'] } as const
const queueErrors = ['NOT_FOUND_QUEUE', 'CONFLICT_QUEUE_RESERVED', 'BROKER_UNAVAILABLE'] as const
const ofWorker = { ...read, params: api.workerParamsSchema, query: api.workerQuerySchema }

const exampleWorker = {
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
const exampleBrokers = [{ broker: 'engine', kind: 'rabbitmq', reachable: true }]
const exampleQueue = { queue: 'mail', broker: 'engine', messages: 3 }
const exampleUsers = {
  workers: [],
  dags: [],
  dag_count: 0,
  schedules: ['digest'],
  schedule_count: 1,
  has_calls: true,
}
const exampleDepth = {
  ...exampleQueue,
  consumers: 0,
  use: 'tasks',
  warning: 'no_consumer',
  ...exampleUsers,
  purgeable: true,
}
const exampleCommand = { method: 'pool_grow', n: 2 }
const exampleNoAnswers = { stats: null, registered: null, active: null, reserved: null, scheduled: null }
const exampleParked = { id: '9f2c41d07be35a68', queue: 'mail' }

export const fleetRoutes: readonly Route<FleetDeps>[] = [
  defineRoute('GET /api/v1/workers', {
    ...read,
    operationId: 'listWorkers',
    reads: 'shared',
    summary: 'Lists the workers on both brokers, including Python Celery workers.',
    query: api.workersQuerySchema,
    answers: { 200: { description: 'Recently seen workers', schema: api.workerListSchema } },
    errors: [],
    examples: {
      Worker: exampleWorker,
      WorkerList: { items: [exampleWorker], gone: [], brokers: exampleBrokers },
    },
    handle: ({ query }, { fleet }) => ok(listWorkers(fleet, query)),
  }),
  defineRoute('GET /api/v1/workers/{worker}', {
    ...ofWorker,
    operationId: 'getWorker',
    reads: 'in_handler',
    summary: 'Asks a worker for its statistics, its registered tasks and the tasks that it holds.',
    answers: { 200: { description: 'Its state and its answers', schema: api.workerDetailsSchema } },
    examples: { WorkerDetails: { state: 'not_answering', worker: exampleWorker, ...exampleNoAnswers } },
    handle: ({ params, query, caller }, { fleet, hiddenQueues }) =>
      ok(inspectWorker({ ...params, ...query }, { ...toReader(caller), hiddenQueues }, fleet)),
  }),
  defineRoute('GET /api/v1/workers/{worker}/settings', {
    ...ofWorker,
    operationId: 'getWorkerSettings',
    summary: 'Asks a worker for its Celery settings. Values that could be secrets are withheld.',
    access: 'admin',
    answers: { 200: { description: 'The settings', schema: api.workerSettingsSchema } },
    examples: { WorkerSettings: { items: [{ name: 'task_acks_late', value: 'true' }] } },
    handle: ({ params, query }, { fleet }) => ok(readWorkerSettings({ ...params, ...query }, fleet)),
  }),
  defineRoute('POST /api/v1/worker-commands', {
    operationId: 'controlWorkers',
    summary: 'Sends a remote control command to workers, and waits up to 5 seconds for their answers.',
    access: 'admin',
    ownership: 'admin',
    audit: {
      action: 'worker.control',
      text: 'a remote control command was sent to workers',
      isChange: (answer) => listAddressed(answer).length > 0,
      target: (_params, answer) =>
        listAddressed(answer).length === 1 ? listAddressed(answer)[0]?.worker : null,
      details: (answer) => ({
        ...(answer as api.WorkerRepliesView).command,
        workers: listAddressed(answer)
          .map(({ worker, outcome }) => `${worker}: ${outcome}`)
          .slice(0, 20),
        count: listAddressed(answer).length,
      }),
    },
    body: jsonBody(api.controlWorkersBodySchema),
    answers: { 200: { description: 'The outcome for each worker', schema: api.workerRepliesSchema } },
    errors: ['CONFLICT_QUEUE_RESERVED', 'BROKER_UNAVAILABLE'],
    examples: {
      ControlWorkersBody: { workers: [{ name: exampleWorker.name }], command: exampleCommand },
      WorkerReplies: {
        command: exampleCommand,
        items: [{ worker: exampleWorker.name, outcome: 'done', message: 'pool will grow' }],
      },
    },
    handle: ({ body }, { fleet }) => ok(controlWorkers(body, fleet)),
  }),
  defineRoute('GET /api/v1/queues', {
    ...read,
    operationId: 'listQueues',
    reads: 'shared',
    summary: 'Lists the queues that the engine, workers, DAGs, schedules and recorded calls name.',
    query: api.queuesQuerySchema,
    answers: { 200: { description: 'All queues', schema: api.queueListSchema } },
    examples: {
      QueueList: {
        items: [exampleDepth],
        parked: 0,
        unreachable: [],
        complete: true,
        brokers: exampleBrokers,
      },
    },
    handle: ({ query }, { fleet }) => ok(listQueues(fleet, query.worker_limit)),
  }),
  defineRoute('POST /api/v1/queues/purge', {
    operationId: 'purgeQueue',
    summary: 'Deletes the messages that wait in a queue of plain tasks, or all parked messages of a broker.',
    access: 'admin',
    ownership: 'admin',
    audit: {
      action: 'queue.purge',
      text: 'the waiting messages of a queue were deleted',
      target: (_params, { queue }) => queue,
      details: ({ broker, messages }) => ({ broker: String(broker), messages: Number(messages) }),
    },
    body: jsonBody(api.purgeQueueBodySchema),
    answers: { 200: { description: 'The queue was purged', schema: api.purgedQueueSchema } },
    errors: ['NOT_FOUND_QUEUE', 'CONFLICT_QUEUE_RESERVED', 'BROKER_UNAVAILABLE'],
    examples: { PurgeQueueBody: { queue: 'mail', broker: 'engine' }, PurgedQueue: exampleQueue },
    handle: ({ body }, { fleet }) => ok(purgeQueue(body, fleet)),
  }),
  defineRoute('GET /api/v1/queues/counts', {
    ...read,
    operationId: 'countQueue',
    reads: 'shared',
    summary: 'Counts the calls in a queue of plain tasks, and waits a second for the answers of workers.',
    query: api.queueQuerySchema,
    answers: { 200: { description: 'The counts', schema: api.queueCountsSchema } },
    errors: queueErrors,
    examples: {
      QueueCounts: {
        queue: 'mail',
        broker: 'engine',
        is_paused: false,
        waiting: 12,
        delayed: null,
        limited: 3,
        running: 2,
      },
    },
    handle: ({ query }, { fleet }) => ok(countQueue(query, fleet)),
  }),
  defineRoute('POST /api/v1/queues/pause', {
    operationId: 'pauseQueue',
    summary: 'Pauses a queue of plain tasks until it is resumed, also for workers that start later.',
    access: 'admin',
    ownership: 'admin',
    audit: { action: 'queue.pause', text: 'a queue was paused', target: (_params, { queue }) => queue },
    body: jsonBody(api.queueBodySchema),
    answers: { 200: { description: 'The queue is paused', schema: api.queuePauseSchema } },
    errors: queueErrors,
    examples: {
      QueueBody: { queue: 'mail', broker: 'engine' },
      QueuePause: { queue: 'mail', broker: 'engine', is_paused: true },
    },
    handle: ({ body }, { fleet }) => ok(setQueuePaused(body, true, fleet)),
  }),
  defineRoute('POST /api/v1/queues/resume', {
    operationId: 'resumeQueue',
    summary: 'Lets workers start the calls of a paused queue again.',
    access: 'admin',
    ownership: 'admin',
    audit: { action: 'queue.resume', text: 'a queue was resumed', target: (_params, { queue }) => queue },
    body: jsonBody(api.queueBodySchema),
    answers: { 200: { description: 'The queue is resumed', schema: api.queuePauseSchema } },
    errors: queueErrors,
    handle: ({ body }, { fleet }) => ok(setQueuePaused(body, false, fleet)),
  }),
  defineRoute('GET /api/v1/parked-messages', {
    ...read,
    operationId: 'listParkedMessages',
    reads: 'in_handler',
    summary: 'Lists parked messages without removing them.',
    query: api.parkedQuerySchema,
    answers: { 200: { description: 'The first parked messages', schema: api.parkedListSchema } },
    examples: { ParkedList: { items: [], total: 0, complete: true } },
    handle: ({ query, caller }, { fleet, hiddenQueues }) =>
      ok(listParked(query.limit, { ...toReader(caller), hiddenQueues }, fleet)),
  }),
  defineRoute('POST /api/v1/parked-messages/replay', {
    operationId: 'replayParkedMessages',
    summary: 'Sends parked messages back to their original queues.',
    access: 'editor',
    ownership: 'parked_messages',
    audit: {
      action: 'parked.replay',
      text: 'parked messages were sent back to their queues',
      isChange: ({ replayed }) => replayed !== 0,
      target: () => null,
      details: ({ replayed }) => ({ messages: Number(replayed) }),
    },
    body: jsonBody(api.replayParkedBodySchema),
    answers: { 200: { description: 'The outcome for each message', schema: api.parkedReplaySchema } },
    errors: ['BROKER_UNAVAILABLE'],
    examples: {
      ReplayParkedBody: { ids: [exampleParked.id] },
      ParkedReplay: {
        items: [{ ...exampleParked, outcome: 'replayed' }],
        replayed: 1,
        unseen: 0,
        complete: true,
      },
    },
    handle: ({ body }, { fleet }) => ok(replayParked(body, fleet)),
  }),
  defineRoute('GET /api/v1/partitions', {
    ...read,
    operationId: 'listPartitions',
    reads: 'shared',
    summary: "Lists the engine's partitions with their schedulers and open runs.",
    answers: { 200: { description: 'All partitions', schema: api.partitionListSchema } },
    errors: [],
    examples: {
      PartitionList: { count: 1, items: [{ partition: 0, owner: 'scheduler-host-7-4be1d0', open_runs: 2 }] },
    },
    handle: (_input, { fleet }) => ok(listPartitions(fleet)),
  }),
  defineRoute('GET /api/v1/connections', {
    operationId: 'listConnections',
    reads: 'shared',
    summary: 'Lists the connections of the live workers, without their addresses and secrets.',
    access: 'viewer',
    answers: { 200: { description: 'All connections', schema: api.connectionListSchema } },
    examples: {
      ConnectionList: { items: [{ name: 'shop', kind: 'postgresql', workers: [exampleWorker.name] }] },
    },
    handle: (_input, { workers }) => ({ status: 200, body: { items: listConnections(workers()) } }),
  }),
  defineRoute('POST /api/v1/connections/check', {
    operationId: 'checkConnections',
    reads: 'shared',
    summary: 'Tries each connection from every worker that has it, and waits for the results.',
    access: 'editor',
    ownership: 'in_handler',
    audit: {
      action: 'connection.check',
      text: 'workers were asked to try their connections',
      target: (_params, answer) =>
        [...new Set(api.connectionCheckSchema.parse(answer).items.map(({ name }) => name))].join(','),
    },
    query: api.connectionCheckQuerySchema,
    answers: {
      200: { description: 'A result per connection and worker', schema: api.connectionCheckSchema },
    },
    errors: ['NOT_FOUND_CONNECTION', 'BROKER_UNAVAILABLE'],
    examples: {
      ConnectionCheck: {
        items: [
          {
            name: 'shop',
            kind: 'postgresql',
            worker: exampleWorker.name,
            ok: true,
            message: 'PostgreSQL 16.4',
          },
        ],
      },
    },
    async handle({ query: { name, timeout_s: timeoutS } }, deps) {
      const all = listConnections(deps.workers())
      const chosen = name === undefined ? all : requireConnection(all, name)
      const teams = deps.teamGuard?.isUnlimited === false ? deps.teamGuard.teams : undefined
      const open = chosen.filter((connection) => isOpenToTeams(connection, teams))
      if (name !== undefined && open.length === 0)
        throw new AppError(
          'AUTH_FORBIDDEN',
          `the connection ${name} is reserved for ${describeAllowList(chosen[0] ?? {})}; ask that team to check it`,
        )
      return { status: 200, body: { items: await checkConnections(open, timeoutS, deps, teams) } }
    },
  }),
]

const listAddressed = (answer: object): api.WorkerRepliesView['items'] =>
  (answer as api.WorkerRepliesView).items.filter(({ outcome }) => outcome !== 'offline')
