import type { WorkerView } from '@celeriac/contracts'
import type { WorkerInfo } from '../engine/leases/worker-registry.ts'
import { isoOf } from '../http/instant.ts'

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
  last_seen_at: isoOf(worker.lastSeenAt),
})
