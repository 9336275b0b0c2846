import type { DatasetPreviewView } from '@celeriac/contracts'
import type { DatasetColumn } from '@celeriac/core'

export type PreviewColumn = DatasetPreviewView['columns'][number]
/** Cells as text; null: missing. */
export type Sample = readonly (readonly (string | null)[])[]

const mostTop = 10
const bins = 20

/** What the columns of a sample hold. */
export const describeColumns = (columns: readonly DatasetColumn[], rows: Sample): PreviewColumn[] =>
  columns.map(({ name, type }, index) => {
    const cells = rows.flatMap((row) => row[index] ?? [])
    const counts = new Map<string, number>()
    for (const cell of cells) counts.set(cell, (counts.get(cell) ?? 0) + 1)
    const top = [...counts].toSorted(([, a], [, b]) => b - a).slice(0, mostTop)
    const isNumeric = type === 'integer' || type === 'number'
    const numbers = isNumeric ? describeNumbers(cells.map(Number).filter(Number.isFinite)) : null
    return {
      name,
      type,
      nulls: rows.length - cells.length,
      distinct: counts.size,
      top: top.map(([value, count]) => ({ value, count })),
      numbers: numbers && { ...numbers, ...findExactRange(cells, numbers) },
    }
  })

/** JSON numbers would round long ids, so their bounds are also given as text. */
function findExactRange(cells: readonly string[], { min, max }: { min: number; max: number }) {
  if (Math.max(-min, max) <= Number.MAX_SAFE_INTEGER) return null
  if (!cells.every((cell) => /^\s*[+-]?\d+\s*$/.test(cell))) return null
  const sorted = cells.map((cell) => BigInt(cell)).toSorted((a, b) => (a < b ? -1 : a > b ? 1 : 0))
  return { exact_range: { min: String(sorted[0]), max: String(sorted.at(-1)) } }
}

function describeNumbers(values: readonly number[]): PreviewColumn['numbers'] {
  const sorted = values.toSorted((a, b) => a - b)
  const [min, max] = [sorted[0], sorted.at(-1)]
  if (min === undefined || max === undefined) return null
  const mean = values.reduce((sum, value) => sum + value / values.length, 0)
  const variance = values.reduce((sum, value) => sum + (value - mean) ** 2 / values.length, 0)
  const middle = [
    sorted[Math.floor((sorted.length - 1) / 2)] ?? min,
    sorted[Math.ceil((sorted.length - 1) / 2)] ?? max,
  ]
  return {
    min,
    median: ((middle[0] ?? 0) + (middle[1] ?? 0)) / 2,
    mean,
    max,
    std: Math.sqrt(variance),
    histogram: histogramOf(values, min, max),
  }
}

function histogramOf(
  values: readonly number[],
  min: number,
  max: number,
): { from: number; to: number; count: number }[] {
  const width = (max - min) / bins
  // Values that differ by less than a number can tell have no parts.
  if (!(width > 0) || !Number.isFinite(width) || min + width === min) return []
  const counts = Array.from({ length: bins }, () => 0)
  for (const value of values) {
    const index = Math.min(bins - 1, Math.floor((value - min) / width))
    counts[index] = (counts[index] ?? 0) + 1
  }
  return counts.map((count, index) => ({
    from: min + index * width,
    to: index === bins - 1 ? max : min + (index + 1) * width,
    count,
  }))
}
