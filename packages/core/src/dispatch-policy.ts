import type { Instant } from './json.ts'
import { leadKey, type Leads } from './pool-leads.ts'
import { countFitting, sumOf } from './pool-shares.ts'
import type { Claim, Demand, ExecutorStanding, PoolStanding } from './pool-shares.ts'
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

type Contender = Pick<PoolStanding, 'pool' | 'running'>

const isNeedy = ({ pool, running }: Contender): boolean => running < pool.minShare
const compareTexts = (a: string, b: string): number => Number(a > b) - Number(a < b)

/** The order of Spark's FairSchedulingAlgorithm: pools below their minimum share, then by load, then by name. */
export function comparePools(a: Contender, b: Contender): number {
  const loadOf = (one: Contender): number =>
    one.running / (isNeedy(one) ? one.pool.minShare : one.pool.weight)
  return (
    Number(isNeedy(b)) - Number(isNeedy(a)) || loadOf(a) - loadOf(b) || compareTexts(a.pool.name, b.pool.name)
  )
}

export const compareRanks = (a: Pick<Claim, 'rank' | 'runId'>, b: Pick<Claim, 'rank' | 'runId'>): number =>
  a.rank - b.rank || compareTexts(a.runId, b.runId)

/** The order of the runs inside a pool. */
export const compareClaims = (mode: PoolMode, a: Claim, b: Claim): number =>
  (mode === 'fair' ? a.running - b.running : 0) || compareRanks(a, b)

export interface Contest {
  readonly standings: readonly ExecutorStanding[]
  readonly leads: Leads
  readonly reserveOf: (standing: ExecutorStanding) => number
}

/**
 * The policy of an installation that uses pools. It gives out free places one by one, orders pools and runs anew after each,
 * and returns the claim that each place goes to. Schedulers that know the same demands get the same answer.
 */
export function assignSlots(contest: Contest, most: number): Claim[] {
  const round = new Round(contest)
  const granted: Claim[] = []
  while (granted.length < most) {
    // The limit of a pool spans the executors, so the oldest claim goes first among them.
    const turns = contest.standings.flatMap((standing) => round.nextOn(standing) ?? [])
    const turn = firstOf(turns, (a, b) => compareRanks(a.claim, b.claim))
    if (turn === undefined) break
    round.grant(turn)
    granted.push(turn.claim)
  }
  return granted
}

function firstOf<T>(items: readonly T[], compare: (a: T, b: T) => number): T | undefined {
  return items.length === 0
    ? undefined
    : items.reduce((best, item) => (compare(item, best) < 0 ? item : best))
}

interface Turn {
  readonly demand: Demand
  readonly claim: Claim
}

class Counts<Key> extends Map<Key, number> {
  of(key: Key): number {
    return this.get(key) ?? 0
  }

  add(key: Key, count = 1): void {
    this.set(key, this.of(key) + count)
  }
}

const kindKey = ({ executor, kind }: Demand): string => `${executor}/${kind?.key ?? ''}`

/** The counts that change while one call of `assignSlots` gives places out. */
class Round {
  readonly #leads: Leads
  readonly #freeByExecutor = new Counts<string>()
  readonly #runningByPool = new Counts<string>()
  readonly #runningByKind = new Counts<string>()
  readonly #grantedByRun = new Counts<string>()
  readonly #granted = new Counts<Demand | Claim>()

  constructor({ standings, leads, reserveOf }: Contest) {
    this.#leads = leads
    for (const standing of standings) {
      const demands = standing.pools.flatMap((pool) => pool.demands)
      const taken = countFitting(demands, ({ running }) => running)
      // Operators that wait for resources may use up the reserve, but must not keep others from an idle slot.
      const moving = countFitting(demands, ({ running, blocked }) => running - blocked)
      const free = Math.max(standing.slots + reserveOf(standing) - taken, standing.slots - moving)
      this.#freeByExecutor.set(standing.executor, free)
      for (const demand of demands) this.#countRunning(demand, demand.running)
    }
  }

  nextOn({ executor, pools }: ExecutorStanding): Turn | undefined {
    if (this.#freeByExecutor.of(executor) <= 0) return undefined
    const open = pools
      .filter(({ pool }) => this.#runningByPool.of(pool.name) < (pool.maxRunning ?? Infinity))
      .map(({ pool, demands, running, share }) => ({
        pool,
        share,
        demands: demands.filter((demand) => this.#isOpen(demand)),
        running: running + sumOf(demands, (demand) => this.#granted.of(demand)),
        lead: Math.round(this.#leads.get(leadKey(executor, pool.name)) ?? 0),
      }))
      .filter(({ demands }) => demands.length > 0)
    const meanLead = sumOf(open, ({ lead }) => lead) / open.length
    // A pool that has the whole slots of its share, and has lately had more than the others, lets its turn pass.
    const due = open.filter((one) => isNeedy(one) || one.running + 1 <= one.share || one.lead <= meanLead)
    const first = firstOf(due, comparePools)
    return first && this.#nextIn(first.pool.mode, first.demands)
  }

  grant({ demand, claim }: Turn): void {
    this.#freeByExecutor.add(demand.executor, -1)
    this.#countRunning(demand, 1)
    this.#grantedByRun.add(claim.runId)
    this.#granted.add(demand)
    this.#granted.add(claim)
  }

  #nextIn(mode: PoolMode, demands: readonly Demand[]): Turn | undefined {
    const turns = demands.flatMap((demand) =>
      demand.claims.filter((claim) => this.#waits(claim)).map((claim) => ({ demand, claim })),
    )
    const current = ({ claim: { runId, rank, running, waiting } }: Turn): Claim => ({
      runId,
      rank,
      running: running + this.#grantedByRun.of(runId),
      waiting,
    })
    return firstOf(turns, (a, b) => compareClaims(mode, current(a), current(b)))
  }

  #isOpen(demand: Demand): boolean {
    const fits = demand.kind === null || this.#runningByKind.of(kindKey(demand)) < demand.kind.slots
    return fits && demand.claims.some((claim) => this.#waits(claim))
  }

  #waits(claim: Claim): boolean {
    return this.#granted.of(claim) < claim.waiting
  }

  #countRunning(demand: Demand, count: number): void {
    this.#runningByPool.add(demand.pool, count)
    if (demand.kind !== null) this.#runningByKind.add(kindKey(demand), count)
  }
}
