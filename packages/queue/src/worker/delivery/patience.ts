import { isAppError, type Clock } from '@celeriac/core'
import { backoffMs, type Logger } from '@celeriac/runtime'

/** A call of a service was given up because the worker ends. */
export class Abandoned extends Error {
  override readonly name = 'Abandoned'
}

export const retryBackoff = { firstMs: 50, longestMs: 5_000 }

/** A worker waits for the broker and the result backend however long they are away, until it has to end. */
export class Patience {
  isAbandoned = false
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #pauses = new Set<() => void>()

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock
    this.#logger = logger
  }

  /** Nothing is tried again, so the tasks go back to their queues. Calls that are under way keep their outcome. */
  abandon(): void {
    this.isAbandoned = true
    for (const end of this.#pauses) end()
  }

  /** Calls a service until it can be reached. @throws Abandoned */
  async call<Result>(work: () => Promise<Result>): Promise<Result> {
    for (let tries = 0; !this.isAbandoned; tries++) {
      try {
        return await work()
      } catch (err) {
        if (!isAppError(err) || !err.retryable) throw err
        if (tries === 0) this.#logger.warn({ err }, 'the result backend cannot be reached; trying again')
        await this.pause(backoffMs(retryBackoff, tries))
      }
    }
    throw new Abandoned()
  }

  /** The pause ends early when the worker gives up, or with the signal. */
  pause(delayMs: number, signal?: AbortSignal): Promise<void> {
    if (this.isAbandoned) return Promise.resolve()
    return new Promise((resolve) => {
      const end = (): void => {
        cancel()
        this.#pauses.delete(end)
        resolve()
      }
      const cancel = this.#clock.after(delayMs, end)
      this.#pauses.add(end)
      signal?.addEventListener('abort', end)
    })
  }
}
