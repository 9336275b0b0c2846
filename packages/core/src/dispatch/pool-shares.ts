import type { Instant } from '../encoding/json.ts'
import type { Pool } from './pool.ts'

/** Operators of one run that wait with the same priority. */
export interface WaitingRun {
  readonly runId: string
  /** When the run was asked for, less its head start. */
  readonly rank: Instant
  /** How many operators of the run are in flight in the same pool and executor. */
  readonly running: number
  readonly waiting: number
}

/** Operators that need the same resources, and how many of them the fleet can run at a time. */
export interface ResourceClass {
  readonly key: string
  readonly slots: number
}

/**
 * One scheduler's operators in one pool, team, executor and resource class. Schedulers send demands to each other as they
 * are, so the field names are part of the message format.
 */
export interface Demand {
  readonly executor: string
  readonly pool: string
  readonly team?: string | undefined
  /** Null for operators that any slot will do for. */
  readonly kind: ResourceClass | null
  /** Operators in flight: they were sent and have not ended. */
  readonly running: number
  /** Those of the operators in flight whose start a worker has reported. */
  readonly started: number
  /** Those of the operators in flight that have been waiting for their resources for a while. */
  readonly blocked: number
  readonly waiting: number
  /** The first waiting runs, in the order of the pool. */
  readonly claims: readonly WaitingRun[]
}

/** A pool's use of one executor, summed over all schedulers. */
export interface PoolUsage extends Pick<Demand, 'running' | 'started' | 'waiting'> {
  readonly pool: Pool
  readonly demands: readonly Demand[]
  /** How many slots it could use. */
  readonly wanted: number
  /** How many slots are due to it, which need not be a whole number. */
  readonly share: number
  /** Several teams share the pool's slots as equal pools share an executor's. Each entry is named after its team. */
  readonly teams?: ExecutorUsage
}

export interface ExecutorUsage {
  readonly executor: string
  readonly slots: number
  readonly pools: readonly PoolUsage[]
}

export const sumOf = <T>(items: readonly T[], valueOf: (item: T) => number): number =>
  items.reduce((sum, item) => sum + valueOf(item), 0)

function groupsOf(demands: readonly Demand[], keyOf: (demand: Demand) => string): [string, Demand[]][] {
  const groups = new Map<string, Demand[]>()
  for (const demand of demands) {
    const group = groups.get(keyOf(demand))
    if (group === undefined) groups.set(keyOf(demand), [demand])
    else group.push(demand)
  }
  // Every scheduler must come to the same result, in whatever order it has heard of the demands.
  return [...groups].toSorted(([a], [b]) => (a < b ? -1 : 1))
}

/** Counts operators, but of each resource class no more than the fleet can run, since the others cannot take a slot. */
export const countFitting = (demands: readonly Demand[], countOf: (demand: Demand) => number): number =>
  sumOf(
    groupsOf(demands, ({ kind }) => kind?.key ?? ''),
    ([, ofClass]) => Math.min(sumOf(ofClass, countOf), ...ofClass.map(({ kind }) => kind?.slots ?? Infinity)),
  )

const countUsable = (demands: readonly Demand[]): number =>
  countFitting(demands, ({ running, waiting }) => running + waiting)

/** Sums the demands up by executor and pool, and works out the share of each pool. */
export function measureUsage(
  all: readonly Demand[],
  poolOf: (name: string) => Pool,
  toldSlotsOf: (executor: string) => number,
): ExecutorUsage[] {
  return groupsOf(all, ({ executor }) => executor).map(([executor, ofExecutor]) => {
    // Workers that do not tell their slots show them by what they start.
    const slots = Math.max(
      toldSlotsOf(executor),
      sumOf(ofExecutor, ({ started }) => started),
    )
    const pools = shareSlots(
      slots,
      groupsOf(ofExecutor, ({ pool }) => pool),
      poolOf,
    )
    return { executor, slots, pools: pools.map((usage) => addTeams(executor, usage)) }
  })
}

function addTeams(executor: string, usage: PoolUsage): PoolUsage {
  const { pool, demands, share, started } = usage
  // An older scheduler reports no teams. If the others ranked by team, each could leave a slot to the other for ever.
  if (demands.some(({ team }) => team === undefined)) return usage
  if (demands.every(({ team }) => team === demands[0]?.team)) return usage
  const slots = Math.max(share, started)
  const poolOf = (name: string): Pool => ({ ...pool, name, weight: 1, minShare: 0 })
  const pools = shareSlots(
    slots,
    groupsOf(demands, ({ team = '' }) => team),
    poolOf,
  )
  return { ...usage, teams: { executor: surplusKey(executor, pool.name), slots, pools } }
}

function shareSlots(
  slots: number,
  groups: readonly [string, Demand[]][],
  poolOf: (name: string) => Pool,
): PoolUsage[] {
  const pools = groups.map(([name, demands]) => {
    const pool = poolOf(name)
    return {
      pool,
      demands,
      running: sumOf(demands, ({ running }) => running),
      started: sumOf(demands, ({ started }) => started),
      waiting: sumOf(demands, ({ waiting }) => waiting),
      wanted: Math.min(countUsable(demands), pool.maxRunning ?? Infinity),
      share: 0,
    }
  })
  const ceded = cededResources(slots, pools)
  const wantOf = ({ pool, wanted, demands }: PoolUsage): Want => {
    const count = ceded.get(pool)
    return { pool, wanted: count === undefined ? wanted : Math.min(wanted, countUsable(demands) - count) }
  }
  const shareOf = divide(slots, pools.map(wantOf))
  for (const usage of pools) usage.share = shareOf(wantOf(usage))
  return pools
}

type Want = Pick<PoolUsage, 'pool' | 'wanted'>

/**
 * Tells how many operators each pool cannot run because other pools are due the same resources. Otherwise two pools would
 * each be due the only GPU, and the first by name would always get it.
 */
function cededResources(slots: number, pools: readonly PoolUsage[]): Map<Pool, number> {
  const ceded = new Map<Pool, number>()
  const withClass = pools.flatMap(({ demands }) => demands.filter(({ kind }) => kind !== null))
  if (withClass.length === 0) return ceded
  const usable = pools.map(({ pool, demands }) => ({ pool, demands, inAll: countUsable(demands) }))
  for (const [key, ofClass] of groupsOf(withClass, ({ kind }) => kind?.key ?? '')) {
    const rivals = usable.flatMap(({ pool, demands, inAll }) => {
      const count = countUsable(demands.filter(({ kind }) => kind?.key === key))
      // A pool that can fill the slots with other work may never ask for the resources, which would then lie idle.
      if (count === 0 || inAll - count >= slots) return []
      return { pool, count, wanted: Math.min(count, pool.maxRunning ?? Infinity) }
    })
    if (rivals.length < 2) continue
    const shareOf = divide(countUsable(ofClass), rivals)
    for (const rival of rivals)
      ceded.set(rival.pool, (ceded.get(rival.pool) ?? 0) + rival.count - shareOf(rival))
  }
  return ceded
}

/** The division that Spark's comparator would arrive at if slots could be cut into pieces. */
function divide(slots: number, wants: readonly Want[]): (want: Want) => number {
  // Minimum shares fill up while the level rises to 1, and weights count above it.
  const shareAt = (level: number, { pool, wanted }: Want): number =>
    Math.min(wanted, Math.max(pool.minShare * Math.min(level, 1), pool.weight * (level - 1)))
  let low = 0
  let high = 1 + sumOf(wants, ({ pool }) => slots / pool.weight)
  for (let step = 0; step < 64; step++) {
    const level = (low + high) / 2
    if (sumOf(wants, (want) => shareAt(level, want)) < slots) low = level
    else high = level
  }
  return (want) => shareAt(high, want)
}

/**
 * How much more than its share each waiting pool has had, in slots times milliseconds, by {@link surplusKey}. Two slots cannot
 * be divided 1 : 3 at any moment, so what rounding takes from a pool is remembered here and given back later.
 */
export type Surpluses = ReadonlyMap<string, number>

export const surplusKey = (executor: string, pool: string): string => `${executor}/${pool}`

/** Returns the surpluses after the usage has lasted for a while. A pool that does not wait saves nothing up. */
export function accrueSurpluses(
  surpluses: Surpluses,
  usage: readonly ExecutorUsage[],
  elapsedMs: number,
): Surpluses {
  const carried = new Map<string, number>()
  const withinPools = usage.flatMap(({ pools }) => pools.flatMap(({ teams }) => teams ?? []))
  for (const { executor, slots, pools } of [...usage, ...withinPools]) {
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
        const key = surplusKey(executor, pool.name)
        const excess = started + (running - started) * slotsPerSent - (busy * share) / shared
        return { key, surplus: (surpluses.get(key) ?? 0) + excess * elapsedMs }
      })
    // What all of them have had too much was wanted by nobody else, and must not count against them later.
    const common = Math.max(0, Math.min(...next.map(({ surplus }) => surplus)))
    for (const { key, surplus } of next) carried.set(key, surplus - common)
  }
  return carried
}
