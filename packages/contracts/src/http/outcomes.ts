/** The two labels of a target, from which the server and the console choose the positive one. */
import { readPositiveLabel } from '@celeriac/core'
import type { DatasetPreviewView } from './datasets.ts'

export interface Outcome {
  readonly label: string
  readonly share: number
  /** Whether it sorts after the other label. */
  readonly isLast: boolean
}

/** Both labels, the rarer first. Empty unless the sample shows that the target has exactly two. */
export function listOutcomes(sample: DatasetPreviewView, target: string | null): readonly Outcome[] {
  const index = sample.columns.findIndex(({ name }) => name === target)
  const column = sample.columns[index]
  if (column?.distinct !== 2) return []
  // The start of a file that is sorted by the target says nothing about the rest.
  if (!sample.is_whole && new Set(sample.rows.flatMap((row) => row[index] ?? [])).size < 2) return []
  const values = column.top.map(({ value }) => readLabel(value, column.type))
  const [first = null, second = null] = values
  if (first === null || second === null || first === second) return []
  return column.top
    .map(({ count }, at) => ({
      label: String(values[at]),
      share: count / (sample.sampled_rows - column.nulls),
      isLast: at === (first > second ? 0 : 1),
    }))
    .toSorted((a, b) => a.share - b.share || Number(b.isLast) - Number(a.isLast))
}

/** Returns null for a cell that a trainer might spell differently, or not take for a class. */
function readLabel(cell: string, type: string): string | number | null {
  if (type === 'string') return cell === cell.trim() ? cell : null
  if (type === 'boolean') return /^(true|false)$/i.test(cell) ? cell.toLowerCase() : null
  return Number.isSafeInteger(Number(cell)) ? Number(cell) : null
}

/** A new version keeps the positive label of the serving one, or its callers' probabilities would be reversed. */
export function findKeptOutcome(
  outcomes: readonly Outcome[],
  served: Readonly<Record<string, unknown>> | undefined,
): Outcome | undefined {
  const kept = served && readPositiveLabel(served)
  return outcomes.find(({ label }) => label === kept)
}
