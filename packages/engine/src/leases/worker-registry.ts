import { type Topology, listenToBroadcasts } from '@celeriac/broker'
import {
  decodeWorkerEvent,
  encodeHeartbeatRequest,
  type SlotCounts,
  type WorkerEvent,
} from '@celeriac/contracts'
import { isAppError, type Broker, type Clock, type Delivery, type Instant } from '@celeriac/core'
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
  readonly offer?: WorkerEvent['offer']
  readonly readsViews?: boolean | undefined
  readonly queriesTables?: boolean | undefined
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
  /** Called when a worker starts or is first heard of. It must not throw. */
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
  #isListening = false
  #hasHeardViewReader = false
  #noViewsUntil: Instant = 0

  constructor(deps: WorkerRegistryDeps) {
    this.#deps = deps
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

  /** Lists the live workers in the order of their names. */
  live(): WorkerInfo[] {
    return this.#alive()
      .map(({ info }) => info)
      .toSorted((a, b) => a.name.localeCompare(b.name))
  }

  /** Lists the workers that fell silent without a farewell within the last ten minutes. */
  lost(): WorkerInfo[] {
    const alive = new Set(this.#alive())
    return [...this.#workers.values()].flatMap((worker) =>
      alive.has(worker) ? [] : [{ ...worker.info, alive: false }],
    )
  }

  counts(): FleetCounts {
    const alive = this.#alive()
    const slots: Record<string, SlotCounts> = {}
    for (const worker of alive)
      for (const [executor, { busy, free }] of Object.entries(worker.slots)) {
        const sum = slots[executor] ?? { busy: 0, free: 0 }
        slots[executor] = { busy: sum.busy + busy, free: sum.free + free }
      }
    return { alive: alive.length, lost: this.#workers.size - alive.length, slots }
  }

  /** Finds the live worker that listed the attempt last, or returns null if none lists it. */
  leaseOf(attemptId: string): LeaseView | null {
    let holder: KnownWorker | null = null
    for (const worker of this.#alive())
      if (
        worker.leases.includes(attemptId) &&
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

  #alive(): KnownWorker[] {
    const now = this.#deps.clock.now()
    for (const [name, { lostAt }] of this.#workers)
      if (lostAt + forgetAfterMs <= now) this.#workers.delete(name)
    return [...this.#workers.values()].filter(({ lostAt }) => lostAt > now)
  }

  #onEvent(delivery: Delivery): void {
    try {
      const event = decodeWorkerEvent(delivery)
      this.#noteViewSupport(event)
      if (event.type === 'worker-offline') this.#workers.delete(event.hostname)
      else {
        // The receiver's clock counts: a worker's own may be off.
        const worker = knownWorker(event, this.#deps.clock.now())
        const isNew = event.type === 'worker-online' || !this.#workers.has(event.hostname)
        this.#workers.set(event.hostname, worker)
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
    offer: event.offer,
    readsViews: event.reads_views,
    queriesTables: event.queries_tables,
    software: event.sw_ident === undefined ? null : `${event.sw_ident} ${event.sw_ver ?? ''}`.trim(),
    lastSeenAt: now,
  },
})
