import type { Clock, Instant } from '@celeriac/core'
import { z } from 'zod'

/** Celery 5.7 tells other workers a list of revoked ids. Older versions and ours tell the time of each by its id. */
export const revokedListSchema = z
  .union([z.array(z.string()), z.record(z.string(), z.unknown())])
  .nullish()
  .transform((given) => (Array.isArray(given) ? given : Object.keys(given ?? {})))

/**
 * The ids of revoked tasks that may yet arrive. By default only their number is bounded, because a task can wait
 * for days in a delay or a backlog.
 */
export class RevokedIds {
  readonly #clock: Clock
  readonly #maxIds: number
  readonly #maxAgeMs: number
  /** They are in order of revocation, so that the oldest come first. */
  readonly #ids = new Map<string, Instant>()

  constructor(clock: Clock, limits: { readonly maxIds?: number; readonly maxAgeMs?: number } = {}) {
    this.#clock = clock
    this.#maxIds = limits.maxIds ?? 50_000
    this.#maxAgeMs = limits.maxAgeMs ?? Infinity
  }

  get size(): number {
    return this.#ids.size
  }

  add(id: string): void {
    const now = this.#clock.now()
    this.#ids.delete(id)
    this.#ids.set(id, now)
    for (const [oldest, at] of this.#ids) {
      if (this.#ids.size <= this.#maxIds && at + this.#maxAgeMs > now) return
      this.#ids.delete(oldest)
    }
  }

  /** Lists those that are still remembered. */
  all(): readonly string[] {
    return [...this.#ids.keys()].filter((id) => this.has(id))
  }

  /**
   * Gives the seconds since the epoch by id, the form that workers of all versions read. Celery before 5.7 refuses a time
   * that is a whole number, as JSON writes one of a full second.
   */
  byTime(): Readonly<Record<string, number>> {
    const remembered = [...this.#ids].filter(([id]) => this.has(id))
    return Object.fromEntries(remembered.map(([id, at]) => [id, (at % 1_000 === 0 ? at + 1 : at) / 1_000]))
  }

  has(id: string): boolean {
    const at = this.#ids.get(id)
    return at !== undefined && at + this.#maxAgeMs > this.#clock.now()
  }
}
