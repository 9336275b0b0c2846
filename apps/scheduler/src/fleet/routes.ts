import { queueNames } from '@celeriac/broker'
import {
  connectionCheckQuerySchema,
  connectionCheckSchema,
  connectionListSchema,
  queueListSchema,
  workerListSchema,
  type WorkerOffer,
  type WorkerView,
} from '@celeriac/contracts'
import type { WorkerInfo } from '@celeriac/engine'
import { isoOf } from '@celeriac/runtime'
import { defineRoute, type Route } from '../http/route.ts'
import {
  checkConnections,
  listConnections,
  requireConnection,
  type ConnectionCheckDeps,
} from './connections.ts'

export interface FleetDeps extends ConnectionCheckDeps {
  readonly workers: () => readonly WorkerInfo[]
  readonly servedPartitions: () => readonly number[]
}

export const fleetRoutes: readonly Route<FleetDeps>[] = [
  defineRoute({
    method: 'get',
    path: '/api/v1/workers',
    operationId: 'listWorkers',
    tag: 'fleet',
    summary: 'Workers, as their heartbeats show them.',
    access: 'viewer',
    answers: { 200: { description: 'All recently seen workers', schema: workerListSchema } },
    errors: [],
    handle: (_input, { workers }) => ({ status: 200, body: { items: workers().map(workerView) } }),
  }),
  defineRoute({
    method: 'get',
    path: '/api/v1/queues',
    operationId: 'listQueues',
    tag: 'fleet',
    summary: 'Depth and consumers of every queue of the topology.',
    access: 'viewer',
    answers: { 200: { description: 'All queues', schema: queueListSchema } },
    errors: ['BROKER_UNAVAILABLE'],
    async handle(_input, { broker, topology, servedPartitions }) {
      const depths = await broker.depths(queueNames(topology, servedPartitions()))
      return {
        status: 200,
        body: { items: depths.flatMap(({ isUnreachable, ...depth }) => (isUnreachable ? [] : [depth])) },
      }
    },
  }),
  defineRoute({
    method: 'get',
    path: '/api/v1/connections',
    operationId: 'listConnections',
    tag: 'fleet',
    summary: 'Lists the connections of the live workers, without their addresses and secrets.',
    access: 'viewer',
    answers: { 200: { description: 'All connections', schema: connectionListSchema } },
    errors: [],
    handle: (_input, { workers }) => ({ status: 200, body: { items: listConnections(workers()) } }),
  }),
  defineRoute({
    method: 'post',
    path: '/api/v1/connections/check',
    operationId: 'checkConnections',
    tag: 'fleet',
    summary: 'Tries each connection from every worker that has it, and waits for the results.',
    access: 'editor',
    audit: {
      action: 'connection.check',
      target: (_params, answer) =>
        [...new Set(connectionCheckSchema.parse(answer).items.map(({ name }) => name))].join(','),
    },
    query: connectionCheckQuerySchema,
    answers: { 200: { description: 'A result per connection and worker', schema: connectionCheckSchema } },
    errors: ['NOT_FOUND_CONNECTION', 'BROKER_UNAVAILABLE'],
    async handle({ query: { name, timeout_s: timeoutS } }, deps) {
      const all = listConnections(deps.workers())
      const chosen = name === undefined ? all : requireConnection(all, name)
      return { status: 200, body: { items: await checkConnections(chosen, timeoutS, deps) } }
    },
  }),
]

const offerView = ({ host, zone, capacity, room }: WorkerOffer): WorkerView['offer'] => ({
  host,
  zone,
  labels: capacity?.labels ?? {},
  capacity: amountsView(capacity),
  free: amountsView(room),
})

const amountsView = (amounts: WorkerOffer['room']): NonNullable<WorkerView['offer']>['free'] =>
  amounts ? { milli_cpu: amounts.milli_cpu, memory_mib: amounts.memory_mib, gpu: amounts.gpu } : null

const workerView = (worker: WorkerInfo): WorkerView => ({
  name: worker.name,
  alive: worker.alive,
  pid: worker.pid,
  queues: [...worker.queues],
  concurrency: worker.concurrency,
  active: worker.active,
  processed: worker.processed,
  software: worker.software,
  paused: worker.paused,
  offer: worker.offer && offerView(worker.offer),
  connections:
    worker.offer?.connections &&
    Object.entries(worker.offer.connections).map(([name, kind]) => ({ name, kind })),
  last_seen_at: isoOf(worker.lastSeenAt),
})
