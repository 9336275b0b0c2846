import { isAppError, type AttentionStore, type Clock } from '@celeriac/core'
import { Loop, type Logger, type Service } from '@celeriac/runtime'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { findSourceChanges, type CompilingDeps } from './source-changes.ts'

interface SourceReviewDeps extends CompilingDeps {
  readonly attentionStore: AttentionStore
  readonly clock: Clock
  readonly logger: Logger
}

/** After the first pass, only a scheduler of the previous release can add work. */
const pauseMs = 600_000
const pauseAfterFaultMs = 30_000
const batchSize = 100

/**
 * Compiles once the source of each live version that an earlier release has stored, and records what would change. It holds no
 * lease, since every scheduler comes to the same result. A migration that sets `source_changes` to null starts it again.
 */
export class SourceReview implements Service {
  readonly name = 'source-review'
  readonly #deps: SourceReviewDeps
  readonly #loop = new Loop()

  constructor(deps: SourceReviewDeps) {
    this.#deps = deps
  }

  async start(): Promise<void> {
    this.#loop.start(this.#deps.clock, 0, async () => {
      try {
        return (await this.runOnce()) === batchSize ? 0 : pauseMs
      } catch (err) {
        this.#deps.logger.warn({ err }, 'stored DAGs could not be compared with their sources; trying again')
        return pauseAfterFaultMs
      }
    })
  }

  stop(): Promise<void> {
    return this.#loop.stop()
  }

  /** Returns the number of versions that were waiting. */
  async runOnce(): Promise<number> {
    const { store, attentionStore, logger } = this.#deps
    const waiting = await attentionStore.listUnreviewedVersions(batchSize)
    for (const { dagId, version } of waiting) {
      if (this.#loop.signal.aborted) break
      // Small documents are compiled on this thread, which must keep serving others.
      await nextTurn()
      const stored = await store.findDagVersion({ idOrName: dagId, version })
      if (stored === null) continue
      const changes = await findSourceChanges(stored, this.#deps).catch((err: unknown) => {
        if (isAppError(err) && err.retryable) throw err
        logger.warn({ err, dag: stored.name }, 'the source of a stored DAG could not be compiled')
        return ["it could not be compiled; see the scheduler's log"]
      })
      await attentionStore.recordSourceChanges({ dagId, version, changes })
    }
    return waiting.length
  }
}
