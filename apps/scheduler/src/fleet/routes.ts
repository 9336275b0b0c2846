import { queueNames, type Topology } from '@celeriac/broker'
import { queueListSchema, workerListSchema, type WorkerOffer, type WorkerView } from '@celeriac/contracts'
import type { Broker } from '@celeriac/core'
import type { WorkerInfo } from '@celeriac/engine'
import { isoOf } from '@celeriac/runtime'
import { defineRoute, type Route } from '../http/route.ts'

export interface FleetDeps {
  readonly broker: Broker
  readonly topology: Topology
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
      return { status: 200, body: { items: depths.map((depth) => ({ ...depth })) } }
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
  last_seen_at: isoOf(worker.lastSeenAt),
})
