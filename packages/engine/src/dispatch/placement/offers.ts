import { resourcesOfJson, type WorkerEvent, type WorkerOffer } from '@celeriac/contracts'
import {
  noResources,
  timesItFits,
  workerDemandOf,
  isAllowed,
  type Amounts,
  type Clock,
  type Instant,
  type AllowList,
  type RunOwner,
} from '@celeriac/core'
import type { PlanOperator, ResourceClass, ResourceDeclaration, Resources, Site } from '@celeriac/core'
import type { WorkerGroup } from '@celeriac/core'
import { FleetScan, smallFleet } from '../../leases/fleet-scan.ts'
import { WorkerIndex } from './worker-index.ts'

/** A placement in a large fleet compares this many workers of each kind. */
const sampleSize = 8
const missedBeats = 4
/** While the only worker that declares resources restarts, its operators must not go to workers that lack them. */
const declaredForMs = 600_000

const hasGpusOrLabels = ({ gpu, labels }: Resources): boolean => gpu > 0 || Object.keys(labels).length > 0

/** An operator, with the connections that it names in its run. */
export interface Needs {
  readonly operator: PlanOperator
  readonly connections: readonly string[]
  readonly owner?: RunOwner | undefined
}

/** Operators that ask the same executor for the same resources and connections form a resource class. */
export const resourceClassKey = ({ operator, connections }: Needs): string =>
  JSON.stringify([operator.executor, workerDemandOf(operator), ...connections])

/** A connection may be reserved, so the operators of one DAG must not wait behind those of another that may not use it. */
export const queueKey = (needs: Needs): string =>
  resourceClassKey(needs) + (needs.connections.length === 0 ? '' : JSON.stringify(needs.owner ?? null))

export const hasConnections = (
  offer: Offer,
  names: readonly string[],
  owner: RunOwner | undefined,
): boolean =>
  names.every((name) => offer.connections.includes(name) && isAllowed(offer.allowLists?.[name], owner))

/** What a worker said last about its room. */
export interface Offer extends Site {
  readonly capacity: Resources | null
  readonly room: Amounts
  readonly connections: readonly string[]
  readonly allowLists?: Readonly<Record<string, AllowList>> | undefined
  readonly slots: ReadonlyMap<string, WorkerOffer['slots'][string]>
  readonly attempts: ReadonlySet<string>
  readonly declined: ReadonlySet<string>
  /** Its queue for assignments, if that does not have the usual name. */
  readonly queue?: string | undefined
  readonly heardAt: Instant
  readonly lapsesAt: Instant
}

/** Workers of one kind are interchangeable for an operator that has no inputs on their hosts. */
const kindOf = ({ zone, capacity, room, connections, allowLists, slots }: Offer): string =>
  JSON.stringify([
    [zone, capacity, room, connections, allowLists],
    Array.from(slots, ([executor, { all, free }]) => [executor, all, free > 0]),
  ])

/** The offers of the workers that take assignments. Every scheduler hears all of them. */
export class Offers {
  readonly #clock: Clock
  readonly #groups: readonly WorkerGroup[]
  readonly #byWorker = new Map<string, Offer>()
  readonly #byKind = new WorkerIndex()
  readonly #byHost = new WorkerIndex()
  readonly #byAttempt = new WorkerIndex()
  readonly #sweep: FleetScan<void>
  readonly #declarations = new Map<string, ResourceDeclaration>()

  constructor(clock: Clock, groups: readonly WorkerGroup[] = []) {
    this.#clock = clock
    this.#groups = groups
    this.#sweep = new FleetScan(clock, this.#byWorker, () => {
      const now = clock.now()
      for (const { worker, lapsesAt } of this.#byWorker.values()) if (lapsesAt <= now) this.forget(worker)
    })
  }

  get isEmpty(): boolean {
    return this.#byWorker.size === 0
  }

  heard({ hostname: worker, offer, slots: ofAllExecutors, freq = 1 }: WorkerEvent): void {
    if (offer === undefined) return this.forget(worker)
    const now = this.#clock.now()
    if (!this.#byWorker.has(worker)) this.#sweep.read()
    const { host, zone, capacity, room, slots } = offer
    // A worker that is paused or drains offers no slots, but its resources still count.
    const declared = capacity === undefined ? null : resourcesOfJson(capacity)
    if (declared !== null)
      for (const executor of Object.keys(ofAllExecutors ?? slots))
        this.remember({ executor, declaredAt: now, hasGpusOrLabels: hasGpusOrLabels(declared) })
    const latest: Offer = {
      worker,
      host,
      zone,
      capacity: declared,
      room: room === undefined ? noResources : resourcesOfJson(room),
      connections: Object.keys(offer.connections ?? {}),
      allowLists: offer.allow_lists,
      slots: new Map(Object.entries(slots)),
      attempts: new Set(offer.attempts),
      declined: new Set(offer.declined),
      queue: offer.queue,
      heardAt: now,
      lapsesAt: now + missedBeats * freq * 1_000,
    }
    this.#byWorker.set(worker, latest)
    this.#byKind.set(worker, [kindOf(latest)])
    this.#byHost.set(worker, [host])
    this.#byAttempt.set(worker, offer.attempts)
  }

  get declarations(): ResourceDeclaration[] {
    return [...this.#declarations.values()]
  }

  /** Adds a declaration that was heard just now, or was stored before this scheduler started. */
  remember(declaration: ResourceDeclaration): void {
    const { executor } = declaration
    const known = this.#declarations.get(executor) ?? declaration
    this.#declarations.set(executor, {
      executor,
      declaredAt: Math.max(known.declaredAt, declaration.declaredAt),
      hasGpusOrLabels: known.hasGpusOrLabels || declaration.hasGpusOrLabels,
    })
  }

  /** The worker is assigned nothing until it is heard again. */
  forget(worker: string): void {
    this.#byWorker.delete(worker)
    for (const index of [this.#byKind, this.#byHost, this.#byAttempt]) index.set(worker, [])
  }

  of(worker: string): Offer | undefined {
    const offer = this.#byWorker.get(worker)
    return offer !== undefined && offer.lapsesAt > this.#clock.now() ? offer : undefined
  }

  /** The offers of the live workers that take operators of the executor. */
  serving(executor: string): Offer[] {
    const now = this.#clock.now()
    return [...this.#byWorker.values()].filter(({ slots, lapsesAt }) => lapsesAt > now && slots.has(executor))
  }

  /**
   * Narrows `serving` down for one placement. A large fleet gives the workers that hold the attempt or its inputs, and a
   * few of each kind, which take turns. `accepts` should refuse only a few workers, because each refusal costs a step.
   */
  shortlist(
    { executor, attemptId, home }: { executor: string; attemptId: string; home: Site | null },
    accepts: (offer: Offer) => boolean = () => true,
  ): Offer[] {
    if (this.#byWorker.size <= smallFleet) return this.serving(executor).filter(accepts)
    const isUsable = (worker: string): boolean => {
      const offer = this.of(worker)
      return offer !== undefined && offer.slots.has(executor) && accepts(offer)
    }
    const workers = new Set([
      ...this.#byAttempt.sample(attemptId, sampleSize, isUsable),
      ...(home === null ? [] : this.#byHost.sample(home.host, smallFleet, isUsable)),
      ...this.kinds(executor).flatMap(({ key }) => this.#byKind.sample(key, sampleSize, isUsable)),
    ])
    return [...workers].flatMap((worker) => this.of(worker) ?? [])
  }

  /** Sums `serving` up: one offer for each kind of worker, with the number of such workers. */
  kinds(executor: string): { key: string; offer: Offer; size: number }[] {
    this.#sweep.read()
    return this.#byKind.list().flatMap(({ key, first, size }) => {
      const offer = this.#byWorker.get(first)
      return offer?.slots.has(executor) === true ? [{ key, offer, size }] : []
    })
  }

  /** Counts how many operators like this one the fleet runs at once. Returns null if only slots limit that. */
  resourceClassOf(needs: Needs): ResourceClass | null {
    const { executor } = needs.operator
    const resources = workerDemandOf(needs.operator)
    const demand = resources !== undefined && this.isDeclared(executor, resources) ? resources : null
    if (demand === null && needs.connections.length === 0) return null
    let slots = 0
    const closed = new Set<string>()
    for (const { offer, size } of this.kinds(executor)) {
      if (!needs.connections.every((name) => offer.connections.includes(name))) continue
      if (!hasConnections(offer, needs.connections, needs.owner)) {
        closed.add(JSON.stringify(offer.allowLists))
        continue
      }
      const fitting = demand === null ? Infinity : timesItFits(demand, offer.capacity)
      slots += size * Math.min(fitting, offer.slots.get(executor)?.all ?? 0)
    }
    // Owners share a class only if the same workers are open to them.
    return { key: resourceClassKey(needs) + [...closed].toSorted().join(), slots }
  }

  /**
   * Whether a demand counts on the executor. Where no worker declares resources, operators run whatever they ask for. But
   * once a worker has declared GPUs or labels, a demand for either waits however long that worker is down. A
   * configured group declares its resources before its first worker has ever started.
   */
  isDeclared(executor: string, demand: Resources = noResources): boolean {
    if (this.#groups.some(({ executors }) => executors.includes(executor))) return true
    const declaration = this.#declarations.get(executor)
    if (declaration === undefined) return false
    if (declaration.hasGpusOrLabels && hasGpusOrLabels(demand)) return true
    return this.#clock.now() < declaration.declaredAt + declaredForMs
  }
}
