import { sumOf, type ExecutorStanding } from './pool-shares.ts'

/**
 * How much more than its share each waiting pool has had, in slots times milliseconds, by {@link leadKey}. Two slots cannot
 * be divided 1 : 3 at any moment, so what rounding takes from a pool is remembered here and given back later.
 */
export type Leads = ReadonlyMap<string, number>

export const leadKey = (executor: string, pool: string): string => `${executor}/${pool}`

/** Returns the leads after the standings have lasted for a while. A pool that does not wait saves nothing up. */
export function carryLeads(leads: Leads, standings: readonly ExecutorStanding[], elapsedMs: number): Leads {
  const carried = new Map<string, number>()
  for (const { executor, slots, pools } of standings) {
    const shared = sumOf(pools, ({ share }) => share)
    if (slots === 0 || shared === 0 || pools.length < 2) continue
    const allStarted = sumOf(pools, ({ started }) => started)
    const allRunning = sumOf(pools, ({ running }) => running)
    const busy = Math.min(slots, allRunning)
    // Short operators end without reporting a start, so those that were sent are taken to share the remaining slots.
    const slotsPerSent = (busy - allStarted) / Math.max(allRunning - allStarted, 1)
    const next = pools
      .filter(({ waiting, wanted, running, share }) => waiting > 0 && wanted > Math.min(running, share))
      .map(({ pool, running, started, share }) => {
        const key = leadKey(executor, pool.name)
        const excess = started + (running - started) * slotsPerSent - (busy * share) / shared
        return { key, lead: (leads.get(key) ?? 0) + excess * elapsedMs }
      })
    // What all of them have had too much was wanted by nobody else, and must not count against them later.
    const common = Math.max(0, Math.min(...next.map(({ lead }) => lead)))
    for (const { key, lead } of next) carried.set(key, lead - common)
  }
  return carried
}
