import type { Topology } from '@celeriac/broker'
import {
  decodeVersionReport,
  encodeVersionQuery,
  type VersionQuery,
  type VersionReport,
} from '@celeriac/contracts/messages'
import { messageOf, type Broker, type Clock, type Delivery } from '@celeriac/core'
import { every, newId, within, type Logger } from '@celeriac/runtime'

export interface PredictFleetDeps {
  readonly broker: Broker
  readonly topology: Topology
  readonly clock: Clock
  readonly logger: Logger
}

export interface WarmProgress {
  readonly loaded: number
  readonly workers: number
}

export interface WarmOptions {
  /** Only workers that already serve a model of this name load the version. */
  readonly ifServing?: string
  /** Ends the wait. The workers go on loading. */
  readonly signal?: AbortSignal
  /** Called with each report while a worker is loading. */
  readonly onProgress?: (progress: WarmProgress) => void
}

/** The reason why requests to a version may fail. The text continues "version 2 …". */
export interface WarmProblem {
  readonly kind: 'failed' | 'late' | 'unknown'
  readonly text: string
}

/** A worker acknowledges within this time, unless its release knows no such query. A query is repeated this often. */
const roundMs = 2_000
/** A worker that misses this many rounds has stopped. */
const silentRounds = 3
const longestWarmMs = 60_000
/** Probes time out after a second. */
const probeWaitMs = 400
/** A running fleet is not asked again for this long per worker, so that probes cost the same at any size. */
const restPerWorkerMs = 20

/** Asks all predict workers about a version. No method rejects, because a change must not depend on the broker. @internal */
export class PredictFleet {
  readonly #deps: PredictFleetDeps
  readonly #listeners = new Map<string, (report: VersionReport) => void>()
  #replyQueue: Promise<string> | null = null
  readonly #probes = new Map<string | undefined, ReturnType<PredictFleet['survey']>>()
  #restsUntil = -Infinity

  constructor(deps: PredictFleetDeps) {
    this.#deps = deps
  }

  /** Has the workers load a version beside those that they serve. Resolves with null when traffic can switch to it. */
  async warm(uri: string, options: WarmOptions = {}): Promise<WarmProblem | null> {
    const { ifServing, signal, onProgress } = options
    const workers = await this.#countWorkers(roundMs)
    if (workers === 0) return null
    if (workers === null)
      return { kind: 'unknown', text: 'was not loaded first, because the broker is unreachable' }
    const heard = new Set<string>()
    /** The round in which each serving worker last reported. */
    const live = new Map<string, number>()
    const loading = new Map<string, string>()
    let round = 0
    let finish: (problem: WarmProblem | null) => void
    const finished = new Promise<WarmProblem | null>((resolve) => (finish = resolve))
    const decide = (failed?: VersionReport): void => {
      const silent = workers - heard.size
      if (signal?.aborted === true) finish(null)
      else if (failed)
        finish({ kind: 'failed', text: `cannot be loaded on ${failed.worker}: ${failed.error}` })
      else if (loading.size > 0 && round * roundMs >= longestWarmMs)
        finish({
          kind: 'late',
          text: `was still loading on ${[...loading.values()].slice(0, 3).join(', ')} after ${longestWarmMs / 1_000} seconds`,
        })
      else if (loading.size > 0) onProgress?.({ loaded: live.size - loading.size, workers: live.size })
      else if (live.size === 0 && heard.size > 0)
        finish({ kind: 'late', text: 'was still loading when the predict workers stopped answering' })
      else if (silent <= 0) finish(null)
      else if (round > 0)
        finish({
          kind: 'unknown',
          text: `was not confirmed by ${silent} of ${workers} predict workers`,
        })
    }
    const forget = (workerId: string): void => {
      live.delete(workerId)
      loading.delete(workerId)
    }
    const id = newId()
    this.#listeners.set(id, (report) => {
      forget(report.id)
      if (!report.is_serving) return decide()
      heard.add(report.id)
      live.set(report.id, round)
      if (report.state === 'loading') loading.set(report.id, report.worker)
      decide(report.state === 'failed' ? report : undefined)
    })
    const query = { uri, load: true, if_serving: ifServing }
    void this.#send(id, query)
    // Repeating the query reaches workers that start meanwhile, and exposes those that have died.
    const stopRounds = every(roundMs, this.#deps.clock, () => {
      round += 1
      for (const [workerId, last] of live) if (round - last > silentRounds) forget(workerId)
      void this.#send(id, query)
      decide()
    })
    return finished.finally(() => {
      stopRounds()
      this.#listeners.delete(id)
    })
  }

  /** Collects one report from each worker that answers in time. `workers` counts those that take predictions. */
  async survey(
    query: Pick<VersionQuery, 'uri' | 'log'>,
    waitMs = roundMs,
  ): Promise<{ readonly workers: number; readonly reports: readonly VersionReport[] }> {
    const workers = (await this.#countWorkers(waitMs)) ?? 0
    const reports: VersionReport[] = []
    if (workers === 0) return { workers, reports }
    const id = newId()
    let serving = 0
    const complete = new Promise<void>((resolve) => {
      this.#listeners.set(id, (report) => {
        reports.push(report)
        if (report.is_serving && ++serving >= workers) resolve()
      })
    })
    void this.#send(id, query)
    await within(waitMs, complete, this.#deps.clock)
    this.#listeners.delete(id)
    return { workers, reports }
  }

  /** Whether every worker that takes predictions has just started, and is still loading its models or this version. */
  async isStarting(uri?: string): Promise<boolean> {
    const { clock } = this.#deps
    if (clock.now() < this.#restsUntil) return false
    // Probes need no token, so concurrent ones share a broadcast.
    const probe =
      this.#probes.get(uri) ?? this.survey({ uri }, probeWaitMs).finally(() => this.#probes.delete(uri))
    this.#probes.set(uri, probe)
    const { workers, reports } = await probe
    const starting = reports.filter((each) => each.is_serving && each.is_starting)
    if (starting.length < workers) this.#restsUntil = clock.now() + workers * restPerWorkerMs
    return (
      workers > 0 &&
      starting.filter(({ state }) => uri === undefined || state === 'loading').length >= workers
    )
  }

  /** Returns null if the broker does not say. */
  async #countWorkers(waitMs: number): Promise<number | null> {
    const { broker, topology, clock } = this.#deps
    if (broker.state !== 'open') return null
    const depths = broker.depths([topology.executorQueue('predict')]).catch(() => [])
    const [depth] = (await within(waitMs, depths, clock)) ?? []
    return depth === undefined || depth.isUnreachable === true ? null : depth.consumers
  }

  async #send(correlationId: string, query: VersionQuery): Promise<void> {
    const { broker, topology, logger } = this.#deps
    try {
      const replyTo = await (this.#replyQueue ??= this.#listen().catch((error: unknown) => {
        this.#replyQueue = null
        throw error
      }))
      await broker.publish([encodeVersionQuery(topology.modelExchange, { replyTo, correlationId }, query)])
    } catch (error) {
      logger.warn({ err: messageOf(error) }, 'predict workers were not asked about a version')
    }
  }

  async #listen(): Promise<string> {
    const { broker, topology, logger } = this.#deps
    const queue = `${topology.modelExchange}.reports.${newId()}`
    const onDelivery = (delivery: Delivery): void => {
      try {
        this.#listeners.get(delivery.correlationId ?? '')?.(decodeVersionReport(delivery))
      } catch (error) {
        logger.warn({ err: messageOf(error) }, 'the report of a predict worker cannot be read')
      }
    }
    await broker.declarePrivateQueue({ name: queue, bindings: [] })
    await broker.consume({ queue, prefetch: 0, noAck: true, onDelivery })
    return queue
  }
}
