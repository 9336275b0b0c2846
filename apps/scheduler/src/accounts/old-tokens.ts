import type { AccountStore, Clock } from '@celeriac/core'
import { Loop, reportChanges, type PassDeps, type Service } from '@celeriac/runtime'

export interface OldTokensDeps extends PassDeps {
  readonly store: Pick<AccountStore, 'deleteOldTokens'>
  readonly clock: Clock
}

const hourMs = 3_600_000
/** Tokens that have ended are listed for so long. */
const keptMs = 30 * 24 * hourMs
const batchSize = 1_000

/** Deletes tokens that ended long ago, once an hour: each login leaves one. Several schedulers do no harm. */
export class OldTokens implements Service {
  readonly name = 'old-tokens'
  readonly #deps: OldTokensDeps
  readonly #loop = new Loop()

  constructor(deps: OldTokensDeps) {
    this.#deps = deps
  }

  async start(): Promise<void> {
    const { clock, logger } = this.#deps
    this.#loop.start(clock, hourMs, async () => {
      await this.runOnce().catch((err: unknown) =>
        logger.warn({ err }, 'tokens that ended long ago were not deleted'),
      )
      return hourMs
    })
  }

  async stop(): Promise<void> {
    await this.#loop.stop()
  }

  /** Gives how many were deleted. */
  async runOnce(): Promise<number> {
    let deleted = 0
    while (!this.#loop.signal.aborted) {
      const batch = await this.#deps.store.deleteOldTokens({ olderThanMs: keptMs, limit: batchSize })
      deleted += reportChanges(this.#deps, 'tokens_deleted', batch, { deleted: batch })
      if (batch < batchSize) break
    }
    return deleted
  }
}
