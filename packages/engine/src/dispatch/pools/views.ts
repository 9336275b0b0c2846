import type { PoolBody, PoolView } from '@celeriac/contracts'
import { builtInPoolNames, poolDefaults } from '@celeriac/core'
import type { ExecutorUsage, Pool, PoolChange } from '@celeriac/core'

export const poolView = (pool: Pool, isDefined: boolean, usage: readonly ExecutorUsage[]): PoolView => ({
  name: pool.name,
  weight: pool.weight,
  min_share: pool.minShare,
  mode: pool.mode,
  max_running: pool.maxRunning,
  is_defined: isDefined,
  executors: usage.flatMap(({ executor, slots, pools }) =>
    pools
      .filter((one) => one.pool.name === pool.name)
      .map(({ running, waiting, share }) => ({
        executor,
        running,
        waiting,
        share: shownShare(share),
        slots,
      })),
  ),
})

export const shownShare = (share: number): number => Number(share.toFixed(2))

/** Lists by name the pools that are defined, built in, or have work. */
export function poolViews(defined: readonly Pool[], usage: readonly ExecutorUsage[]): PoolView[] {
  const byName = new Map(defined.map((pool) => [pool.name, pool]))
  const busy = usage.flatMap(({ pools }) => pools.map(({ pool }) => pool.name))
  return [...new Set([...byName.keys(), ...builtInPoolNames, ...busy])]
    .toSorted()
    .map((name) => poolView(byName.get(name) ?? poolDefaults(name), byName.has(name), usage))
}

export const changeOf = (name: string, body: PoolBody): PoolChange => ({
  name,
  ...(body.weight !== undefined && { weight: body.weight }),
  ...(body.min_share !== undefined && { minShare: body.min_share }),
  ...(body.mode !== undefined && { mode: body.mode }),
  ...(body.max_running !== undefined && { maxRunning: body.max_running }),
})
