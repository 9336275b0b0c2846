/** The rows of a map as they are typed. A map cannot hold a row without a name, or two rows of one name, but a form must. */
import { createOrdered, orderedEntries, type JsonObject, type JsonValue } from '@celeriac/core'
import { isEqual } from '../../document/json.ts'

export interface MapRow {
  readonly id: number
  /** As it is typed. */
  readonly key: string
  /** The row's key in the document. It stays while the typed key is empty or taken. Null: the row is not written yet. */
  readonly written: string | null
  readonly value: JsonValue
}

export const toMap = (rows: readonly MapRow[]): JsonObject =>
  createOrdered(rows.flatMap(({ written, value }) => (written === null ? [] : [[written, value] as const])))

export const nextRowId = (rows: readonly MapRow[]): number => Math.max(-1, ...rows.map(({ id }) => id)) + 1

/** Follows a change that was made elsewhere, such as an undo. Rows that were never written stay. */
export function syncRows(rows: readonly MapRow[], map: JsonObject): readonly MapRow[] {
  if (isEqual(toMap(rows), map)) return rows
  // A row whose key was changed elsewhere keeps its id, and so its controls and the focus.
  const renamed = rows.filter(({ written }) => written !== null && !Object.hasOwn(map, written))
  let id = nextRowId(rows)
  const synced = orderedEntries(map).map(([key, value]): MapRow => {
    const known = rows.find(({ written }) => written === key) ?? renamed.shift()
    return { id: known?.id ?? id++, key, written: key, value }
  })
  return [...synced, ...rows.filter(({ written }) => written === null)]
}

/** Writes every typed key that is free. Freeing one key may let another row have it, so this repeats. */
export function settleKeys(rows: readonly MapRow[]): readonly MapRow[] {
  const taken = new Set(rows.map(({ written }) => written))
  const free = rows.find(({ key }) => key !== '' && !taken.has(key))
  return free === undefined
    ? rows
    : settleKeys(rows.map((row) => (row === free ? { ...row, written: row.key } : row)))
}
