import type { Clock, Instant, LogLine } from '@celeriac/core'
import { RecentMap, within, type Logger } from '@celeriac/runtime'
import type { LoadedDeployment } from '../scoring/scorer.ts'
import type { DeploymentCache } from './deployment-cache.ts'
import type { PythonServing } from './python-serving.ts'
import type { VersionLogs } from './version-logs.ts'

export interface VersionLoaderParts {
  readonly cache: DeploymentCache
  readonly python: PythonServing
  readonly logs: VersionLogs
  readonly clock: Clock
  readonly logger: Logger
  /** Versions are loaded only by their first request. */
  readonly isLazy: boolean
}

/** A load that takes longer no longer keeps the next one waiting. */
const preloadMs = 60_000
/** A warmed version is protected from eviction for this long, which covers the commit that routes traffic to it. */
const holdMs = 10_000
const mostHeld = 100
/** A shared process answers nothing while it loads. A version that would stall it for longer keeps its own process. */
const longestStallMs = 1_000

/** Loads versions ahead of their requests: those that traffic is routed to, and those that are about to get it. */
export class VersionLoader {
  readonly #parts: VersionLoaderParts
  readonly #routed = new Map<string, readonly string[]>()
  readonly #heldUntil = new RecentMap<string, Instant>(mostHeld)
  readonly #warming = new Map<string, Promise<string | null>>()
  readonly #preloading = new Map<string, Promise<void>>()
  /** Routed versions load one after the other, because each load needs extra memory. */
  #preloads: Promise<void> = Promise.resolve()
  /** Isolated versions have a line of their own, because they may take minutes. */
  #isolatedPreloads: Promise<void> = Promise.resolve()

  constructor(parts: VersionLoaderParts) {
    this.#parts = parts
  }

  /** Whether other versions should be evicted first. */
  isHeld(uri: string): boolean {
    return this.#isRouted(uri) || (this.#heldUntil.get(uri) ?? 0) > this.#parts.clock.now()
  }

  /** Resolves when all but the isolated versions are loaded or have failed. */
  route(name: string, uris: readonly string[]): Promise<void> {
    if (uris.length === 0) this.#routed.delete(name)
    else this.#routed.set(name, uris)
    for (const uri of this.#parts.isLazy ? [] : uris)
      this.#preloading.set(
        uri,
        this.#preload(uri).finally(() => this.#preloading.delete(uri)),
      )
    return this.#preloads
  }

  async settled(): Promise<void> {
    await Promise.all(this.#preloading.values())
  }

  warm(uri: string, ifServing?: string): Promise<string | null> | null {
    const { cache, clock, isLazy } = this.#parts
    if (isLazy || (ifServing !== undefined && !this.#routed.has(ifServing) && !cache.hasModel(ifServing)))
      return null
    this.#heldUntil.set(uri, clock.now() + holdMs)
    if (this.stateOf(uri) === 'loaded') return null
    const warming = this.#warming.get(uri) ?? this.#warm(uri).finally(() => this.#warming.delete(uri))
    this.#warming.set(uri, warming)
    return warming
  }

  stateOf(uri: string): 'absent' | 'loading' | 'loaded' {
    const { cache, python } = this.#parts
    if (this.#warming.has(uri)) return 'loading'
    if (cache.peek(uri)?.scorer || python.copiesOf(uri) > 0) return 'loaded'
    return this.#preloading.has(uri) || python.find(uri)?.isIdle === false ? 'loading' : 'absent'
  }

  readLog(uri: string): readonly LogLine[] {
    return this.#parts.logs.read(uri)
  }

  stop(): void {
    this.#routed.clear()
  }

  async #warm(uri: string): Promise<string | null> {
    const { cache, python, logs } = this.#parts
    try {
      const deployment = await cache.get(uri)
      if (deployment.scorer !== null) return null
      if (deployment.isIsolated !== true && python.resident.models > 0 && python.find(uri)?.isIdle !== false)
        await this.#tryInOwnProcess(deployment)
      await python.load(deployment)
      return null
    } catch (error) {
      return logs.describe(error)
    }
  }

  /** Measures a load where it can neither stall nor crash the versions that are serving. */
  async #tryInOwnProcess(deployment: LoadedDeployment): Promise<void> {
    const { python, clock } = this.#parts
    const model = python.modelOf(deployment)
    if (model.isIsolated) return
    model.isIsolated = true
    const startedAt = clock.now()
    await python.load(deployment)
    if (clock.now() - startedAt > longestStallMs || !model.isIdle) return
    python.unload(deployment.uri)
    model.isIsolated = false
  }

  async #preload(uri: string): Promise<void> {
    const { cache, python, clock, logger } = this.#parts
    // The route may have changed by the time of a turn. After a stop, nothing is routed.
    const load = async (mayBeIsolated: boolean): Promise<boolean> => {
      try {
        if (!this.#isRouted(uri)) return true
        const deployment = await cache.get(uri)
        if (deployment.isIsolated === true && !mayBeIsolated) return false
        if (deployment.scorer === null) await python.load(deployment)
      } catch (err) {
        if (this.#isRouted(uri))
          logger.warn({ err, model_uri: uri }, 'a model could not be loaded before its traffic')
      }
      return true
    }
    const shared = this.#preloads.then(() => load(false))
    this.#preloads = this.#preloads.then(async () => void (await within(preloadMs, shared, clock)))
    if (await shared) return
    const isolated = this.#isolatedPreloads.then(() => load(true))
    this.#isolatedPreloads = this.#isolatedPreloads.then(
      async () => void (await within(preloadMs, isolated, clock)),
    )
    await isolated
  }

  #isRouted(uri: string): boolean {
    for (const uris of this.#routed.values()) if (uris.includes(uri)) return true
    return false
  }
}
