import type { DriftCounts, Instant } from '@celeriac/core'

/** How far back it looks, in milliseconds. */
export const windowMs = 24 * 3_600_000
const slices = 48
const sliceMs = windowMs / slices

export const oldestSliceAt = (now: Instant): number => Math.floor(now / sliceMs) - slices + 1

export function sumCounts(
  width: number,
  entries: readonly { readonly counts: ArrayLike<number> }[],
): readonly number[] {
  return Array.from({ length: width }, (_, at) =>
    entries.reduce((sum, { counts }) => sum + (counts[at] ?? 0), 0),
  )
}

interface Slice {
  readonly slice: number
  readonly counts: Float64Array
  isSaved: boolean
}

/** Counters over the last 24 hours, in slices of half an hour. Old counts expire a slice at a time. */
export class ScoreWindow {
  readonly width: number
  #slices: Slice[] = []

  constructor(width: number) {
    this.width = width
  }

  /** The counters to add to at this moment. */
  countersAt(now: Instant): Float64Array {
    const slice = Math.floor(now / sliceMs)
    let current = this.#slices.at(-1)
    // If the clock was set back, the newest slice goes on counting.
    if (current === undefined || current.slice < slice) {
      current = { slice, counts: new Float64Array(this.width), isSaved: false }
      this.#slices = [...this.#live(now), current]
    }
    current.isSaved = false
    return current.counts
  }

  counts(now: Instant): readonly number[] {
    return sumCounts(this.width, this.#live(now))
  }

  /** Writes the slices that have changed. A slice that fails is written again by the next call. */
  async save(write: (entry: DriftCounts) => Promise<void>): Promise<void> {
    for (const entry of this.#slices.filter(({ isSaved }) => !isSaved)) {
      entry.isSaved = true
      await write({ slice: entry.slice, counts: [...entry.counts] }).catch((error: unknown) => {
        entry.isSaved = false
        throw error
      })
    }
  }

  #live(now: Instant): readonly Slice[] {
    return this.#slices.filter(({ slice }) => slice >= oldestSliceAt(now))
  }
}
