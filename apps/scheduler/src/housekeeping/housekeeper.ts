import {
  isObjectStore,
  JobFolder,
  openStore,
  type ArtifactLayout,
  type AttemptKey,
} from '@celeriac/artifacts'
import { isInFlightTaskState, type Clock, type Store } from '@celeriac/core'
import { Loop, reportChanges, type PassDeps, type Service } from '@celeriac/runtime'
import { findExpiredLogDays } from '@celeriac/serving'
import { removeDeadCachePointers } from './cache-pointers.ts'
import { findExports, findLeftovers, type Leftover } from './leftovers.ts'
import type { RetentionPolicy } from './retention-policy.ts'

export interface HousekeeperDeps extends PassDeps {
  readonly store: Pick<Store, 'findOperatorTask' | 'findPredictionLog'>
  readonly artifacts: ArtifactLayout
  readonly clock: Clock
  /** Without it, a cache pointer of any age may be dead. */
  readonly policy?: Pick<RetentionPolicy, 'runsMs' | 'artifactsMs'>
}

export interface Sweep {
  readonly removed: number
  /** How many could not be removed. The next sweep tries them again. */
  readonly failed: number
}

const hourMs = 3_600_000
/** This file in the artifact store holds the time of the last sweep by any scheduler. Version 0.2 leaves it empty. */
const markerName = '.last-sweep'
/**
 * Nothing younger is touched. An upload without a byte for a minute is broken off, and an attempt that the engine has
 * given up may still be writing somewhere: a day is long for both.
 */
const leastAgeMs = 24 * hourMs
/** Longer than a worker may take for an export. */
const exportAgeMs = 2 * hourMs

/**
 * Removes what killed processes left in the artifact store: at the start, then every hour, in one scheduler at a time.
 * A staging directory goes when it is a day old and the database says that its attempt is over. What belongs to a run
 * that this database does not know stays: the store may be shared.
 *
 * In an object store every request costs money. There only the cache, exports and prediction logs are swept, once a day,
 * and retention finds leftovers.
 */
export class Housekeeper implements Service {
  readonly name = 'housekeeper'
  readonly #deps: HousekeeperDeps
  readonly #loop = new Loop()

  constructor(deps: HousekeeperDeps) {
    this.#deps = deps
  }

  /** Does not wait for the first sweep. */
  async start(): Promise<void> {
    const { clock, logger } = this.#deps
    this.#loop.start(clock, 0, async () => {
      await this.sweepOnce().catch((err: unknown) => {
        if (!this.#loop.signal.aborted) logger.warn({ err }, 'the sweep of the artifact store failed')
      })
      return hourMs
    })
  }

  async stop(): Promise<void> {
    await this.#loop.stop()
  }

  /** Sweeps, or returns null if a scheduler has done so recently. Rejects if the store does not answer. */
  async sweepOnce(): Promise<Sweep | null> {
    if (!(await this.#isDue())) return null
    let removed = 0
    let failed = 0
    const { artifacts, clock, policy = { runsMs: 0, artifactsMs: 0 } } = this.#deps
    const { signal } = this.#loop
    for await (const leftover of isObjectStore(artifacts.root) ? [] : findLeftovers(artifacts, signal)) {
      if (!(await this.#isStale(leftover))) continue
      if (await this.#remove(leftover)) removed += 1
      else failed += 1
    }
    reportChanges(this.#deps, 'leftovers_removed', removed, { removed, failed })
    let oldExports = 0
    for await (const found of findExports(artifacts, signal)) {
      if (clock.now() - found.touchedAt < exportAgeMs) continue
      if (await this.#remove(found)) oldExports += 1
      else failed += 1
    }
    removed += reportChanges(this.#deps, 'exports_removed', oldExports)
    let oldDays = 0
    const files = openStore(artifacts.root)
    for await (const key of findExpiredLogDays(files, this.#deps.store, clock.now())) {
      signal.throwIfAborted()
      if (await this.#remove({ files, key, attempt: null })) oldDays += 1
      else failed += 1
    }
    removed += reportChanges(this.#deps, 'log_days_removed', oldDays)
    // Retention has not touched the attempt of a younger pointer.
    const keptMs = Math.min(
      policy.runsMs ?? Number.POSITIVE_INFINITY,
      policy.artifactsMs ?? Number.POSITIVE_INFINITY,
    )
    const pointers = await removeDeadCachePointers(
      artifacts,
      signal,
      isObjectStore(artifacts.root) ? clock.now() - keptMs : undefined,
    )
    removed += reportChanges(this.#deps, 'cache_pointers_removed', pointers)
    return { removed, failed }
  }

  /** Two schedulers that ask at the same moment both sweep: they find less, and do no harm. */
  async #isDue(): Promise<boolean> {
    const { artifacts, clock } = this.#deps
    const files = openStore(artifacts.root)
    const written = Number((await files.get(markerName))?.toString())
    const sweptAt = written || ((await files.head(markerName))?.modifiedAt ?? Number.NEGATIVE_INFINITY)
    // The limit is a little short, or the scheduler that made the marker would find it a moment too young.
    const now = clock.now()
    if (now - sweptAt < (isObjectStore(artifacts.root) ? 24 : 1) * hourMs - hourMs / 10) return false
    await files.put(markerName, String(now))
    return true
  }

  async #isStale({ touchedAt, attempt }: Leftover): Promise<boolean> {
    if (this.#deps.clock.now() - touchedAt < leastAgeMs) return false
    return attempt === null || (await this.#isOver(attempt))
  }

  async #isOver({ runId, operatorId, attempt }: AttemptKey): Promise<boolean> {
    const found = await this.#deps.store.findOperatorTask({ runId, operatorId })
    if (found === null) return false
    const { task } = found
    // The job of an earlier attempt may have been adopted, and then still writes under that attempt's number.
    if (isInFlightTaskState(task.state)) {
      const outputPrefix = this.#deps.artifacts.attemptPrefix({ runId, operatorId, attempt })
      if (await new JobFolder({ attempt, outputPrefix }).has('record')) return false
    }
    return attempt < task.attempt || (attempt === task.attempt && !isInFlightTaskState(task.state))
  }

  async #remove({ files, key, attempt }: Omit<Leftover, 'touchedAt'>): Promise<boolean> {
    try {
      await files.delete(key)
      return true
    } catch (err) {
      const { runId: run_id, operatorId: operator_id, attempt: number } = attempt ?? {}
      this.#deps.logger.warn(
        { err, path: key, run_id, operator_id, attempt: number },
        'a leftover could not be removed',
      )
      return false
    }
  }
}
