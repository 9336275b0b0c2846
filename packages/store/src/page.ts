import type { Page } from '@celeriac/core'
import { decodeCursor, encodeCursor, type CursorKind, type CursorParts } from './cursor.ts'

const maxPageSize = 1_000

interface PageRequest<Key> {
  /** The key of the row that ended the previous page; null for the first page. */
  readonly after: Key | null
  /** How many rows to read: one more than the page holds, which only shows that there is more. */
  readonly rowLimit: number
  readonly toPage: <Row>(rows: readonly Row[], keyOf: (row: Row) => Key) => Page<Row>
}

/**
 * Reads the request for a page of a keyset-ordered list. A page holds 1 to 1,000 items.
 * @throws AppError VALIDATION_BODY_INVALID when the cursor cannot belong to this list
 */
export function readPageRequest<const Kinds extends readonly CursorKind[]>(
  list: string,
  kinds: Kinds,
  { limit, cursor }: { readonly limit: number; readonly cursor?: string },
): PageRequest<CursorParts<Kinds>> {
  const size = Math.min(Math.max(Math.trunc(limit) || 1, 1), maxPageSize)
  return {
    after: cursor === undefined ? null : decodeCursor(list, cursor, kinds),
    rowLimit: size + 1,
    toPage(rows, keyOf) {
      const items = rows.slice(0, size)
      const last = rows.length > size ? items.at(-1) : undefined
      return { items, cursor: last === undefined ? null : encodeCursor(list, keyOf(last)) }
    },
  }
}
