import { checkRows, type CheckedRow, type GivenRow, type ModelSignature } from '@celeriac/contracts'
import { AppError, type JsonValue } from '@celeriac/core'

/** Rows that are checked and encoded. */
export interface RowTexts {
  /** JSON of each row, a list in the order of the signature. */
  readonly texts: readonly string[]
  readonly cells: number
  /** The rows as an `InputCounter` counts them, if the signature has histograms. */
  readonly inputCounts?: Float64Array
}

/** Rows that fit. Throws VALIDATION_ROW_INVALID with all that does not. */
export function checkedRows(
  signature: Pick<ModelSignature, 'inputs'>,
  given: readonly GivenRow[],
  columns: readonly string[] | null,
): readonly CheckedRow[] {
  const { rows, problems } = checkRows(signature, given, columns)
  if (problems.length === 0) return rows
  throw new AppError('VALIDATION_ROW_INVALID', "the rows do not match the model's signature", {
    details: { fields: problems as unknown as JsonValue },
  })
}
