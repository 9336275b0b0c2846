import type { Instant } from '@celeriac/core'

/** A lease that is not renewed for this long is overdue. Workers renew theirs once a second. */
export const leaseTtlMs = 4_000
/** After a longer gap this process was asleep or the clock jumped, so it cannot tell who has been silent. */
const longestGapMs = 1_000
/** After an outage of the broker workers need time to return: they pause up to 5 s between two tries. */
const reopenGraceMs = 10_000

interface Lease {
  worker: string
  expiresAt: Instant
  /** Another worker that runs the same attempt, delivered twice. */
  rival: { readonly worker: string; readonly expiresAt: Instant } | null
}

/**
 * Records by their heartbeats which attempts in flight have a live worker. It is pure: callers give it the time.
 *
 *   cover ─▶ held by a worker ──renew──▶ held        overdue ──▶ passed on to a rival, or released
 *              └──── not renewed for the TTL ─────────▶ ┘
 *
 * Only a scheduler that has listened all the time may call a lease overdue: `look` says so, and otherwise gives every lease a full
 * term again. That makes the clock's jumps harmless as well.
 */
export class Leases {
  readonly #leases = new Map<string, Lease>()
  #lookedAt: Instant | null = null
  #wasDeaf = true

  get size(): number {
    return this.#leases.size
  }

  /** Names the worker that holds the lease, if one does. */
  holderOf(attemptId: string): string | undefined {
    return this.#leases.get(attemptId)?.worker
  }

  /** The attempt is the worker's from now on: it says so, or the database does. */
  cover(attemptId: string, worker: string, now: Instant): void {
    this.#leases.set(attemptId, { worker, expiresAt: now + leaseTtlMs, rival: null })
  }

  /** Gives the lease a full term, if there is one. */
  extend(attemptId: string, now: Instant): void {
    const lease = this.#leases.get(attemptId)
    if (lease !== undefined) lease.expiresAt = now + leaseTtlMs
  }

  /**
   * The worker lists the attempt. `running` is who runs it by the database, null when nobody does.
   * @returns whether the lease is this worker's; of several that run one attempt, the first keeps it while it is alive
   */
  renew(attemptId: string, worker: string, running: string | null, now: Instant): boolean {
    const expiresAt = now + leaseTtlMs
    const held = this.#leases.get(attemptId) ?? { worker: running ?? worker, expiresAt, rival: null }
    this.#leases.set(attemptId, held)
    if (running !== null && held.worker !== running) Object.assign(held, { worker: running, expiresAt })
    else if (running === null && held.expiresAt <= now) held.worker = worker
    if (held.worker === worker) held.expiresAt = Math.max(held.expiresAt, expiresAt)
    else held.rival = { worker, expiresAt }
    return held.worker === worker
  }

  release(attemptId: string): void {
    this.#leases.delete(attemptId)
  }

  /**
   * Must be called at least every {@link longestGapMs}, and before leases are judged.
   * @param canHear whether heartbeats could arrive since the last look
   * @returns whether leases may be judged now
   */
  look(now: Instant, canHear: boolean): boolean {
    const gapMs = this.#lookedAt === null ? Infinity : now - this.#lookedAt
    this.#lookedAt = now
    const isBack = canHear && this.#wasDeaf
    this.#wasDeaf = !canHear
    // mutation point: deafness-ignored
    if (canHear && !isBack && gapMs >= 0 && gapMs <= longestGapMs) return true
    const expiresAt = now + (isBack ? reopenGraceMs : leaseTtlMs)
    for (const lease of this.#leases.values()) Object.assign(lease, { expiresAt, rival: null })
    return false
  }

  isOverdue(attemptId: string, now: Instant): boolean {
    const lease = this.#leases.get(attemptId)
    return lease !== undefined && lease.expiresAt <= now
  }

  /** Ids of the attempts whose leases are overdue. */
  overdue(now: Instant): string[] {
    return [...this.#leases].filter(([, { expiresAt }]) => expiresAt <= now).map(([id]) => id)
  }

  /** Passes an overdue lease to another worker that runs the attempt. Without one, releases it and returns null. */
  passOn(attemptId: string, now: Instant): string | null {
    const rival = this.#leases.get(attemptId)?.rival ?? null
    if (rival === null || rival.expiresAt <= now) {
      this.#leases.delete(attemptId)
      return null
    }
    this.#leases.set(attemptId, { worker: rival.worker, expiresAt: rival.expiresAt, rival: null })
    return rival.worker
  }
}
