import type { PoolReport } from '@celeriac/contracts'
import {
  assignSlots,
  carryLeads,
  standingsOf,
  type Claim,
  type Contest,
  type Demand,
  type ExecutorStanding,
  type Instant,
  type Leads,
  type OperatorKind,
  type PlanOperator,
  type Pool,
} from '@celeriac/core'
import type { EngineDeps } from '../../engine-deps.ts'
import type { Ownership } from '../../partitions/ownership.ts'
import { reserveAt } from './pace.ts'
import { addUp, PeerReports } from './peer-reports.ts'
import { PoolLedger } from './pool-ledger.ts'
import type { PoolLine, Ticket } from './pool-line.ts'

/** One call of the policy gives out this many places at most, so it needs to know only as many claims of each line. */
const placesPerRound = 32
/** An operator under a limit is known to the peers for this long before it is sent, so that two do not take one place. */
const noticeMs = 200
/** An operator with resources is blocked if it has not started this long after its turn. */
const blockedMs = 1_000

export type KindOf = (operator: PlanOperator) => OperatorKind | null

export interface SlotSharingDeps extends Pick<EngineDeps, 'clock' | 'name'> {
  readonly ownership: Ownership
  readonly poolOf: (name: string) => Pool
  readonly slotsOf: (executor: string) => number
  readonly workersOf: (executor: string) => number
  readonly kindOf: KindOf
}

/** Puts this scheduler's tickets and the reports of its peers before the policy, and takes the places that are its own. */
export class SlotSharing {
  readonly ledger: PoolLedger
  readonly peers = new PeerReports()
  readonly #deps: SlotSharingDeps
  #standings: readonly ExecutorStanding[] = []
  #decidedAt: Instant = 0
  #leads: Leads = new Map()
  #toldLeads: PoolReport['leads'] = []

  constructor(deps: SlotSharingDeps) {
    this.#deps = deps
    this.ledger = new PoolLedger(deps.clock, (pool) => deps.poolOf(pool).maxRunning !== null)
  }

  /** Where the pools stood after the last decision. */
  get standings(): readonly ExecutorStanding[] {
    return this.#standings
  }

  /** Returns the tickets whose turn has come. They count as sent from now on. */
  decide(): Ticket[] {
    const now = this.#deps.clock.now()
    this.#leads = carryLeads(this.#leads, this.#standings, Math.max(0, now - this.#decidedAt))
    this.#decidedAt = now
    const peers = this.peers.live(now)
    // With peers the leads count as they were reported, or each scheduler might leave a place to the other.
    const leads =
      peers.length === 0 ? this.#leads : addUp([this.#toldLeads, ...peers.map((peer) => peer.leads)])
    const paces = [...this.#paces(), ...peers.flatMap((peer) => peer.paces)]
    const terms = {
      leads,
      reserveOf: (standing: ExecutorStanding) =>
        reserveAt(paces, standing, this.#deps.workersOf(standing.executor)),
    }
    const granted: Ticket[] = []
    for (;;) {
      const round = this.#round(peers, terms, now)
      if (round.length === 0) return granted
      granted.push(...round)
    }
  }

  /**
   * Holds those operators again that have had their turn and fit on no worker, so that they take nothing from the limit or
   * the share of their pool. Returns the first of each line that fits nowhere.
   */
  holdUnfitting(): Ticket[] {
    return this.ledger.lines().flatMap(({ operator, tickets }) => {
      if (this.#deps.kindOf(operator)?.slots !== 0) return []
      for (const ticket of tickets.sent)
        if (ticket.run.tasks[ticket.operator.ordinal]?.state === 'ready') this.ledger.move(ticket, 'held')
      return tickets.held.values().next().value ?? []
    })
  }

  /** Makes the report for the peers, which the caller must send. */
  report(): PoolReport {
    this.#toldLeads = Array.from(this.#leads, ([key, lead]) => [key, Math.round(lead)])
    return {
      name: this.#deps.name,
      partitions: this.#deps.ownership.owned(),
      demands: this.ledger.lines().map((line) => this.#demandOf(line)),
      leads: this.#toldLeads,
      paces: this.#paces(),
    }
  }

  /** What is paused or fits nowhere cannot get into the reserve, and so is no reason to keep it small. */
  #paces(): PoolReport['paces'] {
    const { poolOf, kindOf } = this.#deps
    const canMove = ({ pool, operator }: PoolLine): boolean =>
      poolOf(pool).maxRunning !== 0 && kindOf(operator)?.slots !== 0
    return this.ledger.pace.measure(this.ledger.lines().filter(canMove))
  }

  #round(
    peers: readonly PoolReport[],
    { leads, reserveOf }: Omit<Contest, 'standings'>,
    now: Instant,
  ): Ticket[] {
    const { poolOf, slotsOf, ownership } = this.#deps
    const isComplete = this.peers.isComplete(ownership.owned(), ownership.served, now)
    const isLimited = (pool: string): boolean => poolOf(pool).maxRunning !== null
    const lineOf = new Map<Claim, PoolLine>()
    const own = this.ledger.lines().map((line) => {
      const demand = this.#demandOf(line)
      for (const claim of demand.claims) lineOf.set(claim, line)
      return demand
    })
    const demands = [...own, ...peers.flatMap((peer) => peer.demands)]
    const heard = demands.map((demand) =>
      isComplete || !isLimited(demand.pool) ? demand : withoutClaims(demand),
    )
    this.#standings = standingsOf(heard, poolOf, slotsOf)
    return assignSlots({ standings: this.#standings, leads, reserveOf }, placesPerRound).flatMap((claim) => {
      const ticket = lineOf.get(claim)?.nextOf(claim)
      if (ticket === undefined) return []
      if (peers.length > 0 && isLimited(ticket.line.pool) && now - ticket.since < noticeMs) return []
      this.ledger.move(ticket, 'sent')
      return ticket
    })
  }

  #demandOf(line: PoolLine): Demand {
    const { pool, operator, tickets } = line
    const kind = this.#deps.kindOf(operator)
    const isBlocked = ({ since }: Ticket): boolean => this.#deps.clock.now() - since >= blockedMs
    return {
      executor: operator.executor,
      pool,
      kind,
      running: tickets.sent.size + tickets.started.size,
      started: tickets.started.size,
      blocked: kind === null ? 0 : [...tickets.sent].filter(isBlocked).length,
      waiting: tickets.held.size,
      claims: line.claims(this.#deps.poolOf(pool).mode, placesPerRound),
    }
  }
}

const withoutClaims = (demand: Demand): Demand => ({ ...demand, claims: [] })
