/**
 * Stands between `ready` and the broker. Until pools are in use it lets everything through and keeps nothing.
 *
 *   outbox ── admit ──▶ ledger ──┐                      ┌──▶ own places: back to the outbox
 *   peers ─── reports ───────────┼──▶ dispatch policy ──┤
 *   workers ─ slots ─────────────┘                      └──▶ places of peers: they come to the same result
 *
 * A held operator is a `ready` row, so a crash loses nothing: the next owner holds it anew. Reports are hints. Schedulers
 * that disagree for a moment send a little too much or too little, and the workers' slots remain the hard limit.
 */
import { decodePoolReport, encodePoolReport, type SlotCounts } from '@celeriac/contracts'
import {
  chooseDispatch,
  messageOf,
  plainTaskExecutor,
  poolDefaults,
  sumOf,
  type Delivery,
  type ExecutorStanding,
  type Instant,
  type Pool,
  type PoolChoice,
} from '@celeriac/core'
import { Loop } from '@celeriac/runtime'
import type { EngineDeps } from '../../engine-deps.ts'
import type { ReadyAttempt } from '../ready-attempt.ts'
import type { Ownership } from '../../partitions/ownership.ts'
import type { RunCache } from '../../runs/run-cache.ts'
import type { Ticket } from './pool-line.ts'
import { SlotSharing, type KindOf } from './slot-sharing.ts'

/** New workers and changed pools take effect within this time. */
const tickMs = 250
/** Peers hear of a change after the shortest pause, and get a sign of life after the longest. */
const reportMs = { shortest: 5, longest: 750 } as const

type Shared = 'broker' | 'topology' | 'clock' | 'logger' | 'name' | 'poolSources' | 'workers'

export interface PoolGateDeps extends Pick<EngineDeps, Shared> {
  readonly cache: RunCache
  readonly ownership: Ownership
  readonly kindOf: KindOf
  /** Is given the operators whose turn has come between two batches. `admit` then lets them through. */
  readonly onTurn: (tasks: readonly ReadyAttempt[]) => void
}

export class PoolGate {
  readonly #deps: PoolGateDeps
  readonly #ticks = new Loop()
  readonly #warnedOf = new WeakSet<Ticket>()
  /** Null until pools are in use. */
  #sharing: SlotSharing | null = null
  #slots: Readonly<Record<string, SlotCounts>> = {}
  #queuesOfWorkers: readonly (readonly string[])[] = []
  #told: { readonly revision: number; readonly at: Instant } = { revision: 0, at: -Infinity }
  #isReportDue = false
  #pauses = 0

  constructor(deps: PoolGateDeps) {
    this.#deps = deps
  }

  /** Where the pools stand over all schedulers, or null while pools are not in use. */
  get standings(): readonly ExecutorStanding[] | null {
    return this.#sharing?.standings ?? null
  }

  readonly holds = (runId: string, ordinal: number): boolean =>
    this.#sharing?.ledger.ticketOf(runId, ordinal)?.phase === 'held'

  /** Takes what a batch has made ready, and returns all that may be sent now, which includes operators held before. */
  admit(ready: readonly ReadyAttempt[]): readonly ReadyAttempt[] {
    if (this.#sharing === null && !this.#hasPools && !ready.some(namesPool)) return chooseDispatch(ready)
    const { ledger } = this.#begin()
    const passing = ready.filter((task) => {
      const { runId, ordinal } = task
      const cached = this.#deps.cache.get(runId)
      if (cached !== undefined && ledger.ticketOf(runId, ordinal) === undefined)
        ledger.issue(cached, task, 'held')
      return !this.holds(runId, ordinal)
    })
    return [...passing, ...this.#decide()]
  }

  /** Is given every broadcast among the schedulers, which includes this one's own beat once a second. */
  heard(delivery: Delivery): void {
    if (this.#hasPools) this.#begin()
    const report = decodePoolReport(delivery)
    if (report === null || report.name === this.#deps.name) return
    // A scheduler that went on sending everything would crowd out those that hold their operators back.
    if (report.demands.length > 0) this.#begin()
    // mutation point: peers-not-counted
    this.#sharing?.peers.heard(report, this.#deps.clock.now())
    this.#release()
  }

  /** Lets nothing go until the returned function is called, so that a partition can be handed over with nothing under way. */
  pause(): () => void {
    this.#pauses++
    return () => void this.#pauses--
  }

  /** The last report names no partition, so the peers stop leaving places to this scheduler. */
  async stop(): Promise<void> {
    this.pause()
    this.#report()
    await this.#ticks.stop()
  }

  get #hasPools(): boolean {
    return (this.#deps.poolSources?.defined().size ?? 0) > 0
  }

  #begin(): SlotSharing {
    if (this.#sharing !== null) return this.#sharing
    const { cache, clock, logger, poolSources } = this.#deps
    const poolOf = (name: string): Pool => poolSources?.defined().get(name) ?? poolDefaults(name)
    const slotsOf = (executor: string): number =>
      // Only the limits of their pools hold plain tasks back.
      executor === plainTaskExecutor
        ? sumOf([...(poolSources?.defined().values() ?? [])], ({ maxRunning }) => maxRunning ?? 0)
        : (this.#slots[executor]?.busy ?? 0) + (this.#slots[executor]?.free ?? 0)
    this.#sharing = new SlotSharing({
      ...this.#deps,
      poolOf,
      slotsOf,
      workersOf: (executor) => this.#workersOf(executor),
    })
    cache.watch(this.#sharing.ledger)
    this.#readFleet()
    this.#ticks.start(clock, 0, () => {
      this.#readFleet()
      for (const ticket of this.#sharing?.holdUnfitting() ?? []) this.#warnOfUnfitting(ticket)
      if (clock.now() - this.#told.at >= reportMs.longest) this.#report()
      this.#release()
      return tickMs
    })
    logger.info({}, 'pools are in use; operators are sent as slots become free')
    return this.#sharing
  }

  /** Placement never sees a held operator, and so cannot warn of it. */
  #warnOfUnfitting(ticket: Ticket): void {
    if (this.#warnedOf.has(ticket)) return
    this.#warnedOf.add(ticket)
    const { id, executor, resources } = ticket.operator
    const fields = { run_id: ticket.runId, operator_id: id, executor, resources, pool: ticket.line.pool }
    this.#deps.logger.warn(fields, 'the operator fits on no worker; its pool holds it until there is one')
  }

  #readFleet(): void {
    this.#slots = this.#deps.poolSources?.slots() ?? {}
    this.#queuesOfWorkers = this.#deps.workers?.live().map(({ queues }) => queues) ?? []
  }

  /** Stock Celery workers tell no queues and take nothing in advance, so all of them count as one. */
  #workersOf(executor: string): number {
    if (!this.#deps.topology.executors.includes(executor)) return 0
    const queue = this.#deps.topology.executorQueue(executor)
    const { length } = this.#queuesOfWorkers.filter((queues) => queues.includes(queue))
    return length + Number(this.#queuesOfWorkers.some((queues) => queues.length === 0))
  }

  #release(): void {
    const granted = this.#decide()
    if (granted.length > 0) this.#deps.onTurn(granted)
  }

  #decide(): ReadyAttempt[] {
    if (this.#sharing === null || this.#pauses > 0) return []
    const granted = this.#sharing.decide()
    const { clock } = this.#deps
    const { ledger, peers } = this.#sharing
    if (!this.#isReportDue && ledger.revision !== this.#told.revision && peers.live(clock.now()).length > 0) {
      this.#isReportDue = true
      clock.after(reportMs.shortest, () => {
        this.#isReportDue = false
        this.#report()
        this.#release()
      })
    }
    return granted.map(attemptOf)
  }

  #report(): void {
    const { broker, topology, clock, logger } = this.#deps
    if (this.#sharing === null || this.#ticks.signal.aborted) return
    this.#told = { revision: this.#sharing.ledger.revision, at: clock.now() }
    if (broker.state !== 'open') return
    broker
      .publish([encodePoolReport(topology.liveExchange, this.#sharing.report())])
      .catch((error: unknown) => logger.warn({ err: messageOf(error) }, 'report of the pools not sent'))
  }
}

const chooses = (choice?: PoolChoice): boolean => choice?.pool !== undefined || choice?.priority !== undefined

const namesPool = ({ run: { head, plan }, ordinal }: ReadyAttempt): boolean =>
  chooses(head) || chooses(plan) || chooses(plan.operators[ordinal])

const attemptOf = ({ run, runId, operator: { ordinal, executor }, attempt }: Ticket): ReadyAttempt => ({
  run,
  runId,
  ordinal,
  executor,
  attempt,
  readyAt: run.tasks[ordinal]?.readyAt ?? 0,
})
