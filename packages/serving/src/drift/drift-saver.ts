import type { Clock, Instant, ModelRegistry } from '@celeriac/core'
import { within, type Logger } from '@celeriac/runtime'
import type { ScoreWatch, WatchedVersion } from './score-watch.ts'
import { oldestSliceAt, sumCounts } from './score-window.ts'

export type DriftStore = Pick<ModelRegistry, 'saveDriftCounts' | 'listDriftCounts'>

interface DriftSaverDeps {
  readonly watch: Pick<ScoreWatch, 'versions'>
  readonly store: DriftStore
  readonly clock: Clock
  readonly logger: Pick<Logger, 'debug'>
}

const saveEveryMs = 5_000
/** Only the metrics use the loaded counts. The API reads them from the database on every request. */
const loadEveryMs = 300_000
const stopPatienceMs = 2_000

/** Saves this scheduler's drift counts, and loads those of other and earlier schedulers. Predictions never wait for it. */
export class DriftSaver {
  readonly #deps: DriftSaverDeps
  readonly #loadedAt = new WeakMap<WatchedVersion, Instant>()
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
        for (const watched of versions) await this.#save(watched)
        for (const watched of versions) await this.#load(watched)
      })
      .catch((error: unknown) =>
        this.#deps.logger.debug({ err: error }, 'drift counts not saved, will retry'),
      )
    return this.#running
  }

  async #save({ name, version, writer, window }: WatchedVersion): Promise<void> {
    const oldestSlice = oldestSliceAt(this.#deps.clock.now())
    await window.save((entry) =>
      this.#deps.store.saveDriftCounts({ name, version, writer, oldestSlice, ...entry }),
    )
  }

  async #load(watched: WatchedVersion): Promise<void> {
    const { name, version, writer, window } = watched
    const now = this.#deps.clock.now()
    if (now - (this.#loadedAt.get(watched) ?? -Infinity) < loadEveryMs) return
    const query = { name, version, oldestSlice: oldestSliceAt(now), exceptWriter: writer }
    watched.elsewhere = sumCounts(window.width, await this.#deps.store.listDriftCounts(query))
    this.#loadedAt.set(watched, now)
  }
}
