import type { PoolReport } from '@celeriac/contracts'
import type { Instant, Surpluses } from '@celeriac/core'

/** A peer reports at least once a second, and counts as gone after this time. */
const reportTtlMs = 3_000
/** After partitions have moved, their new owner has this long to load their runs and report them. */
const settleMs = 1_000
/** A scheduler of a release without pools never reports, so nobody waits for a missing partition longer than this. */
const missingMs = 30_000

/** The last report of each live peer. It is pure: callers give it the time. */
export class PeerReports {
  readonly #heard = new Map<string, { readonly report: PoolReport; readonly at: Instant }>()
  #spread = ''
  #spreadSince: Instant = 0

  heard(report: PoolReport, now: Instant): void {
    if (report.partitions.length === 0) this.#heard.delete(report.name)
    else this.#heard.set(report.name, { report, at: now })
  }

  live(now: Instant): PoolReport[] {
    for (const [name, { at }] of this.#heard) if (now - at > reportTtlMs) this.#heard.delete(name)
    return Array.from(this.#heard.values(), ({ report }) => report)
  }

  /** Whether the operators of all partitions are counted, without which a limit could be overrun. */
  isComplete(owned: readonly number[], all: readonly number[], now: Instant): boolean {
    const lists = [owned, ...this.live(now).map(({ partitions }) => partitions)]
    const spread = JSON.stringify(lists)
    if (spread !== this.#spread) {
      this.#spread = spread
      this.#spreadSince = now
    }
    const counted = new Set(lists.flat())
    return now - this.#spreadSince >= (all.every((one) => counted.has(one)) ? settleMs : missingMs)
  }
}

/** Adds up the numbers that several schedulers give for the same names. */
export function addUp(lists: readonly PoolReport['leads'][]): Surpluses {
  const sums = new Map<string, number>()
  for (const [name, value] of lists.flat()) sums.set(name, (sums.get(name) ?? 0) + value)
  return sums
}
