import type { WorkerOffer, WorkerView } from '@celeriac/contracts'
import type { WorkerInfo } from '@celeriac/engine'
import { isoOf } from '@celeriac/runtime'

const offerView = ({ host, zone, capacity, room }: WorkerOffer): WorkerView['offer'] => ({
  host,
  zone,
  labels: capacity?.labels ?? {},
  capacity: amountsView(capacity),
  free: amountsView(room),
})

const amountsView = (amounts: WorkerOffer['room']): NonNullable<WorkerView['offer']>['free'] =>
  amounts ? { milli_cpu: amounts.milli_cpu, memory_mib: amounts.memory_mib, gpu: amounts.gpu } : null

export const workerView = (worker: WorkerInfo): WorkerView => ({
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
