import type { Instant } from '@celeriac/core'
import type { ConsumerOptions } from '@celeriac/queue/worker'

/** A busy machine does not explain a longer time between two looks. */
const frozenAfterMs = 3_000
const askAgainMs = 200

/**
 * Notices that the process or its machine was stopped, provided that `isFrozen` is asked every second. Whatever runs first
 * after waking asks too, before it acts on what it knew: the connection may have ended meanwhile, and its end may lie in the
 * socket behind deliveries that others have long got. An answer of the broker comes behind all of that.
 */
export class FreezeWatch {
  readonly #options: ConsumerOptions & { readonly queue: string }
  readonly #onThawed: () => void
  #seenAt: Instant
  #isThawing = false
  #isStopped = false
  #cancelAsk?: () => void

  constructor(options: ConsumerOptions & { readonly queue: string }, onThawed: () => void) {
    this.#options = options
    this.#onThawed = onThawed
    this.#seenAt = options.clock.now()
  }

  stop(): void {
    this.#isStopped = true
    this.#cancelAsk?.()
  }

  /** The process was frozen, and has not heard from the broker since. */
  isFrozen(): boolean {
    const { clock, logger } = this.#options
    const now = clock.now()
    const sinceMs = now - this.#seenAt
    this.#seenAt = now
    if (sinceMs > frozenAfterMs && !this.#isThawing) {
      logger.warn({ frozen_ms: sinceMs }, 'the process was frozen; the broker is asked before it goes on')
      this.#isThawing = true
      void this.#thaw()
    }
    return this.#isThawing
  }

  async #thaw(): Promise<void> {
    const { broker, queue, clock } = this.#options
    try {
      await broker.depths([queue])
    } catch {
      if (!this.#isStopped) this.#cancelAsk = clock.after(askAgainMs, () => void this.#thaw())
      return
    }
    this.#isThawing = false
    this.#onThawed()
  }
}
