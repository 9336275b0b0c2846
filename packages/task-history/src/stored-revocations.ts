import type { Clock, TaskHistoryStore } from '@celeriac/core'
import type { RevocationLog } from '@celeriac/queue'
import { RecentMap, within, type Logger } from '@celeriac/runtime'

export interface StoredRevocationsDeps {
  readonly history: Pick<TaskHistoryStore, 'listRevocations'> | null
  readonly log: Pick<RevocationLog, 'read'>
  readonly clock: Clock
  readonly logger: Logger
}

/** Workers of both kinds remember this many. */
const maxRevocations = 50_000
/** A starting Python worker waits one second for its answer. */
const maxReadMs = 500
const sampleSize = 16

/** A scheduler's copy of the stored revocations. Reads are numbered, so that a worker can be sent only the new ids. */
export class StoredRevocations {
  /** The number of the last successful read. */
  version = 0
  readonly #deps: StoredRevocationsDeps
  /** The read that first had each id. The oldest id comes first, so that a worker with a full list drops it. */
  #versions = new Map<string, number>()
  /** The highest of those, so that a worker which lacks nothing costs no pass over the list. */
  #newest = 0
  /** These ids were broadcast, or were in a sample. */
  readonly #published = new RecentMap<string, true>(maxRevocations)
  #reading: Promise<'fresh' | 'failed'> = Promise.resolve('failed')
  #isReadQueued = false
  #endedReads = 0
  #isStopped = false

  constructor(deps: StoredRevocationsDeps) {
    this.#deps = deps
  }

  listSince(version: number): string[] {
    const ids: string[] = []
    if (version < this.#newest) for (const [id, since] of this.#versions) if (since > version) ids.push(id)
    return ids
  }

  notePublished(ids: readonly string[]): void {
    for (const id of ids) this.#published.set(id, true)
  }

  /** Picks ids whose broadcast this scheduler has not heard, the newest among them. Their sender may have died before it. */
  takeSample(): string[] {
    const unheard = [...this.#versions.keys()].filter((id) => !this.#published.has(id)).toReversed()
    const sample = unheard.filter((_, at) => at % Math.ceil(unheard.length / sampleSize) === 0)
    this.notePublished(sample)
    return sample
  }

  /** Callers that come together share a read that began after they asked. Unless it is fresh, the previous list stays. */
  async refresh(): Promise<'fresh' | 'failed' | 'earlier' | 'slow'> {
    const before = this.#endedReads
    if (!this.#isReadQueued && !this.#isStopped) {
      this.#isReadQueued = true
      this.#reading = this.#reading.then(() => this.#read())
    }
    const outcome = await within(maxReadMs, this.#reading, this.#deps.clock)
    return outcome ?? (this.#endedReads === before ? 'slow' : 'earlier')
  }

  /** As `refresh`, for a caller that can wait. */
  async refreshFully(): Promise<'fresh' | 'failed'> {
    await this.refresh()
    return this.#reading
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await within(maxReadMs, this.#reading, this.#deps.clock)
  }

  /** Lists the newest first. Celery's workers cannot read the broker's log, so they get its cancelled operators too. */
  async #list(): Promise<readonly string[]> {
    const { history, log } = this.#deps
    const [calls = [], { revocations }] = await Promise.all([
      history?.listRevocations(maxRevocations),
      log.read(),
    ])
    const attempts = revocations.flatMap(({ id, isAttempt }) => (isAttempt ? id : [])).toReversed()
    return [...calls, ...attempts].slice(0, maxRevocations)
  }

  async #read(): Promise<'fresh' | 'failed'> {
    this.#isReadQueued = false
    try {
      const ids = await this.#list()
      const version = ++this.version
      this.#versions = new Map(ids.toReversed().map((id) => [id, this.#versions.get(id) ?? version]))
      this.#newest = [...this.#versions.values()].reduce((a, b) => Math.max(a, b), 0)
      return 'fresh'
    } catch (err) {
      this.#deps.logger.warn({ err }, 'cannot read the revocations; workers get the previous list')
      return 'failed'
    } finally {
      this.#endedReads += 1
    }
  }
}
