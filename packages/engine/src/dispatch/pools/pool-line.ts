import { compareClaims, compareRanks } from '@celeriac/core'
import type { Claim, Instant, PlanOperator, PoolMode, Run } from '@celeriac/core'

/** An attempt that waits for its turn or has had it. */
export interface Ticket {
  readonly run: Run
  readonly operator: PlanOperator
  readonly attempt: number
  readonly runId: string
  readonly rank: Instant
  /** When it entered its phase. */
  readonly since: Instant
  readonly line: PoolLine
  readonly phase: 'held' | 'sent' | 'started'
}

/** The held tickets of one run and rank, in the order in which they became ready. */
interface Group {
  readonly runId: string
  readonly rank: Instant
  readonly tickets: Set<Ticket>
}

/** This scheduler's tickets of one pool that ask the same of the same executor. */
export class PoolLine {
  readonly pool: string
  /** Any operator of the line. It stands for the executor and the resources of all of them. */
  readonly operator: PlanOperator
  readonly tickets = { held: new Set<Ticket>(), sent: new Set<Ticket>(), started: new Set<Ticket>() }
  readonly #groups: Group[] = []
  readonly #runningByRun: Map<string, number>
  readonly #heldByAlgorithm = new Map<string, number>()

  /** Lines of the same pool and executor count together what a run has in flight, since its share spans them. */
  constructor(pool: string, operator: PlanOperator, others: readonly PoolLine[]) {
    const sibling = others.find((line) => line.pool === pool && line.operator.executor === operator.executor)
    this.#runningByRun = sibling === undefined ? new Map() : sibling.#runningByRun
    this.pool = pool
    this.operator = operator
  }

  get isEmpty(): boolean {
    const { held, sent, started } = this.tickets
    return held.size + sent.size + started.size === 0
  }

  get heldAlgorithms(): string[] {
    return [...this.#heldByAlgorithm.keys()]
  }

  add(ticket: Ticket): void {
    const { runId, rank, phase } = ticket
    this.tickets[phase].add(ticket)
    if (phase !== 'held') return count(this.#runningByRun, runId, 1)
    count(this.#heldByAlgorithm, ticket.operator.algoName, 1)
    const { index, group } = this.#find(ticket)
    if (group === undefined) this.#groups.splice(index, 0, { runId, rank, tickets: new Set([ticket]) })
    else group.tickets.add(ticket)
  }

  remove(ticket: Ticket): void {
    this.tickets[ticket.phase].delete(ticket)
    if (ticket.phase !== 'held') return count(this.#runningByRun, ticket.runId, -1)
    count(this.#heldByAlgorithm, ticket.operator.algoName, -1)
    const { index, group } = this.#find(ticket)
    group?.tickets.delete(ticket)
    if (group?.tickets.size === 0) this.#groups.splice(index, 1)
  }

  /** The ticket that a place for this claim goes to. */
  nextOf(claim: Claim): Ticket | undefined {
    return this.#find(claim).group?.tickets.values().next().value
  }

  /** Lists the first claims in the order of the pool. */
  claims(mode: PoolMode, most: number): Claim[] {
    const claims: Claim[] = []
    let unbeatable = 0
    for (const { runId, rank, tickets } of this.#groups) {
      const running = this.#runningByRun.get(runId) ?? 0
      claims.push({ runId, rank, running, waiting: tickets.size })
      if ((mode === 'fifo' || running === 0) && ++unbeatable === most) break
    }
    return claims.toSorted((a, b) => compareClaims(mode, a, b)).slice(0, most)
  }

  /** Finds a group by bisection, or the index at which it belongs. */
  #find(sought: Pick<Claim, 'rank' | 'runId'>): { index: number; group?: Group } {
    let low = 0
    let high = this.#groups.length
    while (low < high) {
      const index = (low + high) >>> 1
      const group = this.#groups[index] as Group
      const order = compareRanks(group, sought)
      if (order === 0) return { index, group }
      if (order < 0) low = index + 1
      else high = index
    }
    return { index: low }
  }
}

function count(counts: Map<string, number>, key: string, by: number): void {
  const sum = (counts.get(key) ?? 0) + by
  if (sum === 0) counts.delete(key)
  else counts.set(key, sum)
}
