import type { ExecutorUsage, Instant } from '@celeriac/core'
import type { WorkerRegistry } from '../leases/worker-registry.ts'
import type { LockWatch } from '../partitions/lock-watch.ts'
import type { ExplainView } from './gather-facts.ts'

/** What explanations ask an engine for. */
export interface EngineView {
  readonly partitions: readonly number[]
  readonly offers?: ExplainView['offers']
  readonly load: {
    readonly backlog: number
    readonly oldestEventAt: Instant | null
    readonly waitingSince: Instant | null
    readonly databaseAwaySince: Instant | null
  }
  /** The live scheduler that owns the partition; null: none that this one has heard of. */
  ownerOf(partition: number): string | null
  isSetAside(runId: string): boolean
  readonly poolUsage: () => readonly ExecutorUsage[] | null
  isMissing(attemptId: string): boolean
}

export const explainView = (parts: {
  readonly engine: EngineView
  readonly workers: Pick<WorkerRegistry, 'live' | 'leaseOf' | 'consumersOf' | 'seenAt' | 'isListening'>
  readonly maxActiveRuns: number | null
  readonly locks?: Pick<LockWatch, 'blocker'>
}): ExplainView => {
  const { engine, workers, maxActiveRuns } = parts
  return {
    maxActiveRuns,
    locks: parts.locks,
    pools: engine.poolUsage,
    partitionOf: ({ id, partition }) => {
      const isHere = engine.partitions.includes(partition)
      return {
        owner: engine.ownerOf(partition),
        load: isHere ? engine.load : null,
        isSetAside: isHere && engine.isSetAside(id),
        blocker: parts.locks?.blocker,
      }
    },
    leaseOf: (attemptId) => workers.leaseOf(attemptId),
    isMissing: (attemptId) => engine.isMissing(attemptId),
    isWorkerAlive: (worker) => workers.live().some(({ name }) => name === worker),
    consumersOf: (queue) => workers.consumersOf(queue).map(({ name }) => name),
    pausedOn: (queue) =>
      workers
        .consumersOf(queue)
        .flatMap(({ name, paused }) => (paused === undefined ? [] : [{ name, cause: paused }])),
    pauseOf: (worker) => workers.live().find(({ name }) => name === worker)?.paused,
    workerSeenAt: (worker) => workers.seenAt(worker),
    offers: engine.offers,
    canHear: () => workers.isListening,
  }
}
