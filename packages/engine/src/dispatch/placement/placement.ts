import { chooseWorker, homeOf, localityWaitMs, workerDemandOf, type Instant } from '@celeriac/core'
import type { Pools } from '../pools/pools.ts'
import { taskOf, type DispatchDeps, type PassOn, type ReadyAttempt } from '../ready-attempt.ts'
import { Assignments } from './assignments.ts'
import { hasConnections, resourceClassKey, type Offers } from './offers.ts'
import { PlacementQueues, type PlacementEntry } from './placement-queues.ts'

const roundMs = 100
const sweepMs = 5_000
/** A scheduler that has just started listens this long before it believes that no worker declares resources. */
const listenMs = 1_500

/**
 * The place stage. It finds workers for the attempts that ask for resources or connections, or whose inputs a host
 * holds.
 *
 *   queue ── chooseWorker ─┬─▶ assigned ─┬─▶ the worker leases and starts it
 *     ▲                    │             └─▶ declined, or the worker is gone ─┐
 *     │                    └─▶ any worker will do: on to the shared queue     │
 *     └───────────────────────────────────────────────────────────────────────┘
 */
export class Placement {
  readonly #deps: DispatchDeps
  readonly #offers: Offers
  readonly #pools: Pools
  readonly #onShared: PassOn
  readonly #queues = new PlacementQueues()
  readonly #assignments: Assignments
  readonly #warnedOfEntries = new WeakSet<PlacementEntry>()
  readonly #warnedOfExecutors = new Set<string>()
  #listenedAt: Instant = Infinity
  #sweptAt: Instant = 0
  #next: { readonly delayMs: number; readonly cancel: () => void } | null = null
  #isStopped = false

  constructor(deps: DispatchDeps, offers: Offers, pools: Pools, onShared: PassOn) {
    this.#deps = deps
    this.#offers = offers
    this.#pools = pools
    this.#onShared = onShared
    this.#assignments = new Assignments(deps, offers, onShared)
  }

  start(): void {
    this.#listenedAt = this.#deps.clock.now() + listenMs
  }

  stop(): void {
    this.#isStopped = true
    this.#next?.cancel()
  }

  /** Keeps the attempts that need a certain worker, and returns those that belong in the shared queue. */
  place(attempts: readonly ReadyAttempt[]): readonly ReadyAttempt[] {
    if (this.#offers.isEmpty && !attempts.some(isDemanding)) return attempts
    return attempts.filter((attempt) => !this.#tryEnqueue(attempt))
  }

  isSettled(runId: string, ordinal: number): boolean {
    const attemptId = this.#deps.cache.get(runId)?.run.tasks[ordinal]?.attemptId ?? ''
    return this.#queues.has(attemptId) || this.#assignments.isListed(attemptId)
  }

  /** Plans a round, unless there is nothing to place or an earlier round is planned. */
  wake(delayMs = 0): void {
    const isIdle = this.#queues.size + this.#assignments.size === 0
    if (this.#isStopped || isIdle || (this.#next !== null && this.#next.delayMs <= delayMs)) return
    this.#next?.cancel()
    this.#next = { delayMs, cancel: this.#deps.clock.after(delayMs, () => this.#round()) }
  }

  #tryEnqueue(attempt: ReadyAttempt): boolean {
    const { run, ordinal, connections, executor, attemptId } = attempt
    if (!isDemanding(attempt) && this.#offers.isEmpty) return false
    const needsResources = this.#needsResources(attempt)
    if (asksForResources(attempt) && !needsResources) this.#warnOfUndeclared(attempt)
    if (this.#queues.has(attemptId) || this.#assignments.isOpen(attemptId)) return true
    // A job on a compute platform reads from the store, wherever its worker is.
    const home = executor === 'dc' ? null : homeOf(run, ordinal)
    if (home === null && !needsResources && connections.length === 0) return false
    const since = this.#deps.clock.now()
    this.#queues.add({ ...attempt, resourceClass: resourceClassKey(attempt), home, since, declines: 0 })
    this.wake()
    return true
  }

  #needsResources({ executor, operator }: ReadyAttempt): boolean {
    const resources = workerDemandOf(operator)
    return resources !== undefined && (this.#offers.isDeclared(executor, resources) || this.#isNew)
  }

  get #isNew(): boolean {
    return this.#deps.clock.now() < this.#listenedAt
  }

  #round(): void {
    const { broker, workers, clock, cache } = this.#deps
    this.#next = null
    // The silence of workers says nothing to a scheduler that cannot hear them.
    if (broker.state !== 'open' || workers?.isListening === false) this.start()
    else {
      // An attempt that was cancelled behind a blocked one would otherwise stay for as long as that one.
      if (clock.now() - this.#sweptAt > sweepMs) {
        this.#sweptAt = clock.now()
        this.#queues.keepOnly((entry) => taskOf(entry, cache)?.state === 'ready')
      }
      for (const entry of this.#assignments.review()) {
        entry.declines += 1
        // mutation point: declined-forgotten
        this.#queues.add(entry)
      }
      const shared: ReadyAttempt[] = []
      this.#queues.drain((entry) => this.#tryPlace(entry, shared))
      if (shared.length > 0) this.#onShared(shared)
    }
    this.wake(roundMs)
  }

  /** Assigns the attempt, adds it to `shared`, or drops it. Returns false if it has to stay in its queue. */
  #tryPlace(entry: PlacementEntry, shared: ReadyAttempt[]): boolean {
    const { cache, clock } = this.#deps
    const { runId, ordinal, attemptId, operator, connections, resourceClass, home, since, declines } = entry
    // An attempt that its pool has taken back comes again with its next turn.
    if (taskOf(entry, cache)?.state !== 'ready' || this.#pools.holds(runId, ordinal)) return true
    entry.run = cache.get(runId)?.run ?? entry.run
    const offers = this.#offers
      .serving(operator.executor)
      .filter((offer) => hasConnections(offer, connections, entry.owner))
    // The previous owner of the run may have assigned it.
    const holder = offers.find(({ attempts }) => attempts.has(attemptId))
    if (holder !== undefined) {
      this.#assignments.send(entry, { worker: holder.worker, isInLine: true, waitMs: roundMs })
      return true
    }
    const demand = this.#needsResources(entry) ? (operator.resources ?? null) : null
    const isRestricted = connections.length > 0
    if ((demand !== null || isRestricted) && this.#assignments.isStalled(resourceClass)) return false
    const levelWaitMs = home === null ? 0 : localityWaitMs(home.bytes, this.#assignments.usualMs(entry))
    const request = { demand, isRestricted, home, levelWaitMs, waitedMs: clock.now() - since, declines }
    const choice = chooseWorker(request, this.#assignments.candidates(offers, entry))
    if (choice.kind === 'assigned') this.#assignments.send(entry, choice)
    else if (choice.kind === 'shared') shared.push(entry)
    else if (choice.kind === 'fits_nowhere') this.#warnOfUnfitting(entry)
    return choice.kind === 'assigned' || choice.kind === 'shared'
  }

  #warnOfUnfitting(entry: PlacementEntry): void {
    if (this.#isNew || this.#warnedOfEntries.has(entry)) return
    this.#warnedOfEntries.add(entry)
    const { id, executor, resources } = entry.operator
    const fields = {
      run_id: entry.runId,
      operator_id: id,
      executor,
      resources,
      connections: entry.connections,
    }
    this.#deps.logger.warn(fields, 'the operator fits on no worker; it waits for one')
  }

  #warnOfUndeclared({ runId, operator, executor }: ReadyAttempt): void {
    if (this.#warnedOfExecutors.has(executor)) return
    this.#warnedOfExecutors.add(executor)
    const fields = { run_id: runId, operator_id: operator.id, executor }
    this.#deps.logger.warn(fields, 'resources are ignored, because no worker of the executor declares any')
  }
}

const asksForResources = ({ operator }: ReadyAttempt): boolean => workerDemandOf(operator) !== undefined
const isDemanding = (attempt: ReadyAttempt): boolean =>
  asksForResources(attempt) || attempt.connections.length > 0
