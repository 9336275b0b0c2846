export interface Bin {
  readonly from: number
  readonly to: number
  readonly count: number
}

/** Bins of one width from the least to the greatest value; one bin where all values are equal. */
export function histogramOf(values: readonly number[], bins = 20): readonly Bin[] {
  if (values.length === 0) return []
  let least = Infinity
  let greatest = -Infinity
  for (const value of values) {
    least = Math.min(least, value)
    greatest = Math.max(greatest, value)
  }
  const width = (greatest - least) / bins
  // A range can be too narrow or too wide for a number to hold its parts.
  if (width === 0 || !Number.isFinite(width)) return [{ from: least + 0, to: greatest, count: values.length }]
  const counts = Array.from({ length: bins }, () => 0)
  for (const value of values) {
    // The greatest value belongs to the last bin.
    const index = Math.min(bins - 1, Math.floor((value - least) / width))
    counts[index] = (counts[index] ?? 0) + 1
  }
  return counts.map((count, index) => ({
    from: least + index * width,
    to: index === bins - 1 ? greatest : least + (index + 1) * width,
    count,
  }))
}
