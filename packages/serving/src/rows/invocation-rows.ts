import {
  maxPredictRows,
  mlflowFormats,
  type GivenRow,
  type MlflowBody,
  type SignatureColumn,
} from '@celeriac/contracts'
import { Problems } from './problems.ts'

/** Rows as the gateway takes them; `columns` names the places of lists, null: the order of the signature. */
export interface InvocationRows {
  readonly rows: readonly GivenRow[]
  readonly columns: readonly string[] | null
}

/**
 * The rows of a JSON body, whichever of the formats it has. `wanted` tells a list that is one value from a row or a
 * column. Throws VALIDATION_BODY_INVALID with every problem.
 */
export function invocationRows(body: MlflowBody, wanted: readonly SignatureColumn[] = []): InvocationRows {
  const problems = new Problems()
  const found = rowsOf(body, wanted, problems)
  const format = mlflowFormats.find((each) => body[each] !== undefined) ?? 'inputs'
  const { length } = found.rows
  if (problems.count === 0 && (length === 0 || length > maxPredictRows))
    problems.add(`body.${format}`, `expected 1 to ${maxPredictRows} rows, got ${length}`)
  problems.throwIfAny('the body does not match its schema')
  return found
}

function rowsOf(
  { dataframe_split: split, dataframe_records: records, instances, inputs }: MlflowBody,
  wanted: readonly SignatureColumn[],
  problems: Problems,
): InvocationRows {
  if (split !== undefined) {
    checkColumns(split.columns, 'body.dataframe_split.columns', problems)
    return { rows: split.data, columns: split.columns }
  }
  if (records !== undefined) return { rows: records, columns: null }
  if (instances !== undefined) return { rows: listedRows(instances, wanted), columns: null }
  if (Array.isArray(inputs)) return { rows: listedRows(inputs, wanted), columns: null }
  return columnRows(inputs ?? {}, wanted, problems)
}

/** Entries that are no rows by themselves are those of a model with one input. */
function listedRows(entries: readonly unknown[], wanted: readonly SignatureColumn[]): readonly GivenRow[] {
  const takesOneList = wanted.length === 1 && Boolean(wanted[0]?.list)
  return entries.map((entry) =>
    typeof entry !== 'object' || entry === null || (takesOneList && isFlatList(entry))
      ? [entry]
      : (entry as GivenRow),
  )
}

/** Nulls alone are missing lists, not the items of one. */
const isFlatList = (value: unknown): boolean =>
  Array.isArray(value) &&
  !value.some(Array.isArray) &&
  (value.length === 0 || value.some((item) => item !== null))

function columnRows(
  byName: Readonly<Record<string, unknown>>,
  wanted: readonly SignatureColumn[],
  problems: Problems,
): InvocationRows {
  const columns = Object.keys(byName)
  if (areTooMany(columns, 'body.inputs', problems)) return { rows: [], columns }
  const listNames = new Set(wanted.filter(({ list }) => list).map(({ name }) => name))
  const takesList = columns.map((name) => listNames.has(name))
  // A flat list for an input of lists is the value of one row.
  const lists = Object.values(byName).map((value, at) =>
    takesList[at] && isFlatList(value) ? [value] : value,
  )
  // As in pandas, a single value is repeated for every row. Single values alone make one row.
  const first = lists.findIndex((list) => Array.isArray(list))
  const count = first === -1 ? Math.min(lists.length, 1) : (lists[first] as readonly unknown[]).length
  for (const [index, list] of lists.entries())
    if (Array.isArray(list) && list.length !== count)
      problems.add(
        `body.inputs.${columns[index]}`,
        `expected ${count} values, as in "${columns[first]}", got ${list.length}`,
      )
  // Rows of columns of different lengths would be larger than the body by far.
  if (problems.count > 0) return { rows: [], columns }
  const rows = Array.from({ length: Math.min(count, maxPredictRows + 1) }, (_, row) =>
    lists.map((list, at): unknown =>
      Array.isArray(list) ? (takesList[at] ? list[row] : single(list[row])) : list,
    ),
  )
  return { rows, columns }
}

/** Columns of shape [n, 1] are columns too. */
const single = (value: unknown): unknown => (Array.isArray(value) && value.length === 1 ? value[0] : value)

/** A column that is named twice would be taken from one place, and nobody could say which. */
export function checkColumns(columns: readonly string[], path: string, problems: Problems): void {
  if (areTooMany(columns, path, problems)) return
  const seen = new Set<string>()
  for (const [index, name] of columns.entries())
    if (seen.has(name)) problems.add(`${path}.${index}`, `"${name}" is given twice`)
    else seen.add(name)
}

/** As many as the Open Inference Protocol may name: no model has more inputs. */
const mostColumns = 5_000

function areTooMany({ length }: readonly string[], path: string, problems: Problems): boolean {
  if (length > mostColumns) problems.add(path, `expected at most ${mostColumns} columns, got ${length}`)
  return length > mostColumns
}
