import { maxPredictRows, type Cell, type ModelSignature, type SignatureColumn } from '@celeriac/contracts'
import { parse } from 'csv-parse/sync'
import { Problems } from './problems.ts'
import { checkColumns, type InvocationRows } from './invocation-rows.ts'

/** What pandas reads as a missing value, where it cannot be a value itself. */
const missing = new Set(['', 'NaN', 'nan', 'NA', 'N/A', '#N/A', 'null', 'NULL', 'None'])
const decimal = /^[+-]?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?$/i

/**
 * Rows of a CSV text with a header, each cell of the type that the model wants for its column. What is not of that type
 * stays text, so that the check of the rows says where it is. Throws VALIDATION_BODY_INVALID.
 */
export function csvRows(text: string, { inputs }: Pick<ModelSignature, 'inputs'>): InvocationRows {
  const problems = new Problems()
  const [columns = [], ...records] = recordsOf(text, problems)
  checkColumns(columns, 'body.header', problems)
  if (problems.count === 0 && (records.length === 0 || records.length > maxPredictRows))
    problems.add('body', `expected a header and 1 to ${maxPredictRows} rows`)
  problems.throwIfAny('the body is not valid CSV input for the model')
  const wanted = columns.map((name) => inputs.find((input) => input.name === name))
  return { columns, rows: records.map((record) => record.map((cell, index) => cellOf(cell, wanted[index]))) }
}

function recordsOf(text: string, problems: Problems): readonly (readonly string[])[] {
  try {
    return parse(text, { bom: true, skipEmptyLines: true, to: maxPredictRows + 2 }) as string[][]
  } catch (error) {
    problems.add('body', error instanceof Error ? error.message.slice(0, 200) : 'is not CSV')
    return []
  }
}

function cellOf(cell: string, input: SignatureColumn | undefined): Cell {
  const type = input?.type
  if (type === 'string' || type === undefined) return cell === '' ? null : cell
  const text = cell.trim()
  if (missing.has(text)) return null
  if (input?.list || input?.amount?.decimal === ',') return text
  if (input?.long === true && /^-?\d{16,}$/.test(text)) return text
  if (type === 'number') return decimal.test(text) ? Number(text) : cell
  if (type === 'boolean') return /^true$/i.test(text) ? true : /^false$/i.test(text) ? false : cell
  return text
}
