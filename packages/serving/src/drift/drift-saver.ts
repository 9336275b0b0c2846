import type { Clock, Instant, Store } from '@celeriac/core'
import { within, type Logger } from '@celeriac/runtime'
import { verdictOf } from './psi.ts'
import { measureWatched, type ScoreWatch, type WatchedVersion } from './score-watch.ts'
import { oldestSliceAt, sumCounts } from './score-window.ts'

export type DriftStore = Pick<Store, 'saveDriftCounts' | 'listDriftCounts' | 'recordDrift'>

interface DriftSaverDeps {
  readonly watch: Pick<ScoreWatch, 'versions'>
  readonly store: DriftStore
  readonly clock: Clock
  readonly logger: Pick<Logger, 'debug'>
}

const saveEveryMs = 5_000
/** The metrics and the events use the loaded counts. The API reads them from the database on every request. */
const loadEveryMs = 300_000
const stopPatienceMs = 2_000

/**
 * Saves this scheduler's drift counts, loads those of other and earlier schedulers, and records when a version begins or
 * ceases to drift. Predictions never wait for it.
 */
export class DriftSaver {
  readonly #deps: DriftSaverDeps
  readonly #loadedAt = new WeakMap<WatchedVersion, Instant>()
  /** Whether a version drifted when this scheduler last told the database. */
  readonly #recorded = new WeakMap<WatchedVersion, boolean>()
  #running: Promise<void> = Promise.resolve()
  #cancelTimer: (() => void) | null = null

  constructor(deps: DriftSaverDeps) {
    this.#deps = deps
  }

  start(): void {
    this.#cancelTimer = this.#deps.clock.after(saveEveryMs, () => {
      void this.runOnce().then(() => this.#cancelTimer !== null && this.start())
    })
  }

  async stop(): Promise<void> {
    this.#cancelTimer?.()
    this.#cancelTimer = null
    await within(stopPatienceMs, this.runOnce(), this.#deps.clock)
  }

  /** Passes run one after another, or older counts could overwrite newer ones. Never rejects. */
  runOnce(): Promise<void> {
    this.#running = this.#running
      .then(async () => {
        const versions = this.#deps.watch.versions()
        const served = new Set<WatchedVersion>()
        for (const watched of versions) if (await this.#save(watched)) served.add(watched)
        for (const watched of versions) {
          const isStale = this.#deps.clock.now() - (this.#loadedAt.get(watched) ?? -Infinity) >= loadEveryMs
          if (isStale || (served.has(watched) && this.#seemsChanged(watched)))
            await this.#loadAndRecord(watched)
        }
      })
      .catch((error: unknown) =>
        this.#deps.logger.debug({ err: error }, 'drift counts not saved, will retry'),
      )
    return this.#running
  }

  /** Returns whether there were new counts. */
  async #save({ name, version, writer, window }: WatchedVersion): Promise<boolean> {
    const oldestSlice = oldestSliceAt(this.#deps.clock.now())
    let hasSaved = false
    await window.save(async (entry) => {
      await this.#deps.store.saveDriftCounts({ name, version, writer, oldestSlice, ...entry })
      hasSaved = true
    })
    return hasSaved
  }

  #seemsChanged(watched: WatchedVersion): boolean {
    const episode = judgeEpisode(watched, this.#deps.clock.now())
    return episode !== null && episode.isDrifting !== this.#recorded.get(watched)
  }

  /** Only fresh counts begin or end an episode, or two schedulers with different old ones would undo each other. */
  async #loadAndRecord(watched: WatchedVersion): Promise<void> {
    const { name, version, writer, window } = watched
    const now = this.#deps.clock.now()
    const query = { name, version, oldestSlice: oldestSliceAt(now), exceptWriter: writer }
    watched.elsewhere = sumCounts(window.width, await this.#deps.store.listDriftCounts(query))
    const episode = judgeEpisode(watched, now)
    if (episode !== null) {
      await this.#deps.store.recordDrift({ name, version, ...episode })
      this.#recorded.set(watched, episode.isDrifting)
    }
    this.#loadedAt.set(watched, now)
  }
}

/**
 * An episode begins at `shifted` and ends at `stable`, so a PSI that hovers around one threshold fires once. Returns null in
 * between, and for too few rows. Inputs count only if no numeric score is watched: one input that always grows, such as an
 * id, would otherwise keep the episode open for ever.
 */
function judgeEpisode(watched: WatchedVersion, now: Instant): { isDrifting: boolean; psi: number } | null {
  const drift = measureWatched(watched, now)
  const hasScores = drift.reference !== null && drift.reference.labels === undefined
  const measured = [drift, ...(hasScores ? [] : drift.inputs)].flatMap((each) => each.psi ?? [])
  const psi = Math.max(...measured)
  if (measured.length === 0 || verdictOf(psi) === 'moderate') return null
  return { isDrifting: verdictOf(psi) === 'shifted', psi }
}
