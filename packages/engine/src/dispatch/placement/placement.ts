import type { WorkerEvent } from '@celeriac/contracts'
import {
  chooseWorker,
  homeOf,
  localityWaitMs,
  plainTaskExecutor,
  timesItFits,
  workerDemandOf,
  workerRanks,
  type Instant,
  type Resources,
} from '@celeriac/core'
import type { Pools } from '../pools/pools.ts'
import { taskOf, type DispatchDeps, type PassOn, type ReadyAttempt } from '../ready-attempt.ts'
import { Assignments } from './assignments.ts'
import { hasConnections, resourceClassKey, type Offer, type Offers } from './offers.ts'
import { PlacementQueues, type PlacementEntry } from './placement-queues.ts'
import { WorkerHealth } from './worker-health.ts'

const roundMs = 100
const sweepMs = 5_000
/** A scheduler that has just started listens this long before it believes that no worker declares resources. */
const listenMs = 1_500
/** A fleet sends a heartbeat about every second, so after this much silence the scheduler has missed some. */
const silenceMs = 3_000

interface Selection {
  readonly offers: readonly Offer[]
  /** The shared queue is no option. */
  readonly isRestricted: boolean
}

/**
 * The place stage. It finds workers for retries, and for the attempts that ask for resources or connections, or whose
 * inputs a host holds.
 *
 *   queue ── chooseWorker ─┬─▶ assigned ─┬─▶ the worker leases and starts it
 *     ▲                    │             └─▶ declined, or the worker is gone ─┐
 *     │                    └─▶ any worker will do: on to the shared queue     │
 *     └───────────────────────────────────────────────────────────────────────┘
 */
export class Placement {
  readonly health: WorkerHealth
  readonly #deps: DispatchDeps
  readonly #offers: Offers
  readonly #pools: Pools
  readonly #onShared: PassOn
  readonly #queues = new PlacementQueues()
  readonly #assignments: Assignments
  readonly #warnedOfEntries = new WeakSet<PlacementEntry>()
  readonly #warnedOfExecutors = new Set<string>()
  #listenedAt: Instant = Infinity
  #heardAt: Instant = Infinity
  #silenceEndedAt: Instant = -Infinity
  #thawedAt: Instant = -Infinity
  #sweptAt: Instant = 0
  #next: { readonly delayMs: number; readonly cancel: () => void } | null = null
  #isStopped = false

  constructor(deps: DispatchDeps, offers: Offers, pools: Pools, onShared: PassOn) {
    this.#deps = deps
    this.#offers = offers
    this.#pools = pools
    this.health = new WorkerHealth(deps, offers)
    this.#onShared = onShared
    this.#assignments = new Assignments(deps, offers, onShared)
  }

  start(): void {
    this.#listenedAt = this.#deps.clock.now() + listenMs
  }

  stop(): void {
    this.#isStopped = true
    this.health.stop()
    this.#next?.cancel()
  }

  heard(event: WorkerEvent): void {
    const now = this.#deps.clock.now()
    if (now - this.#heardAt > silenceMs) this.#silenceEndedAt = now
    this.#heardAt = now
    this.health.heard(event)
    // Otherwise each heartbeat of the fleet would cause a review of all assignments.
    if (event.offer && this.#queues.size + event.offer.declined.length > 0) this.wake()
  }

  /** Keeps the attempts that need a certain worker, and returns those that belong in the shared queue. */
  place(attempts: readonly ReadyAttempt[]): readonly ReadyAttempt[] {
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
    const { clock } = this.#deps
    const dueAt = clock.now() + delayMs
    this.#next = { delayMs, cancel: clock.after(delayMs, () => this.#round(dueAt)) }
  }

  #tryEnqueue(attempt: ReadyAttempt): boolean {
    const { run, ordinal, connections, executor, attemptId } = attempt
    const failedOn = executor === plainTaskExecutor ? undefined : run.tasks[ordinal]?.failedOn
    if (this.#offers.isEmpty && !isDemanding(attempt) && !(failedOn && this.#mayMissWorkers)) return false
    const needsResources = this.#needsResources(attempt)
    if (asksForResources(attempt) && !needsResources) this.#warnOfUndeclared(attempt)
    if (this.#queues.has(attemptId) || this.#assignments.isOpen(attemptId)) return true
    // A job on a compute platform reads from the store, wherever its worker is.
    const home = executor === 'dc' ? null : homeOf(run, ordinal)
    if (home === null && !needsResources && connections.length === 0 && !failedOn) return false
    const since = this.#deps.clock.now()
    const resourceClass = resourceClassKey(attempt) + (failedOn ? ' retry' : '')
    this.#queues.add({ ...attempt, resourceClass, failedOn: failedOn ?? [], home, since, declines: 0 })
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

  /** Whether the scheduler has just started, thawed or reconnected, and may not have heard every worker yet. */
  get #mayMissWorkers(): boolean {
    const { broker, clock } = this.#deps
    const now = clock.now()
    return (
      broker.isDurable &&
      (this.#isNew || now - this.#heardAt > silenceMs || now - this.#silenceEndedAt < listenMs)
    )
  }

  #round(dueAt: Instant): void {
    const { broker, workers, clock, cache } = this.#deps
    this.#next = null
    if (clock.now() - dueAt > listenMs) this.#thawedAt = clock.now()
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
    // The previous owner of the run may have assigned it.
    const holder = this.#offers.shortlist(entry).find(({ attempts }) => attempts.has(attemptId))
    if (holder !== undefined) {
      this.#assignments.send(entry, { worker: holder.worker, isInLine: true, waitMs: roundMs })
      return true
    }
    const demand = this.#needsResources(entry) ? (operator.resources ?? null) : null
    if ((demand !== null || connections.length > 0) && this.#assignments.isStalled(resourceClass))
      return false
    const selection = this.#selectWorkers(entry, demand)
    if (selection === null) return false
    const { offers, isRestricted } = selection
    const levelWaitMs = home === null ? 0 : localityWaitMs(home.bytes, this.#assignments.usualMs(entry))
    const request = { demand, isRestricted, home, levelWaitMs, waitedMs: clock.now() - since, declines }
    const choice = chooseWorker(request, this.#assignments.candidates(offers, entry))
    if (choice.kind === 'assigned') this.#assignments.send(entry, choice)
    else if (choice.kind === 'shared') shared.push(entry)
    else if (choice.kind === 'fits_nowhere') this.#warnOfUnfitting(entry)
    return choice.kind === 'assigned' || choice.kind === 'shared'
  }

  /** Finds the fitting workers of the best rank. Returns null if better ones may be heard in a moment. */
  #selectWorkers(entry: PlacementEntry, demand: Resources | null): Selection | null {
    const { connections, failedOn, since } = entry
    const waitedMs = this.#deps.clock.now() - since
    // A frozen scheduler hears no worker, however long the attempt waits meanwhile.
    const listenedMs = Math.min(waitedMs, this.#deps.clock.now() - this.#thawedAt)
    const rankOf = this.health.createRanking(failedOn, waitedMs)
    const isRetry = failedOn.length > 0
    const awaitsWorkers = isRetry && this.#mayMissWorkers && (this.#isNew || listenedMs < silenceMs)
    // Only its offer tells on which host a worker has failed.
    if (awaitsWorkers && failedOn.some((worker) => this.#offers.of(worker) === undefined)) return null
    const mayShare = demand === null && connections.length === 0
    for (const rank of isRetry ? workerRanks : (['preferred', 'set_aside'] as const)) {
      if (rank === 'set_aside' && mayShare) break
      const accepts = (worker: string): boolean =>
        workerRanks.indexOf(rankOf(worker)) <= workerRanks.indexOf(rank)
      const offers = this.#offers
        .shortlist(entry, ({ worker }) => accepts(worker))
        .filter(
          (offer) =>
            hasConnections(offer, connections, entry.owner) &&
            (demand === null || timesItFits(demand, offer.capacity) > 0),
        )
      const isUntried = isRetry && (rank === 'preferred' || rank === 'same_host')
      // The shared queue could also bring a retry to a worker that is on trial.
      const isSteered = isUntried || (rank === 'failed_it' && this.health.hasSuspects)
      if (offers.length > 0) return { offers, isRestricted: !mayShare || isSteered }
      if (awaitsWorkers) return null
    }
    return { offers: [], isRestricted: !mayShare }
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
