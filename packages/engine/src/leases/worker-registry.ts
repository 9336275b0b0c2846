import { type Topology, listenToBroadcasts } from '@celeriac/broker'
import {
  decodeWorkerEvent,
  encodeHeartbeatRequest,
  type SlotCounts,
  type WorkerEvent,
} from '@celeriac/contracts'
import { isAppError, type Broker, type Clock, type Delivery, type Instant } from '@celeriac/core'
import { FleetScan } from './fleet-scan.ts'
import { leaseTtlMs } from './leases.ts'

/** A worker that missed this many beats counts as lost. */
const missedBeats = 4
const defaultBeatS = 2
/** A lost worker is remembered long enough for an alert, and is then taken for a machine that was retired. */
const forgetAfterMs = 600_000
/** By then our workers have answered the request for heartbeats, and Celery's have beaten. */
const allHeardAfterMs = 3_000

/** A worker as its heartbeats show it. */
export interface WorkerInfo {
  readonly name: string
  readonly alive: boolean
  readonly pid: number | null
  readonly queues: readonly string[]
  readonly concurrency: number | null
  readonly active: number | null
  readonly processed: number | null
  /** Name and version of the worker's software. */
  readonly software: string | null
  /** Why it takes no operators, such as a full disk. */
  readonly paused?: string | undefined
  /** It is paused because it failed operators that other workers completed. */
  readonly isSetAside?: boolean | undefined
  readonly offer?: WorkerEvent['offer']
  readonly readsViews?: boolean | undefined
  readonly lastSeenAt: Instant
}

/** Who renews the lease of an attempt, as heartbeats say. */
export interface LeaseView {
  readonly worker: string
  readonly renewedAt: Instant
  /** When the attempt counts as lost with its worker, unless the lease is renewed before. */
  readonly expiresAt: Instant
}

export interface WorkerRegistryDeps {
  readonly broker: Broker
  readonly topology: Topology
  readonly clock: Clock
  readonly name: string
  /** Is told of each heartbeat that lists attempts, before anybody else can ask. It must not throw. */
  readonly onLeases?: (event: WorkerEvent) => void
  /** Called when a worker starts, is first heard of, or returns after it was lost. It must not throw. */
  readonly onJoined?: (worker: WorkerInfo) => void
}

interface KnownWorker {
  readonly leases: readonly string[]
  readonly info: WorkerInfo
  readonly slots: Readonly<Record<string, SlotCounts>>
  /** When it counts as lost, unless it is heard of before. */
  readonly lostAt: Instant
}

/** The fleet as heartbeats show it. */
export interface FleetCounts {
  readonly alive: number
  /** How many workers fell silent without a farewell within the last ten minutes. */
  readonly lost: number
  /** The slots of live workers, by executor. Stock Celery workers do not report theirs. */
  readonly slots: Readonly<Record<string, SlotCounts>>
}

/** The workers, Celery's included, by their heartbeats on `celeryev`. Each scheduler keeps its own view. */
export class WorkerRegistry {
  readonly #deps: WorkerRegistryDeps
  readonly #workers = new Map<string, KnownWorker>()
  /** The workers whose last heartbeat listed an attempt, by the attempt's id. */
  readonly #holders = new Map<string, Set<KnownWorker>>()
  readonly #census: FleetScan<{ live: WorkerInfo[]; lost: WorkerInfo[]; counts: FleetCounts }>
  /** It is null after a worker has joined. */
  #sortedNames: readonly string[] | null = null
  #isListening = false
  #hasHeardViewReader = false
  #noViewsUntil: Instant = 0

  constructor(deps: WorkerRegistryDeps) {
    this.#deps = deps
    this.#census = new FleetScan(deps.clock, this.#workers, () => this.#takeCensus())
  }

  /** False while no heartbeat could arrive: the silence of a worker says nothing then. */
  get isListening(): boolean {
    return this.#isListening
  }

  /**
   * Whether every worker that may take local operators can read views. One that cannot counts for ten minutes after its
   * last event, even a farewell, because it may only be restarting.
   */
  get readViews(): boolean {
    return this.#isListening && this.#hasHeardViewReader && this.#deps.clock.now() >= this.#noViewsUntil
  }

  async start(): Promise<void> {
    const { broker, topology, name } = this.#deps
    const binding = { exchange: topology.eventExchange, routingKey: 'worker.#' }
    await listenToBroadcasts(broker, binding, {
      queue: `${topology.eventExchange}.${name}`,
      onDelivery: (delivery) => this.#onEvent(delivery),
      onState: (state) => {
        this.#isListening = state === 'active'
        // No other process can join a broker inside this one.
        if (broker.isDurable) this.#forbidViews(allHeardAfterMs)
        if (this.#isListening) this.#askForHeartbeats()
      },
    })
  }

  /** Lists the live workers in the order of their names. Callers share the list, and must not change it. */
  live(): WorkerInfo[] {
    return this.#census.read().live
  }

  /** Finds a live worker. */
  find(name: string): WorkerInfo | undefined {
    const worker = this.#workers.get(name)
    return worker !== undefined && worker.lostAt > this.#deps.clock.now() ? worker.info : undefined
  }

  /** Lists the workers that fell silent without a farewell within the last ten minutes. */
  lost(): WorkerInfo[] {
    return this.#census.read().lost
  }

  counts(): FleetCounts {
    return this.#census.read().counts
  }

  /** Finds the live worker that listed the attempt last, or returns null if none lists it. */
  leaseOf(attemptId: string): LeaseView | null {
    let holder: KnownWorker | null = null
    for (const worker of this.#holders.get(attemptId) ?? [])
      if (
        worker.lostAt > this.#deps.clock.now() &&
        (holder === null || worker.info.lastSeenAt >= holder.info.lastSeenAt)
      )
        holder = worker
    if (holder === null) return null
    const { name, lastSeenAt } = holder.info
    return { worker: name, renewedAt: lastSeenAt, expiresAt: lastSeenAt + leaseTtlMs }
  }

  /** Live workers that take tasks from the queue. Celery's do not tell what they consume. */
  consumersOf(queue: string): WorkerInfo[] {
    return this.live().filter(({ queues }) => queues.includes(queue))
  }

  /** When the worker was last heard of, or null if it is unknown, has been lost for ten minutes or said farewell. */
  seenAt(worker: string): Instant | null {
    return this.#workers.get(worker)?.info.lastSeenAt ?? null
  }

  /** Idle workers beat rarely, and what they said while nobody listened is gone. If this fails, their next beat tells. */
  #askForHeartbeats(): void {
    const { broker, topology } = this.#deps
    broker.publish([encodeHeartbeatRequest(topology.controlExchange)]).catch(() => undefined)
  }

  #forbidViews(forMs: number): void {
    this.#noViewsUntil = Math.max(this.#noViewsUntil, this.#deps.clock.now() + forMs)
  }

  /** Celery's workers do not report their queues, so any of them may take operators. */
  #noteViewSupport({ queues, reads_views: readsViews }: WorkerEvent): void {
    const serves = (executor: string): boolean =>
      queues?.includes(this.#deps.topology.executorQueue(executor)) !== false
    // Only a local worker can write a view's file for a download.
    if (readsViews === true) this.#hasHeardViewReader ||= serves('local')
    else if (serves('local') || serves('dc')) this.#forbidViews(forgetAfterMs)
  }

  #takeCensus() {
    const now = this.#deps.clock.now()
    const live: WorkerInfo[] = []
    const lost: WorkerInfo[] = []
    const slots: Record<string, SlotCounts> = {}
    this.#sortedNames ??= [...this.#workers.keys()].toSorted((a, b) => a.localeCompare(b))
    for (const name of this.#sortedNames) {
      const worker = this.#workers.get(name)
      if (worker === undefined || worker.lostAt + forgetAfterMs <= now) this.#replace(name, null)
      else if (worker.lostAt <= now) lost.push({ ...worker.info, alive: false })
      else {
        live.push(worker.info)
        for (const [executor, { busy, free }] of Object.entries(worker.slots)) {
          const sum = slots[executor] ?? { busy: 0, free: 0 }
          slots[executor] = { busy: sum.busy + busy, free: sum.free + free }
        }
      }
    }
    return { live, lost, counts: { alive: live.length, lost: lost.length, slots } }
  }

  #replace(name: string, worker: KnownWorker | null): void {
    const previous = this.#workers.get(name)
    if (previous !== undefined)
      for (const attemptId of previous.leases) {
        const holders = this.#holders.get(attemptId)
        holders?.delete(previous)
        if (holders?.size === 0) this.#holders.delete(attemptId)
      }
    if (worker === null) return void this.#workers.delete(name)
    if (previous === undefined) this.#sortedNames = null
    this.#workers.set(name, worker)
    for (const attemptId of worker.leases)
      this.#holders.set(attemptId, (this.#holders.get(attemptId) ?? new Set<KnownWorker>()).add(worker))
  }

  #onEvent(delivery: Delivery): void {
    try {
      const event = decodeWorkerEvent(delivery)
      this.#noteViewSupport(event)
      if (event.type === 'worker-offline') this.#replace(event.hostname, null)
      else {
        // The receiver's clock counts: a worker's own may be off.
        const worker = knownWorker(event, this.#deps.clock.now())
        const isNew = event.type === 'worker-online' || this.find(event.hostname) === undefined
        this.#replace(event.hostname, worker)
        if (isNew) this.#deps.onJoined?.(worker.info)
        if (event.leases !== undefined) this.#deps.onLeases?.(event)
      }
    } catch (error) {
      // Events are a broadcast that anybody may send to: what cannot be read is not ours.
      if (!isAppError(error)) throw error
    }
  }
}

const knownWorker = (event: WorkerEvent, now: Instant): KnownWorker => ({
  lostAt: now + missedBeats * 1_000 * (event.freq ?? defaultBeatS),
  slots: event.slots ?? {},
  leases: event.leases ?? [],
  info: {
    name: event.hostname,
    alive: true,
    pid: event.pid ?? null,
    queues: event.queues ?? [],
    concurrency: event.concurrency ?? null,
    active: event.active ?? null,
    processed: event.processed ?? null,
    paused: event.paused,
    isSetAside: event['set_aside'] === true || undefined,
    offer: event.offer,
    readsViews: event.reads_views,
    software: event.sw_ident === undefined ? null : `${event.sw_ident} ${event.sw_ver ?? ''}`.trim(),
    lastSeenAt: now,
  },
})
