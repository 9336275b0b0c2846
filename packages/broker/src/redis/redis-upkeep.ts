import type { RedisLink } from './redis-link.ts'
import { maintainScript } from './session-scripts.ts'

interface Chores {
  readonly renews: boolean
  /** Ends the sessions whose lease has run out. */
  readonly reaps: boolean
  /** Restores the entries of `unacked` that are older than this. */
  readonly visibilityTimeoutMs: number | undefined
}

export interface RedisUpkeepOptions {
  readonly leaseMs: number
  readonly visibilityTimeoutMs: number
  readonly isWorker: () => boolean
  readonly onTick: () => void
}

/** The lease is renewed this many times within its length. */
export const renewalsPerLease = 9
/** Workers look for due and prioritized messages more often than callers, which can be many. */
const tickMs = { worker: 250, caller: 1_000 }

/** Runs the periodic chores of a session. Every session does them, so no single process is needed. */
export class RedisUpkeep {
  readonly #options: RedisUpkeepOptions
  #link: RedisLink | null = null
  #timer: NodeJS.Timeout | undefined
  #nextAt = Infinity
  #attachedAt = 0
  #renewedAt = 0
  #isRunning = false
  #isStopped = false

  constructor(options: RedisUpkeepOptions) {
    this.#options = options
  }

  attach(link: RedisLink): void {
    this.#link = link
    this.#attachedAt = performance.now()
    this.runWithin(0)
  }

  runWithin(delayMs: number): void {
    const waitMs = Math.min(delayMs, tickMs.caller)
    const at = performance.now() + waitMs
    if (at >= this.#nextAt || this.#isStopped) return
    clearTimeout(this.#timer)
    this.#nextAt = at
    this.#timer = setTimeout(() => void this.#tick(), waitMs)
  }

  stop(): void {
    this.#isStopped = true
    clearTimeout(this.#timer)
  }

  async #tick(): Promise<void> {
    const { leaseMs, visibilityTimeoutMs, onTick } = this.#options
    const isWorker = this.#options.isWorker()
    const renewalMs = leaseMs / renewalsPerLease
    this.#nextAt = Infinity
    this.runWithin(Math.min(isWorker ? tickMs.worker : tickMs.caller, renewalMs / 2))
    onTick()
    const link = this.#link
    if (link?.isOpen !== true || this.#isRunning) return
    const now = performance.now()
    const renews = now - this.#renewedAt >= renewalMs
    if (renews) this.#renewedAt = now
    // After an outage of Redis all leases have run out. The other sessions get time to reconnect first.
    const reaps = now - this.#attachedAt >= leaseMs / 3
    const sweeps = reaps && renews && isWorker
    const chores: Chores = { renews, reaps, visibilityTimeoutMs: sweeps ? visibilityTimeoutMs : undefined }
    this.#isRunning = true
    try {
      const dueInMs = await link.run<number | null>(maintainScript, [JSON.stringify(chores)])
      if (dueInMs === null) link.close('the session has ended')
      else if (dueInMs >= 0) this.runWithin(dueInMs)
    } catch (error) {
      link.fail(error)
    } finally {
      this.#isRunning = false
    }
  }
}
