import type { MetricsRegistry, MetricTable } from '@celeriac/runtime'
import type { Keeper } from './kept-memory.ts'
import type { PoolCounts, ReplacementReason } from './python-pool.ts'

const replacementReasons = [
  'recycled',
  'killed',
  'died',
  'start_failed',
] as const satisfies readonly ReplacementReason[]

/** Operators run in `local`, and in `dc` as clients of Spark Connect; `predict` answers predictions, and has no process before the first model that needs one. */
const poolNames = ['local', 'dc', 'predict']

/** Metrics of the executors; the reference page lists the same (test-synced). */
export const executorMetricTable = {
  processes: {
    type: 'gauge',
    name: 'executor_processes',
    help: 'Python processes of the pool, by state.',
    labels: { executor: poolNames, state: ['starting', 'idle', 'busy'] },
  },
  waiting: {
    type: 'gauge',
    name: 'executor_waiting',
    help: 'Attempts waiting for a process; in predict: models with rows to score or to load.',
    labels: { executor: poolNames },
  },
  restarts: {
    type: 'counter',
    name: 'executor_process_restarts_total',
    help: 'Python processes that were replaced. recycled: ran user code, or reached its attempt or memory limit; killed: its attempt was stopped or left it unusable; died: crashed or was ended by its operator; start_failed: was never ready.',
    labels: { executor: poolNames, reason: replacementReasons },
  },
  leaked: {
    type: 'gauge',
    name: 'executor_leaked_bytes',
    help: 'Largest amount of memory that an algorithm has retained in one live Python process, excluding its first attempt there.',
    labels: { executor: poolNames, algorithm: 'open' },
  },
  outgrown: {
    type: 'counter',
    name: 'executor_memory_renewals_total',
    help: 'Python processes that were replaced for using too much memory, by the algorithm that retained the most.',
    labels: { executor: poolNames, algorithm: 'open' },
  },
  memoryStops: {
    type: 'counter',
    name: 'executor_memory_stops_total',
    help: "Attempts that were stopped for their memory. operator: it passed its own limit; container: it was the largest when the worker's container was nearly full.",
    labels: { executor: ['local', 'dc'], limit: ['operator', 'container'] },
  },
} as const satisfies MetricTable

/** What a pool is doing. */
export interface ExecutorCounts extends PoolCounts {
  /** Attempts and predictions that wait for a process. */
  readonly waiting: number
}

/** What an executor reports about its processes. */
export interface ExecutorMeter {
  set(counts: ExecutorCounts): void
  replaced(why: ReplacementReason): void
  outgrown(algorithm: string): void
  stoppedForMemory(limit: 'operator' | 'container'): void
  leaking(keepers: readonly Keeper[]): void
}

export function executorMeter(registry: MetricsRegistry, executor: string): ExecutorMeter {
  const metrics = registry.register(executorMetricTable)
  const [starting, idle, busy] = (['starting', 'idle', 'busy'] as const).map((state) =>
    metrics.processes.labels({ executor, state }),
  )
  const waiting = metrics.waiting.labels({ executor })
  const leaked = new Map<string, number>()
  return {
    set: (counts) => {
      starting?.set(counts.starting)
      idle?.set(counts.idle)
      busy?.set(counts.busy)
      waiting.set(counts.waiting)
    },
    replaced: (reason) => metrics.restarts.inc({ executor, reason }),
    outgrown: (algorithm) => metrics.outgrown.inc({ executor, algorithm }),
    stoppedForMemory: (limit) => metrics.memoryStops.inc({ executor, limit }),
    leaking: (keepers) => {
      // The gauge is shared with other executors, so it cannot be reset.
      for (const algorithm of leaked.keys()) metrics.leaked.remove({ executor, algorithm })
      leaked.clear()
      for (const { algorithm, bytes } of keepers)
        leaked.set(algorithm, Math.max(bytes, leaked.get(algorithm) ?? 0))
      for (const [algorithm, bytes] of leaked) metrics.leaked.set({ executor, algorithm }, bytes)
    },
  }
}
