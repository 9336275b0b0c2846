import { decodePoolReport, encodePoolReport } from '@celeriac/contracts'
import { chooseDispatch, messageOf } from '@celeriac/core'
import type { Delivery, ExecutorUsage, Instant, PoolChoice } from '@celeriac/core'
import { Loop } from '@celeriac/runtime'
import type { Offers } from '../placement/offers.ts'
import type { DispatchDeps, PassOn, ReadyAttempt } from '../ready-attempt.ts'
import { Capacity } from './capacity.ts'
import { FairShare } from './fair-share.ts'

/** New workers and changed pools take effect within this time. */
const tickMs = 250
/** Peers hear of a change after the shortest pause, and get a sign of life after the longest. */
const reportMs = { shortest: 5, longest: 750 } as const

/**
 * The pool stage. It holds attempts until their pool is granted a slot, and keeps nothing until pools or teams are in use.
 *
 * Schedulers exchange reports and run the same policy on them. Reports are hints: schedulers that disagree for a moment
 * send a little too much or too little, and the workers' slots remain the hard limit.
 */
export class Pools {
  readonly #deps: DispatchDeps
  readonly #capacity: Capacity
  readonly #onAdmitted: PassOn
  readonly #ticks = new Loop()
  readonly #warnedOf = new WeakSet<ReadyAttempt>()
  /** Null until pools are in use. */
  #fairShare: FairShare | null = null
  #reported: { readonly revision: number; readonly at: Instant } = { revision: 0, at: -Infinity }
  #isReportDue = false
  #pauses = 0

  constructor(deps: DispatchDeps, offers: Offers, onAdmitted: PassOn) {
    this.#deps = deps
    this.#capacity = new Capacity(deps, offers)
    this.#onAdmitted = onAdmitted
  }

  get usage(): readonly ExecutorUsage[] | null {
    return this.#fairShare?.usage ?? null
  }

  holds(runId: string, ordinal: number): boolean {
    return this.#fairShare?.queues.find(runId, ordinal)?.phase === 'held'
  }

  hasAdmitted(runId: string, ordinal: number): boolean {
    return this.#fairShare?.queues.find(runId, ordinal)?.phase === 'sent'
  }

  /** Returns the attempts that may be sent now, including those held earlier whose turn has come. */
  admit(ready: readonly ReadyAttempt[]): readonly ReadyAttempt[] {
    if (this.#fairShare === null && !this.#capacity.isShared && !ready.some(namesPool))
      return chooseDispatch(ready)
    const { queues } = this.#activate()
    const passing = ready.filter((attempt) => {
      const { runId, ordinal } = attempt
      const cached = this.#deps.cache.get(runId)
      if (cached !== undefined && queues.find(runId, ordinal) === undefined)
        queues.add(cached, attempt, 'held')
      return !this.holds(runId, ordinal)
    })
    return [...passing, ...this.#grant()]
  }

  /** Is given every broadcast among the schedulers, which includes this one's own beat once a second. */
  heard(delivery: Delivery): void {
    if (this.#capacity.isShared) this.#activate()
    const report = decodePoolReport(delivery)
    if (report === null || report.name === this.#deps.name) return
    // A scheduler that went on sending everything would crowd out those that hold their operators back.
    if (report.demands.length > 0) this.#activate()
    // mutation point: peers-not-counted
    this.#fairShare?.peers.heard(report, this.#deps.clock.now())
    this.#release()
  }

  /** Lets nothing go until the returned function is called, so that a partition can be handed over with nothing under way. */
  pause(): () => void {
    this.#pauses++
    return () => void this.#pauses--
  }

  /** The last report names no partition, so the peers stop leaving slots to this scheduler. */
  async stop(): Promise<void> {
    this.pause()
    this.#report()
    await this.#ticks.stop()
  }

  #activate(): FairShare {
    if (this.#fairShare !== null) return this.#fairShare
    const { cache, clock, logger } = this.#deps
    const fairShare = (this.#fairShare = new FairShare(this.#deps, this.#capacity))
    cache.watch(fairShare.queues)
    this.#capacity.refresh()
    this.#ticks.start(clock, 0, () => {
      this.#capacity.refresh()
      // Placement never sees a held attempt, and so cannot warn of it.
      for (const entry of fairShare.holdUnfitting()) {
        if (this.#warnedOf.has(entry)) continue
        this.#warnedOf.add(entry)
        const { id, executor, resources } = entry.operator
        const fields = { run_id: entry.runId, operator_id: id, executor, resources, pool: entry.queue.pool }
        logger.warn(fields, 'the operator fits on no worker; its pool holds it until there is one')
      }
      if (clock.now() - this.#reported.at >= reportMs.longest) this.#report()
      this.#release()
      return tickMs
    })
    logger.info({}, 'pools or teams are in use; operators are sent as slots become free')
    return fairShare
  }

  #release(): void {
    const admitted = this.#grant()
    if (admitted.length > 0) this.#onAdmitted(admitted)
  }

  #grant(): readonly ReadyAttempt[] {
    if (this.#fairShare === null || this.#pauses > 0) return []
    const admitted = this.#fairShare.grant()
    const { clock } = this.#deps
    const { queues, peers } = this.#fairShare
    if (
      !this.#isReportDue &&
      queues.revision !== this.#reported.revision &&
      peers.live(clock.now()).length > 0
    ) {
      this.#isReportDue = true
      clock.after(reportMs.shortest, () => {
        this.#isReportDue = false
        this.#report()
        this.#release()
      })
    }
    return admitted
  }

  #report(): void {
    const { broker, topology, clock, logger } = this.#deps
    if (this.#fairShare === null || this.#ticks.signal.aborted) return
    this.#reported = { revision: this.#fairShare.queues.revision, at: clock.now() }
    if (broker.state !== 'open') return
    broker
      .publish([encodePoolReport(topology.liveExchange, this.#fairShare.report())])
      .catch((error: unknown) => logger.warn({ err: messageOf(error) }, 'report of the pools not sent'))
  }
}

const chooses = ({ pool, priority }: PoolChoice): boolean => pool !== undefined || priority !== undefined

const namesPool = ({ run, operator }: ReadyAttempt): boolean =>
  chooses(run.head) || chooses(run.plan) || chooses(operator)
