import { countersOf, isFreeText, type InputHistogram } from './input-histograms.ts'
import { leastScoresPerBin, psi, verdictOf } from './psi.ts'

export interface InputDrift {
  readonly histogram: InputHistogram
  readonly rows: number
  /** Null while there are too few rows, and for free text that shows no change. */
  readonly psi: number | null
  readonly nulls: number
  /** Null if the input has no complete list of categories. */
  readonly unknown: number | null
}

/** Compares the counters of an `InputCounter` with its histograms. The inputs with the highest PSI come first. */
export function measureInputDrift(
  histograms: readonly InputHistogram[],
  counts: readonly number[],
): readonly InputDrift[] {
  let start = 0
  const drifts = histograms.map((histogram) => {
    const { shares, rare } = histogram
    const served = shares.map((_, place) => counts[start + place] ?? 0)
    const unknown = counts[start + shares.length] ?? 0
    start += countersOf(histogram)
    // For the PSI, unknown categories share the bin of rare ones.
    served[shares.length - 2] = (served.at(-2) ?? 0) + unknown
    const rows = served.reduce((sum, count) => sum + count, 0)
    const isEnough = rows >= leastScoresPerBin * Math.max(2, shares.filter((share) => share > 0).length)
    const index = psi(
      shares,
      served.map((count) => count / rows),
    )
    const isText = isFreeText(histogram)
    // Nearly all free text falls into one bin, so a low PSI proves nothing.
    const isBlind = isText && verdictOf(index) === 'stable'
    return {
      histogram,
      rows,
      psi: isEnough && !isBlind ? index : null,
      nulls: served.at(-1) ?? 0,
      unknown: rare === undefined || isText ? null : unknown,
    }
  })
  return drifts.toSorted((one, other) => (other.psi ?? -1) - (one.psi ?? -1))
}
