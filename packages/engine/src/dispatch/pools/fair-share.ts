import type { PoolReport } from '@celeriac/contracts'
import { accrueSurpluses, defaultTeam, grantSlots, measureUsage } from '@celeriac/core'
import type { Demand, ExecutorUsage, Instant, Surpluses } from '@celeriac/core'
import type { DispatchDeps } from '../ready-attempt.ts'
import type { Capacity } from './capacity.ts'
import { addUp, PeerReports } from './peer-reports.ts'
import { PoolQueues, type PoolEntry, type PoolQueue } from './pool-queues.ts'
import { sizeReserve, type Throughput } from './throughput.ts'

/** One call of the policy grants at most this many slots, so it needs to know only as many runs of each queue. */
const grantsPerRound = 32
/** An operator under a limit is known to the peers for this long before it is sent, so that two do not take one slot. */
const noticeMs = 200
/** An operator with resources is blocked if it has not started this long after its turn. */
const blockedMs = 1_000

type FairShareDeps = Pick<DispatchDeps, 'clock' | 'name' | 'ownership'>

/** Runs core's policy on the demands of all schedulers, and takes the slots granted to this one. It does no I/O. */
export class FairShare {
  readonly queues: PoolQueues
  readonly peers = new PeerReports()
  /** The usage that the last call of `grant` left behind. */
  usage: readonly ExecutorUsage[] = []
  readonly #deps: FairShareDeps
  readonly #capacity: Capacity
  #grantedAt: Instant = 0
  #surpluses: Surpluses = new Map()
  #reportedSurpluses: PoolReport['leads'] = []

  constructor(deps: FairShareDeps, capacity: Capacity) {
    this.#deps = deps
    this.#capacity = capacity
    this.queues = new PoolQueues(deps.clock, capacity)
  }

  /** Returns the attempts whose turn has come. They count as sent from now on. */
  grant(): PoolEntry[] {
    const { clock, ownership } = this.#deps
    const { poolOf, slotsOf } = this.#capacity
    const now = clock.now()
    this.#surpluses = accrueSurpluses(this.#surpluses, this.usage, Math.max(0, now - this.#grantedAt))
    this.#grantedAt = now
    const peers = this.peers.live(now)
    // With peers the surpluses count as they were reported, or each scheduler might leave a slot to the other.
    const surpluses =
      peers.length === 0
        ? this.#surpluses
        : addUp([this.#reportedSurpluses, ...peers.map((peer) => peer.leads)])
    const throughputs = [...this.#throughputs(), ...peers.flatMap((peer) => peer.paces)]
    const reserveOf = (usage: ExecutorUsage): number =>
      sizeReserve(throughputs, usage, this.#capacity.workersOf(usage.executor))
    const isComplete = this.peers.isComplete(ownership.owned(), ownership.served, now)
    const isLimited = (pool: string): boolean => poolOf(pool).maxRunning !== null
    const withheldIfUnsure = (demand: Demand): Demand =>
      isComplete || !isLimited(demand.pool) ? demand : { ...demand, claims: [] }
    const admitted: PoolEntry[] = []
    for (;;) {
      const own = new Map(this.queues.all().map((queue) => [this.#demandOf(queue), queue]))
      const demands = [...own.keys(), ...peers.flatMap((peer) => peer.demands)]
      this.usage = measureUsage(demands.map(withheldIfUnsure), poolOf, slotsOf)
      const before = admitted.length
      for (const { demand, run } of grantSlots(this.usage, surpluses, reserveOf, grantsPerRound)) {
        const entry = own.get(demand)?.nextOf(run)
        if (entry === undefined) continue
        if (peers.length > 0 && isLimited(demand.pool) && now - entry.since < noticeMs) continue
        this.queues.move(entry, 'sent')
        admitted.push(entry)
      }
      if (admitted.length === before) return admitted
    }
  }

  /**
   * Holds those attempts again that have had their turn and fit on no worker, so that they take nothing from the limit or
   * the share of their pool. Returns the first of each queue that fits nowhere.
   */
  holdUnfitting(): PoolEntry[] {
    return this.queues.all().flatMap((queue) => {
      if (!this.#fitsNowhere(queue)) return []
      for (const entry of queue.entries.sent)
        if (entry.run.tasks[entry.ordinal]?.state === 'ready') this.queues.move(entry, 'held')
      return queue.entries.held.values().next().value ?? []
    })
  }

  /** Makes the report for the peers, which the caller must send. */
  report(): PoolReport {
    this.#reportedSurpluses = Array.from(this.#surpluses, ([key, surplus]) => [key, Math.round(surplus)])
    return {
      name: this.#deps.name,
      partitions: this.#deps.ownership.owned(),
      demands: this.queues.all().map((queue) => this.#demandOf(queue)),
      leads: this.#reportedSurpluses,
      paces: this.#throughputs(),
    }
  }

  /** A queue that is paused or fits nowhere cannot get into the reserve, and so is no reason to keep it small. */
  #throughputs(): Throughput[] {
    const canMove = (queue: PoolQueue): boolean =>
      this.#capacity.poolOf(queue.pool).maxRunning !== 0 && !this.#fitsNowhere(queue)
    return this.queues.meter.measure(this.queues.all().filter(canMove))
  }

  #fitsNowhere(queue: PoolQueue): boolean {
    return this.#capacity.offers.resourceClassOf(queue)?.slots === 0
  }

  #demandOf(queue: PoolQueue): Demand {
    const { pool, operator, entries } = queue
    const resourceClass = this.#capacity.offers.resourceClassOf(queue)
    const isBlocked = ({ since }: PoolEntry): boolean => this.#deps.clock.now() - since >= blockedMs
    return {
      executor: operator.executor,
      pool,
      team: queue.owner?.team ?? defaultTeam,
      kind: resourceClass,
      running: entries.sent.size + entries.started.size,
      started: entries.started.size,
      blocked: resourceClass === null ? 0 : [...entries.sent].filter(isBlocked).length,
      waiting: entries.held.size,
      claims: queue.firstRuns(this.#capacity.poolOf(pool).mode, grantsPerRound),
    }
  }
}
