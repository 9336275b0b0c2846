import type { Instant } from '../encoding/json.ts'
import { countFitting, sumOf, surplusKey } from './pool-shares.ts'
import type { Demand, ExecutorUsage, PoolUsage, Surpluses, WaitingRun } from './pool-shares.ts'
import type { PoolMode } from './pool.ts'

/** A ready operator task as the dispatch policy sees it. */
export interface ReadyTask {
  readonly runId: string
  readonly ordinal: number
  readonly executor: string
  readonly readyAt: Instant
}

/** The policy of an installation that uses no pools: everything is sent at once, first in, first out. */
export function chooseDispatch<T extends ReadyTask>(ready: readonly T[]): readonly T[] {
  return ready.toSorted((a, b) => a.readyAt - b.readyAt)
}

/**
 * How many operators are sent beyond the slots, so that a slot does not idle while its result travels. Where no slots are
 * known, a few messages wake up autoscalers and feed the workers that tell none.
 */
export const reserveFor = (slots: number): number => (slots === 0 ? 8 : Math.ceil(slots / 4))

type PoolLoad = Pick<PoolUsage, 'pool' | 'running'>
type Ranked = Pick<WaitingRun, 'rank' | 'runId'>

const isNeedy = ({ pool, running }: PoolLoad): boolean => running < pool.minShare
const compareTexts = (a: string, b: string): number => Number(a > b) - Number(a < b)

/** The order of Spark's FairSchedulingAlgorithm: pools below their minimum share, then by load, then by name. */
export function comparePools(a: PoolLoad, b: PoolLoad): number {
  const loadOf = (one: PoolLoad): number => one.running / (isNeedy(one) ? one.pool.minShare : one.pool.weight)
  return (
    Number(isNeedy(b)) - Number(isNeedy(a)) || loadOf(a) - loadOf(b) || compareTexts(a.pool.name, b.pool.name)
  )
}

export const compareRanks = (a: Ranked, b: Ranked): number =>
  a.rank - b.rank || compareTexts(a.runId, b.runId)

/** The order of the runs inside a pool. */
export const compareRuns = (mode: PoolMode, a: WaitingRun, b: WaitingRun): number =>
  (mode === 'fair' ? a.running - b.running : 0) || compareRanks(a, b)

/** Lets one operator of a waiting run be sent. */
export interface SlotGrant {
  readonly demand: Demand
  readonly run: WaitingRun
}

/**
 * The policy of an installation that uses pools. It grants free slots one by one, and orders pools and runs again after
 * each. Schedulers that know the same demands get the same answer.
 */
export function grantSlots(
  usage: readonly ExecutorUsage[],
  surpluses: Surpluses,
  reserveOf: (usage: ExecutorUsage) => number,
  most: number,
): SlotGrant[] {
  const freeByExecutor = new Counts<string>()
  const runningByPool = new Counts<string>()
  const runningByClass = new Counts<string>()
  /** Counts the grants of this call by demand, by waiting run and by run id. */
  const granted = new Counts<Demand | WaitingRun | string>()
  const countRunning = (demand: Demand, count: number): void => {
    runningByPool.add(demand.pool, count)
    if (demand.kind !== null) runningByClass.add(classKey(demand), count)
  }
  const isWaiting = (run: WaitingRun): boolean => granted.of(run) < run.waiting
  const canSend = (demand: Demand): boolean =>
    (demand.kind === null || runningByClass.of(classKey(demand)) < demand.kind.slots) &&
    demand.claims.some(isWaiting)
  const updated = ({ run: { runId, rank, running, waiting } }: SlotGrant): WaitingRun => ({
    runId,
    rank,
    running: running + granted.of(runId),
    waiting,
  })

  function nextOn({ executor, slots, pools }: ExecutorUsage): SlotGrant | undefined {
    if (freeByExecutor.of(executor) <= 0) return undefined
    const belowLimit = pools.filter(({ pool }) => runningByPool.of(pool.name) < (pool.maxRunning ?? Infinity))
    return chooseGrant({ executor, slots, pools: belowLimit })
  }

  /** Chooses a pool, then by the same rule a team in it, and then a run. */
  function chooseGrant({ executor, pools }: ExecutorUsage): SlotGrant | undefined {
    const open = pools
      .map(({ pool, demands, running, share, teams }) => ({
        teams,
        pool,
        share,
        demands: demands.filter(canSend),
        running: running + sumOf(demands, (demand) => granted.of(demand)),
        surplus: Math.round(surpluses.get(surplusKey(executor, pool.name)) ?? 0),
      }))
      .filter(({ demands }) => demands.length > 0)
    const meanSurplus = sumOf(open, ({ surplus }) => surplus) / open.length
    // A pool that has the whole slots of its share, and has lately had more than the others, lets its turn pass.
    const due = open.filter(
      (one) => isNeedy(one) || one.running + 1 <= one.share || one.surplus <= meanSurplus,
    )
    const first = firstOf(due, comparePools)
    if (first === undefined) return undefined
    if (first.teams !== undefined) return chooseGrant(first.teams)
    const grants = first.demands.flatMap((demand) =>
      demand.claims.filter(isWaiting).map((run) => ({ demand, run })),
    )
    return firstOf(grants, (a, b) => compareRuns(first.pool.mode, updated(a), updated(b)))
  }

  for (const ofExecutor of usage) {
    const { executor, slots, pools } = ofExecutor
    const demands = pools.flatMap((pool) => pool.demands)
    const taken = countFitting(demands, ({ running }) => running)
    // Operators that wait for resources may use up the reserve, but must not keep others from an idle slot.
    const moving = countFitting(demands, ({ running, blocked }) => running - blocked)
    freeByExecutor.set(executor, Math.max(slots + reserveOf(ofExecutor) - taken, slots - moving))
    for (const demand of demands) countRunning(demand, demand.running)
  }
  const grants: SlotGrant[] = []
  while (grants.length < most) {
    // The limit of a pool spans the executors, so the oldest run goes first among them.
    const next = usage.flatMap((ofExecutor) => nextOn(ofExecutor) ?? [])
    const grant = firstOf(next, (a, b) => compareRanks(a.run, b.run))
    if (grant === undefined) break
    freeByExecutor.add(grant.demand.executor, -1)
    countRunning(grant.demand, 1)
    for (const key of [grant.demand, grant.run, grant.run.runId]) granted.add(key, 1)
    grants.push(grant)
  }
  return grants
}

const classKey = ({ executor, kind }: Demand): string => `${executor}/${kind?.key ?? ''}`

const firstOf = <T>(items: readonly T[], compare: (a: T, b: T) => number): T | undefined =>
  items.length === 0 ? undefined : items.reduce((best, item) => (compare(item, best) < 0 ? item : best))

class Counts<Key> extends Map<Key, number> {
  of(key: Key): number {
    return this.get(key) ?? 0
  }

  add(key: Key, count: number): void {
    this.set(key, this.of(key) + count)
  }
}
