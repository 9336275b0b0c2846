import { builtInPoolNames, type ExecutorUsage, type Pool } from '@celeriac/core'
import { shownShare } from '@celeriac/engine'
import type { MetricsRegistry, MetricTable } from '@celeriac/runtime'

export const poolMetricTable = {
  operators: {
    type: 'gauge',
    name: 'pool_operators',
    help: 'Operators of a scheduling pool that are in flight (running) or held back (waiting); 0 until pools are in use. The same on every scheduler: use max.',
    labels: { pool: 'open', executor: 'open', state: ['running', 'waiting'] },
  },
  share: {
    type: 'gauge',
    name: 'pool_share_slots',
    help: 'Slots that a scheduling pool is currently entitled to. The same on every scheduler: use max.',
    labels: { pool: 'open', executor: 'open' },
  },
} as const satisfies MetricTable

/** Documents may name any pool, so those that nobody has defined share one label. */
const undefinedPools = '(undefined)'

export interface PoolReadings {
  readonly executors: readonly string[]
  readonly defined: () => ReadonlyMap<string, Pool>
  readonly usage: () => readonly ExecutorUsage[] | null
}

export function reportPools(registry: MetricsRegistry, { executors, defined, usage }: PoolReadings): void {
  const metrics = registry.register(poolMetricTable)
  const add = (pool: string, executor: string, { running = 0, waiting = 0, share = 0 } = {}): void => {
    metrics.operators.inc({ pool, executor, state: 'running' }, running)
    metrics.operators.inc({ pool, executor, state: 'waiting' }, waiting)
    metrics.share.inc({ pool, executor }, shownShare(share))
  }
  registry.onExpose(() => {
    metrics.operators.reset()
    metrics.share.reset()
    const known = new Set([...builtInPoolNames, ...defined().keys()])
    for (const pool of known) for (const executor of executors) add(pool, executor)
    for (const { executor, pools } of usage() ?? [])
      for (const one of pools) add(known.has(one.pool.name) ? one.pool.name : undefinedPools, executor, one)
  })
}
