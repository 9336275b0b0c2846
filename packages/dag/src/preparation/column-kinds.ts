/** What a column is to a model, judged by its type and by the first rows of the data set. */
import type { DatasetColumn } from '@celeriac/core'

export type ColumnKind = 'number' | 'category' | 'many_categories' | 'date' | 'free_text' | 'id' | 'empty'

export interface ColumnSample {
  readonly sampled_rows: number
  readonly columns: readonly {
    readonly name: string
    readonly nulls: number
    readonly distinct: number
    readonly top: readonly { readonly value: string }[]
    readonly numbers: { readonly min: number; readonly max: number } | null
  }[]
}

export interface Feature extends DatasetColumn {
  readonly kind: ColumnKind
  /** Most of its cells are missing. */
  readonly isSparse?: boolean
}

/** Rarer values of a category share the row of zeros, which bounds the width of the table. */
export const mostCategories = 50

/** Among fewer values it is no surprise that all differ. */
const leastValues = 20

export const isNumeric = ({ type }: DatasetColumn): boolean =>
  type === 'integer' || type === 'number' || type === 'boolean'

/** @param rows of the whole data set, where they are known */
export function withKinds(
  columns: readonly DatasetColumn[],
  rows: number | null,
  sample: ColumnSample,
): Feature[] {
  const seen = new Map(sample.columns.map((column) => [column.name, column]))
  return columns.map((column) => ({
    ...column,
    isSparse: rows !== null && 2 * (column.nulls ?? 0) > rows,
    kind:
      rows !== null && column.nulls === rows
        ? 'empty'
        : kindOf(column, seen.get(column.name), sample.sampled_rows),
  }))
}

function kindOf(
  column: DatasetColumn,
  seen: ColumnSample['columns'][number] | undefined,
  rows: number,
): ColumnKind {
  if (column.type === 'date' || column.type === 'datetime') return 'date'
  const usual = isNumeric(column) ? 'number' : 'category'
  if (seen === undefined || rows - seen.nulls < leastValues) return usual
  if (column.type === 'integer' && seen.distinct === rows) {
    // Prices can all differ too, so a number is an id only by its name or by counting the rows.
    const { min = Number.NaN, max } = seen.numbers ?? {}
    const countsRows = (min === 0 || min === 1) && max === min + rows - 1
    return countsRows || isNamedLikeId(column.name) ? 'id' : usual
  }
  if (column.type !== 'string') return usual
  if (seen.distinct <= (rows - seen.nulls) / 2)
    return seen.distinct > mostCategories ? 'many_categories' : usual
  const phrases = seen.top.filter(({ value }) => /\S\s+\S+\s+\S/.test(value.slice(0, 200)))
  return phrases.length > seen.top.length / 2 ? 'free_text' : 'id'
}

const isNamedLikeId = (name: string): boolean =>
  /(^|[\s_.-])(id|key|no)$|^index$/i.test(name) || /[a-z]I[dD]$/.test(name)
