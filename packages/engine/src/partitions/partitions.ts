import { isFinalRunState, messageOf } from '@celeriac/core'
import type { EngineState } from '../engine-state.ts'
import type { Runs } from '../runs/runs.ts'
import { EventConsumers } from './event-consumers.ts'
import { LayoutWatch } from './layout-watch.ts'

/**
 * Takes partitions over and gives them up. A partition is owned with all of its started runs or not at all, because the
 * results of a missing run would be dropped as stale. Giving one up is always safe: the next delivery or probe makes
 * its receiver take the partition over, with the runs as the database has them.
 */
export class Partitions {
  readonly #state: EngineState
  readonly #runs: Runs
  readonly #consumers: EventConsumers
  readonly #layout: LayoutWatch
  readonly #loading = new Set<number>()

  constructor(state: EngineState, runs: Runs) {
    const { broker, inbox, ownership, cache, setAside, dispatcher } = state
    this.#state = state
    this.#runs = runs
    this.#layout = new LayoutWatch(state)
    this.#consumers = new EventConsumers({
      ...state,
      pools: dispatcher.pools,
      outbox: dispatcher.outbox,
      onDelivery: (partition, delivery) =>
        inbox.add({ kind: 'delivery', partition, delivery, term: ownership.termOf(partition) }),
      onLost: (partition) => this.#giveUpWithDeliveries(partition),
      // What was sent to a broker inside this process is gone with it, and is sent again in any case.
      hasUnsettled: (partition) =>
        (broker.isDurable || dispatcher.outbox.link.isUsed) &&
        cache.hasReady(partition, dispatcher.isSettled),
      mayTakeUp: () => !runs.backpressure.isBehind(),
      depthsWithRoom: () => runs.backpressure.depthsWithRoom(),
      setAside: () => setAside.size,
      onQueuedRuns: (queued, isAll, depth) => runs.takeUp(queued, isAll, depth),
      onBeat: () => {
        runs.retrySetAside()
        this.requeueEnded()
      },
    })
  }

  /** The owned partitions whose started runs are all in memory. */
  get loaded(): number[] {
    return this.#state.ownership.owned().filter((partition) => !this.#loading.has(partition))
  }

  start(): Promise<void> {
    this.#layout.start()
    return this.#consumers.start()
  }

  stop(): Promise<void> {
    this.#layout.stop()
    return this.#consumers.stop()
  }

  /** A slow batch must not keep results from the next owner, which would take their attempts for lost. */
  requeueEnded(): void {
    const { inbox, ownership } = this.#state
    inbox.requeueEnded((partition) => ownership.termOf(partition))
  }

  ownerOf(partition: number): string | null {
    return this.#consumers.ownerOf(partition)
  }

  get peerBeats(): EventConsumers['peerBeats'] {
    return this.#consumers.peerBeats
  }

  /** Gives the partition of a run in memory, and those in which any other run can be. */
  of(runId: string): readonly number[] {
    const head = this.#state.cache.get(runId)?.run.head
    return head === undefined ? this.#state.ownership.candidatesFor(runId) : [head.partition]
  }

  async takeOver(partition: number): Promise<void> {
    const { store, name, logger, database, ownership } = this.#state
    const { epoch } = await database.whileThere(() => store.claimPartition({ partition, owner: name }))
    this.#loading.add(partition)
    this.#runs.forgetPartition(partition)
    // Runs that are still `queued` wait for the scan, which takes up as many as there is room for.
    const runIds = await database.whileThere(() => store.listOpenRuns({ partition, startedOnly: true }))
    ownership.takeOver(partition, epoch)
    try {
      // mutation point: takeover-without-loading
      await this.#runs.loadAll(runIds, partition)
    } catch (error) {
      this.giveUp(partition)
      throw error
    }
    this.#loading.delete(partition)
    logger.info({ partition, epoch, open_runs: runIds.length }, 'partition taken over')
    this.scan()
  }

  giveUp(partition: number): void {
    if (!this.#state.ownership.giveUp(partition)) return
    this.#runs.forgetPartition(partition)
    this.#state.logger.info({ partition }, 'partition given up')
  }

  /** Gives every partition up at once, and takes none over until `resume`. */
  async giveUpAll(): Promise<void> {
    for (const partition of this.#state.ownership.served) this.#giveUpWithDeliveries(partition)
    await this.#consumers.suspend()
  }

  resume(): Promise<void> {
    return this.#consumers.resume()
  }

  /** Looks for queued runs in the owned partitions without waiting for the next beat. */
  scan(): void {
    this.#consumers
      .scan()
      .catch((error: unknown) => this.#state.logger.warn({ err: messageOf(error) }, 'queued runs not read'))
  }

  /** Reads runs again whose memory differs from the database. Where that fails, the partition is given up. */
  async reload(runIds: readonly string[]): Promise<void> {
    const { cache, ownership, logger } = this.#state
    for (const runId of runIds) {
      const partition = cache.get(runId)?.run.head.partition
      if (partition === undefined) continue
      this.#runs.forget(runId)
      try {
        const loaded = ownership.owns(partition) ? await this.#runs.load(runId, partition) : null
        // A commit whose answer was lost may have ended the run, and no later event would free its memory.
        if (loaded !== null && isFinalRunState(loaded.run.head.state)) this.#runs.forget(runId)
      } catch (error) {
        logger.warn({ err: messageOf(error), run_id: runId }, 'run not loaded again')
        this.giveUp(partition)
      }
    }
  }

  /** The subscription ends, so what it has delivered belongs to the next active consumer. */
  #giveUpWithDeliveries(partition: number): void {
    this.#state.ownership.nextTerm(partition)
    this.giveUp(partition)
  }
}
