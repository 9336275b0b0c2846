import { poolNameOf, priorityOf, type Clock, type OperatorTask } from '@celeriac/core'
import { laneKey } from '../placement/unplaced.ts'
import type { CachedRun, CacheWatcher } from '../../runs/run-cache.ts'
import { Pace } from './pace.ts'
import { PoolLine, type Ticket } from './pool-line.ts'

/**
 * An index of the attempts in the run cache, by pool. A ticket exists only while its task is `ready`, `queued` or `running`
 * there. So whatever ends an attempt frees its slot, be it a result, a cancel, an expired lease or a lost partition.
 */
export class PoolLedger implements CacheWatcher {
  readonly pace: Pace
  readonly #clock: Clock
  readonly #isLimited: (pool: string) => boolean
  readonly #lines = new Map<string, PoolLine>()
  readonly #tickets = new Map<string, Map<number, Ticket>>()
  #revision = 0

  constructor(clock: Clock, isLimited: (pool: string) => boolean) {
    this.#isLimited = isLimited
    this.#clock = clock
    this.pace = new Pace(clock)
  }

  /** Grows with every change. */
  get revision(): number {
    return this.#revision
  }

  lines(): PoolLine[] {
    for (const [key, line] of this.#lines) if (line.isEmpty) this.#lines.delete(key)
    return [...this.#lines.values()]
  }

  ticketOf(runId: string, ordinal: number): Ticket | undefined {
    return this.#tickets.get(runId)?.get(ordinal)
  }

  /** Puts a task into its line. Plain tasks take no slots of ours, so they get a ticket only in a pool with a limit. */
  issue(
    { run, acceptedAt }: CachedRun,
    { ordinal, attempt }: Pick<OperatorTask, 'ordinal' | 'attempt'>,
    phase: Ticket['phase'],
  ): void {
    const operator = run.plan.operators[ordinal]
    if (operator === undefined) return
    const pool = poolNameOf(run, operator)
    if (operator.task !== undefined && !this.#isLimited(pool)) return
    // Resources separate the lines even while no worker declares any, because one may do so later.
    const key = `${pool}/${laneKey(operator)}`
    const line = this.#lines.get(key) ?? new PoolLine(pool, operator, this.lines())
    this.#lines.set(key, line)
    const rank = acceptedAt - 1_000 * priorityOf(run, operator)
    this.#add({ run, operator, attempt, runId: run.head.id, rank, since: this.#clock.now(), line, phase })
  }

  move(ticket: Ticket, phase: Ticket['phase']): void {
    this.#remove(ticket)
    this.#add({ ...ticket, phase, since: this.#clock.now() })
  }

  taskChanged(cached: CachedRun, task: OperatorTask): void {
    const ticket = this.ticketOf(cached.run.head.id, task.ordinal)
    if (ticket !== undefined) {
      if (task.state === 'ready' && ticket.phase === 'held' && ticket.attempt === task.attempt) return
      this.#remove(ticket)
      if (task.state === 'succeeded') this.pace.ended(ticket.operator, task)
    }
    // A task that became ready gets its ticket from the outbox, once it is stored.
    if (task.state === 'queued') this.issue(cached, task, 'sent')
    else if (task.state === 'running') this.issue(cached, task, 'started')
  }

  runRemoved(runId: string): void {
    for (const ticket of this.#tickets.get(runId)?.values() ?? []) this.#remove(ticket)
    this.#tickets.delete(runId)
  }

  #add(ticket: Ticket): void {
    const ofRun = this.#tickets.get(ticket.runId) ?? new Map<number, Ticket>()
    this.#tickets.set(ticket.runId, ofRun.set(ticket.operator.ordinal, ticket))
    ticket.line.add(ticket)
    this.#revision++
  }

  #remove(ticket: Ticket): void {
    this.#tickets.get(ticket.runId)?.delete(ticket.operator.ordinal)
    ticket.line.remove(ticket)
    this.#revision++
  }
}
