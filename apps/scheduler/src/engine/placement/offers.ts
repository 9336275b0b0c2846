import { resourcesOfJson, type WorkerEvent, type WorkerOffer } from '@celeriac/contracts'
import {
  noResources,
  type Amounts,
  type Clock,
  type Instant,
  type Resources,
  type Site,
} from '@celeriac/core'

const missedBeats = 4
/** While the only worker that declares resources restarts, its operators must not go to workers that lack them. */
const declaredForMs = 600_000

/** What a worker said last about its room. */
export interface Offer extends Site {
  readonly capacity: Resources | null
  readonly room: Amounts
  readonly slots: ReadonlyMap<string, WorkerOffer['slots'][string]>
  readonly attempts: ReadonlySet<string>
  readonly declined: ReadonlySet<string>
  readonly heardAt: Instant
  readonly lapsesAt: Instant
}

/** The offers of the workers that take assignments. Every scheduler hears all of them. */
export class Offers {
  readonly #clock: Clock
  readonly #byWorker = new Map<string, Offer>()
  readonly #declaredAt = new Map<string, Instant>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get isEmpty(): boolean {
    return this.#byWorker.size === 0
  }

  heard({ hostname: worker, offer, slots: ofAllExecutors, freq = 1 }: WorkerEvent): void {
    if (offer === undefined) return this.forget(worker)
    const now = this.#clock.now()
    if (!this.#byWorker.has(worker))
      for (const known of this.#byWorker.keys()) if (this.of(known) === undefined) this.forget(known)
    const { host, zone, capacity, room, slots } = offer
    // A worker that is paused or drains offers no slots, but its resources still count.
    if (capacity !== undefined)
      for (const executor of Object.keys(ofAllExecutors ?? slots)) this.#declaredAt.set(executor, now)
    this.#byWorker.set(worker, {
      worker,
      host,
      zone,
      capacity: capacity === undefined ? null : resourcesOfJson(capacity),
      room: room === undefined ? noResources : resourcesOfJson(room),
      slots: new Map(Object.entries(slots)),
      attempts: new Set(offer.attempts),
      declined: new Set(offer.declined),
      heardAt: now,
      lapsesAt: now + missedBeats * freq * 1_000,
    })
  }

  /** The worker is assigned nothing until it is heard again. */
  forget(worker: string): void {
    this.#byWorker.delete(worker)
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

  /** Whether resources count on the executor. Where no worker declares any, operators run whatever they ask for. */
  isDeclared(executor: string): boolean {
    return this.#clock.now() < (this.#declaredAt.get(executor) ?? -Infinity) + declaredForMs
  }
}
