/** The columns at a port, and the operations on them that rules are made of. */
import type { JsonObject, JsonValue } from '@celeriac/core'

export interface PortColumn {
  readonly name: string
  /** As in the data set. Null for a column that an operator makes or changes, and so is `nulls`. */
  readonly type: string | null
  readonly nulls: number | null
}

export interface PortColumns {
  readonly columns: readonly PortColumn[]
  /** False: the names depend on the data or on an algorithm without a rule, so the list is a good guess. */
  readonly isExact: boolean
}

export type Columns = readonly PortColumn[]
export type ColumnRule = (before: Columns, params: JsonObject) => PortColumns

export const namesIn = (value: JsonValue | undefined): readonly string[] | null =>
  Array.isArray(value) ? value.filter((name) => typeof name === 'string') : null

export const made = (name: string): PortColumn => ({ name, type: null, nulls: null })

/** Of two columns with one name the later one counts, in the place of the earlier one. */
export const joined = (...lists: readonly Columns[]): Columns => [
  ...new Map(lists.flat().map((column) => [column.name, column])).values(),
]

/** In the order of the names. Without names, all. */
export function picked(columns: Columns, names: readonly string[] | null): Columns {
  if (names === null) return columns
  const byName = new Map(columns.map((column) => [column.name, column]))
  return names.flatMap((name) => byName.get(name) ?? [])
}

export function without(columns: Columns, names: JsonValue | undefined): Columns {
  const excluded = new Set(namesIn(names))
  return columns.filter(({ name }) => !excluded.has(name))
}

export const entriesIn = (value: JsonValue | undefined): ReadonlyMap<string, JsonValue> =>
  new Map(typeof value === 'object' ? Object.entries(value ?? {}) : [])
