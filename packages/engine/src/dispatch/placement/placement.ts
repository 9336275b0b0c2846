import type { WorkerEvent } from '@celeriac/contracts'
import { chooseWorker, homeOf, localityWaitMs, timesItFits } from '@celeriac/core'
import type { Instant, PlanOperator, Run } from '@celeriac/core'
import { Assignments, type PlacementDeps } from './assignments.ts'
import { Offers } from './offers.ts'
import { laneKey, Lanes, taskOf, type Unplaced } from './unplaced.ts'

const roundMs = 100
const sweepMs = 5_000
/** A scheduler that has just started listens this long before it believes that no worker declares resources. */
const listenMs = 1_500

/**
 * Finds workers for the ready operators that ask for resources or whose inputs a host holds.
 *
 *   outbox ─▶ lane ── chooseWorker ─┬─▶ assigned ─┬─▶ the worker leases and starts it
 *              ▲                    │             └─▶ declined, or the worker is gone ─┐
 *              │                    └─▶ back to the outbox, for the shared queue       │
 *              └───────────────────────────────────────────────────────────────────────┘
 *
 * All this while the task is `ready`, so nothing here is stored: the next owner of the run places it anew.
 */
export class Placement {
  readonly offers: Offers
  readonly #deps: PlacementDeps
  readonly #lanes = new Lanes()
  readonly #assignments: Assignments
  /** These attempts are on their way back to the outbox. */
  readonly #shared = new Map<string, Unplaced>()
  readonly #toldNowhere = new WeakSet<Unplaced>()
  readonly #toldUndeclared = new Set<string>()
  #listenedAt: Instant = Infinity
  #sweptAt: Instant = 0
  #next: { readonly delayMs: number; readonly cancel: () => void } | null = null
  #isStopped = false

  constructor(deps: PlacementDeps) {
    this.#deps = deps
    this.offers = new Offers(deps.clock)
    this.#assignments = new Assignments(deps, this.offers, {
      onReturned: (entry) => {
        entry.declines += 1
        this.#lanes.add(entry)
      },
      onUnsendable: (entry) => this.#share(entry),
    })
  }

  start(): void {
    this.#listenedAt = this.#deps.clock.now() + listenMs
  }

  stop(): void {
    this.#isStopped = true
    this.#next?.cancel()
  }

  heard(event: WorkerEvent): void {
    this.offers.heard(event)
    if (event.offer !== undefined) this.#planRound(0)
  }

  /** Tells how many operators like this one the fleet runs at once, or null if only slots limit that. */
  laneOf(operator: PlanOperator): { readonly key: string; readonly slots: number } | null {
    const { resources, executor } = operator
    if (resources === undefined || !this.offers.isDeclared(executor, resources)) return null
    let slots = 0
    for (const offer of this.offers.serving(executor))
      slots += Math.min(timesItFits(resources, offer.capacity), offer.slots.get(executor)?.all ?? 0)
    return { key: laneKey(operator), slots }
  }

  /** Takes charge of a ready task, or returns false if it belongs in the shared queue. */
  takes(run: Run, ordinal: number): boolean {
    const operator = run.plan.operators[ordinal]
    if (operator === undefined || (operator.resources === undefined && this.offers.isEmpty)) return false
    const attemptId = run.tasks[ordinal]?.attemptId ?? null
    if (operator.resources !== undefined && !this.#countsResources(operator))
      this.#tellUndeclared(run, operator)
    if (attemptId === null || this.#shared.delete(attemptId)) return false
    if (this.#lanes.has(attemptId) || this.#assignments.isOpen(attemptId)) return true
    // A job on a compute platform reads from the store, wherever its worker is.
    const home = operator.executor === 'dc' ? null : homeOf(run, ordinal)
    if (home === null && !this.#countsResources(operator)) return false
    const since = this.#deps.clock.now()
    this.#lanes.add({
      runId: run.head.id,
      attemptId,
      operator,
      lane: laneKey(operator),
      home,
      since,
      declines: 0,
    })
    this.#planRound(0)
    return true
  }

  /** Whether the next owner of the run could place this ready task without running it twice. */
  isSettled(runId: string, ordinal: number): boolean {
    const attemptId = this.#deps.cache.get(runId)?.run.tasks[ordinal]?.attemptId ?? ''
    return this.#lanes.has(attemptId) || this.#assignments.isListed(attemptId)
  }

  #countsResources({ resources, executor }: PlanOperator): boolean {
    return resources !== undefined && (this.offers.isDeclared(executor, resources) || this.#isNew)
  }

  get #isNew(): boolean {
    return this.#deps.clock.now() < this.#listenedAt
  }

  #planRound(delayMs: number): void {
    const isIdle = this.#lanes.size + this.#assignments.size + this.#shared.size === 0
    if (this.#isStopped || isIdle || (this.#next !== null && this.#next.delayMs <= delayMs)) return
    this.#next?.cancel()
    this.#next = { delayMs, cancel: this.#deps.clock.after(delayMs, () => this.#round()) }
  }

  #round(): void {
    const { broker, workers, clock } = this.#deps
    this.#next = null
    // The silence of workers says nothing to a scheduler that cannot hear them.
    if (broker.state !== 'open' || workers?.isListening === false) this.start()
    else {
      if (clock.now() - this.#sweptAt > sweepMs) this.#sweep()
      this.#assignments.review()
      this.#lanes.drain((entry) => this.#place(entry))
    }
    this.#planRound(roundMs)
  }

  /** Forgets what was cancelled while it waited behind others. */
  #sweep(): void {
    this.#sweptAt = this.#deps.clock.now()
    this.#lanes.keepOnly((entry) => this.#isReady(entry))
    for (const [attemptId, entry] of this.#shared) if (!this.#isReady(entry)) this.#shared.delete(attemptId)
  }

  #isReady(entry: Unplaced): boolean {
    return taskOf(entry, this.#deps.cache)?.state === 'ready'
  }

  /** Returns false if the attempt has to stay in its lane. */
  #place(entry: Unplaced): boolean {
    const { runId, attemptId, operator, lane, home, since, declines } = entry
    const run = this.#deps.cache.get(runId)?.run
    if (run === undefined || !this.#isReady(entry) || this.#deps.isHeld(runId, operator.ordinal)) return true
    const offers = this.offers.serving(operator.executor)
    // The previous owner of the run may have assigned it.
    const holder = offers.find(({ attempts }) => attempts.has(attemptId))
    if (holder !== undefined) {
      this.#assignments.send(entry, run, { worker: holder.worker, isInLine: true, waitMs: roundMs })
      return true
    }
    const demand = this.#countsResources(operator) ? (operator.resources ?? null) : null
    if (demand !== null && this.#assignments.isStalled(lane)) return false
    const levelWaitMs = home === null ? 0 : localityWaitMs(home.bytes, this.#assignments.usualMs(run, entry))
    const request = { demand, home, levelWaitMs, waitedMs: this.#deps.clock.now() - since, declines }
    const choice = chooseWorker(request, this.#assignments.candidates(offers, entry))
    if (choice.kind === 'assigned') this.#assignments.send(entry, run, choice)
    else if (choice.kind === 'shared') this.#share(entry)
    else if (choice.kind === 'fits_nowhere') this.#tellNowhere(entry)
    return choice.kind === 'assigned' || choice.kind === 'shared'
  }

  #tellNowhere(entry: Unplaced): void {
    if (this.#isNew || this.#toldNowhere.has(entry)) return
    this.#toldNowhere.add(entry)
    const { id, executor, resources } = entry.operator
    const fields = { run_id: entry.runId, operator_id: id, executor, resources }
    this.#deps.logger.warn(fields, 'the operator fits on no worker; it waits for one')
  }

  #tellUndeclared({ head }: Run, { id, executor }: PlanOperator): void {
    if (this.#toldUndeclared.has(executor)) return
    this.#toldUndeclared.add(executor)
    const fields = { run_id: head.id, operator_id: id, executor }
    this.#deps.logger.warn(fields, 'resources are ignored, because no worker of the executor declares any')
  }

  #share(entry: Unplaced): void {
    const task = taskOf(entry, this.#deps.cache)
    if (task === undefined) return
    const { ordinal, attempt } = task
    this.#shared.set(entry.attemptId, entry)
    this.#deps.inbox.send(entry.runId, { type: 'message_lost', ordinal, attempt, from: 'ready' })
  }
}
