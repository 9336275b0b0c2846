import { listenToBroadcasts } from '@celeriac/broker'
import { encodeEngineMessage } from '@celeriac/contracts'
import { messageOf, partitionCount, type Consumer, type Delivery, type RunHead } from '@celeriac/core'
import { Loop, sleep } from '@celeriac/runtime'
import type { Outbox } from '../dispatch/outbox.ts'
import type { Pools } from '../dispatch/pools/pools.ts'
import type { EngineState } from '../engine-state.ts'
import {
  encodeSchedulerBeat,
  decodeSchedulerBeat,
  surplusPartition,
  SchedulerPeers,
  type SchedulerBeat,
} from './peers.ts'

type Shared =
  | 'store'
  | 'broker'
  | 'topology'
  | 'clock'
  | 'logger'
  | 'name'
  | 'ownership'
  | 'database'
  | 'waits'

interface EventConsumersDeps extends Pick<EngineState, Shared> {
  readonly pools?: Pick<Pools, 'heard' | 'pause'>
  readonly outbox: Pick<Outbox, 'beginHandOver'>
  readonly onDelivery: (partition: number, delivery: Delivery) => void
  /** The consumer of the partition is gone, or about to be: someone else may be active now. */
  readonly onLost: (partition: number) => void
  /** Whether the partition has `ready` rows, which its next owner would send even if they were sent already. */
  readonly hasUnsettled: (partition: number) => boolean
  /** Is given the queued runs that a scan has found. `isAll` says that there are no more. */
  readonly onQueuedRuns: (
    queued: readonly Pick<RunHead, 'id' | 'partition'>[],
    isAll: boolean,
    depth?: number,
  ) => void
  /** Returns false while the engine has enough to do, so that queued runs wait in the database. */
  readonly mayTakeUp: () => boolean
  /** The depths at which child runs are taken up all the same. */
  readonly depthsWithRoom?: () => readonly number[]
  /** Counts the runs that are set aside. A scan may find them too, so it asks for that many more. */
  readonly setAside: () => number
  /** Is called once a second while the broker and the database are there. */
  readonly onBeat: () => void
}

/** The limit of unacked deliveries per partition bounds what a crash delivers again. */
const prefetch = 512
const beatMs = 1_000
const scanLimit = 500
/** How long giving a partition up may wait until what was sent is stored as sent, which takes 100 ms and a commit. */
const settleMs = { atMost: 1_000, lookEvery: 20 } as const

/**
 * Keeps one subscription per partition. Once a second it probes the partitions that this scheduler does not own, evens
 * out their spread over the live schedulers, and scans for runs that nobody announced.
 */
export class EventConsumers {
  readonly #deps: EventConsumersDeps
  readonly #consumers = new Map<number, Consumer>()
  /** What has arrived from partitions that are being given up: it is for their next owners. */
  readonly #held = new Map<number, Delivery[]>()
  readonly #peers: SchedulerPeers
  readonly #beats = new Loop()
  #scanning: Promise<void> | null = null
  #subscribing: Promise<void> | null = null
  #isSuspended = false
  #isStopped = false

  constructor(deps: EventConsumersDeps) {
    this.#deps = deps
    this.#peers = new SchedulerPeers(deps.name)
  }

  async start(): Promise<void> {
    const { broker, topology, clock, logger, name } = this.#deps
    const binding = { exchange: topology.liveExchange, routingKey: '' }
    await listenToBroadcasts(broker, binding, {
      queue: `${topology.liveExchange}.${name}`,
      onDelivery: (delivery) => {
        this.#deps.pools?.heard(delivery)
        const beat = decodeSchedulerBeat(delivery)
        if (beat !== null) this.#peers.seen(beat, clock.now())
      },
    })
    await this.#subscribeMissing()
    this.#beats.start(clock, 0, async () => {
      await this.#beat().catch((err: unknown) =>
        logger.warn({ err: messageOf(err) }, 'scheduler beat failed'),
      )
      return beatMs
    })
  }

  /** Gives all partitions up; deliveries already handed out stay valid. */
  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#beats.stop()
    await this.#giveUp([...this.#consumers.keys()])
  }

  /** Ends deliveries and beats, so that peers do not count on this scheduler. What was delivered stays valid. */
  async suspend(): Promise<void> {
    this.#isSuspended = true
    const consumers = [...this.#consumers.values()]
    this.#consumers.clear()
    await Promise.allSettled(consumers.map((consumer) => consumer.cancel()))
  }

  /** Subscribes to all partitions again, at the back of the queue. What fails, the beat tries again. */
  async resume(): Promise<void> {
    this.#isSuspended = false
    // A subscription waits for a broker that is away, for ever, and whoever stops the engine would wait for it.
    if (this.#deps.broker.state === 'open') await this.#subscribeMissing()
  }

  /** Looks for runs that nobody has taken up, unless it is looking already. */
  scan(): Promise<void> {
    this.#scanning ??= this.#scan().finally(() => {
      this.#scanning = null
    })
    return this.#scanning
  }

  async #scan(): Promise<void> {
    const { store, database, ownership, mayTakeUp, depthsWithRoom, setAside, onQueuedRuns } = this.#deps
    const partitions = ownership.owned().filter((partition) => !this.#held.has(partition))
    // Whatever was left in the database is for others to find.
    if (partitions.length === 0) return onQueuedRuns([], true)
    if (this.#isSuspended) return
    const limit = scanLimit + setAside()
    if (!mayTakeUp()) {
      for (const depth of depthsWithRoom?.() ?? [])
        onQueuedRuns(
          await database.whileThere(() => store.listQueuedRuns({ partitions, limit, depth })),
          false,
          depth,
        )
      return
    }
    const queued = await database.whileThere(() => store.listQueuedRuns({ partitions, limit }))
    onQueuedRuns(queued, queued.length < limit)
  }

  /** Only one call subscribes at a time, because a second subscription would stand in line behind the first. */
  #subscribeMissing(): Promise<void> {
    this.#subscribing ??= this.#subscribeEach().finally(() => {
      this.#subscribing = null
    })
    return this.#subscribing
  }

  async #subscribeEach(): Promise<void> {
    for (const partition of this.#deps.ownership.served)
      if (!this.#isStopped && !this.#isSuspended && !this.#consumers.has(partition))
        await this.#subscribe(partition)
  }

  async #subscribe(partition: number): Promise<void> {
    const { broker, topology, onDelivery, onLost } = this.#deps
    const consumer = await broker.consume({
      queue: topology.eventQueue(partition),
      prefetch,
      onDelivery: (delivery) => {
        const held = this.#held.get(partition)
        if (held === undefined) onDelivery(partition, delivery)
        else held.push(delivery)
      },
      onState: (state) => {
        if (state === 'lost') onLost(partition)
      },
    })
    // The database may have gone away while the broker was asked.
    if (this.#isSuspended) await consumer.cancel()
    else this.#consumers.set(partition, consumer)
  }

  /** Names the live scheduler that owns the partition, or returns null if this one has heard of none. */
  ownerOf(partition: number): string | null {
    const { ownership, name, clock } = this.#deps
    return ownership.owns(partition) ? name : this.#peers.ownerOf(partition, clock.now())
  }

  get peerBeats(): readonly SchedulerBeat[] {
    return this.#peers.listBeats(this.#deps.clock.now())
  }

  async #beat(): Promise<void> {
    const { broker, topology, name, ownership, onBeat } = this.#deps
    if (broker.state !== 'open' || this.#isSuspended) return
    onBeat()
    const { unplaced } = this.#deps.waits.summarize()
    const beat = {
      name,
      partitions: ownership.owned(),
      // The command line of 0.6.0 refuses to change the number while a beat lacks it.
      partition_count: ownership.layout.count,
      ...(unplaced.length > 0 && { unplaced }),
    }
    const probes = ownership.served
      .filter((partition) => this.#needsProbe(partition))
      .map((partition) =>
        encodeEngineMessage(
          { event: 'partition.probe', partition, sender: name },
          topology.eventQueue(partition),
          2 * beatMs,
        ),
      )
    await broker.publish([encodeSchedulerBeat(topology.liveExchange, beat), ...probes])
    // A surplus goes before the scan, so that no run is taken up only to be given away.
    const { count } = ownership.layout
    const surplus = [...this.#surplus(0, count), ...this.#surplus(count, ownership.served.length)]
    if (surplus.length > 0 && !this.#isStopped && !this.#isSuspended) await this.#giveUp(surplus)
    await this.scan()
    // This puts a partition that was given up in line behind the peers, and repeats subscriptions that failed.
    await this.#subscribeMissing()
  }

  /**
   * Probes of all for all grow with schedulers times partitions. So a larger installation spares those for partitions that a
   * peer has just listed, and an idle partition of it finds its next owner up to two beats later.
   */
  #needsProbe(partition: number): boolean {
    const { ownership, clock } = this.#deps
    if (ownership.owns(partition)) return false
    return (
      ownership.served.length <= partitionCount ||
      this.#peers.ownerOf(partition, clock.now(), 1.5 * beatMs) === null
    )
  }

  /** Partitions that get new runs are spread apart from the others, or a scheduler could be left with idle ones only. */
  #surplus(from: number, to: number): number[] {
    const { ownership, clock } = this.#deps
    const isCounted = (partition: number): boolean => partition >= from && partition < to
    const owned = ownership.owned().filter(isCounted)
    const peers = this.#peers.live(clock.now(), isCounted)
    if (surplusPartition(owned, peers, to - from) === null) return []
    // Many partitions would take minutes to spread if only one went with each beat.
    const excess = to - from > partitionCount ? owned.length - Math.ceil((to - from) / (peers.length + 1)) : 1
    return owned.slice(-Math.max(1, excess))
  }

  /**
   * Cancels subscriptions such that the next owners have nothing to send again: what has arrived is worked off first, and
   * what was sent is stored as sent. What arrives meanwhile goes back to the queue. Nothing is decided after that moment,
   * which lies before the cancel, so that no row becomes `ready` between.
   */
  async #giveUp(partitions: readonly number[]): Promise<void> {
    for (const partition of partitions) this.#held.set(partition, [])
    const { clock, hasUnsettled } = this.#deps
    const wasStopped = this.#isStopped
    const isOvertaken = (): boolean => this.#isSuspended || this.#isStopped !== wasStopped
    const endsAt = clock.now() + settleMs.atMost
    const resumePools = this.#deps.pools?.pause()
    const endHandOver = this.#deps.outbox.beginHandOver()
    try {
      while (clock.now() < endsAt && !isOvertaken() && partitions.some(hasUnsettled))
        await sleep(settleMs.lookEvery, clock)
      if (isOvertaken()) return
      for (const partition of partitions) this.#deps.onLost(partition)
      const consumers = partitions.flatMap((partition) => this.#consumers.get(partition) ?? [])
      await Promise.all(consumers.map((consumer) => consumer.cancel()))
      for (const partition of partitions) this.#consumers.delete(partition)
    } finally {
      resumePools?.()
      endHandOver()
      for (const partition of partitions) {
        const held = this.#held.get(partition) ?? []
        this.#held.delete(partition)
        for (const delivery of held) delivery.requeue()
      }
    }
  }
}
