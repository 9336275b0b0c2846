import {
  checkRows,
  type CheckedRow,
  type GivenRow,
  type ModelSignature,
  type PredictionWarning,
} from '@celeriac/contracts'
import { AppError, type JsonValue } from '@celeriac/core'
import type { WatchedSignature } from '../drift/input-histograms.ts'
import { findWarnings } from './input-warnings.ts'

interface RowFacts {
  /** Each item of a list counts as a cell. */
  readonly cells: number
  readonly warnings?: readonly PredictionWarning[] | undefined
  /** The cells of the prediction log's key column, if it has one. */
  readonly keys?: readonly unknown[] | undefined
}

/** Rows that are checked and encoded. */
export interface RowTexts extends RowFacts {
  /** JSON of each row, a list in the order of the signature. */
  readonly texts: readonly string[]
  /** The rows as an `InputCounter` counts them, if the signature has histograms. */
  readonly inputCounts?: Float64Array
}

/** Rows that fit. Throws VALIDATION_ROW_INVALID with all that does not. */
export function checkedRows(
  signature: Pick<ModelSignature, 'inputs'>,
  given: readonly GivenRow[],
  columns: readonly string[] | null,
  key: string | null = null,
): readonly CheckedRow[] {
  const { rows, problems } = checkRows(signature, given, columns, key)
  if (problems.length === 0) return rows
  throw new AppError('VALIDATION_ROW_INVALID', "the rows do not match the model's signature", {
    details: { fields: problems as unknown as JsonValue },
  })
}

/** Small and large bodies both pass through here, so they get the same findings. Throws as `checkedRows` does. */
export function inspectRows(
  signature: Pick<WatchedSignature, 'inputs' | 'histograms'>,
  given: readonly GivenRow[],
  columns: readonly string[] | null,
  key: string | null = null,
): RowFacts & { readonly rows: readonly CheckedRow[] } {
  const { inputs } = signature
  const rows = checkedRows(signature, given, columns, key)
  let cells = rows.length * (1 + inputs.length)
  if (inputs.some(({ list }) => list))
    for (const row of rows) for (const cell of row) if (Array.isArray(cell)) cells += cell.length
  const keys =
    key === null
      ? undefined
      : readKeys(given, key, columns?.indexOf(key) ?? inputs.findIndex(({ name }) => name === key))
  return { rows, cells, warnings: findWarnings(signature, rows), keys }
}

const readKeys = (rows: readonly GivenRow[], key: string, place: number): readonly unknown[] =>
  rows.map((row) => {
    const at = Array.isArray(row) ? place : key
    const cell = Object.hasOwn(row, at) ? (row as Readonly<Record<string, unknown>>)[at] : null
    return typeof cell === 'bigint' ? String(cell) : cell
  })
