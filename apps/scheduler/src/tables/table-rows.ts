import type { TableRowsView } from '@celeriac/contracts'
import { entryBeside } from '../threads/thread-entry.ts'
import { readRows, type WantedRows } from './read-rows.ts'
import { inThread, smallBytes } from './reading-queue.ts'
import type { TablePart } from './table-parts.ts'

const entry = entryBeside(import.meta.url, 'rows-thread')

/** A page of rows, read where it holds no other request up. */
export function tableRows(
  parts: readonly TablePart[],
  page: Omit<WantedRows, 'paths'>,
): Promise<TableRowsView> {
  const wanted = { ...page, paths: parts.map(({ path }) => path) }
  const bytes = parts.reduce((sum, part) => sum + part.bytes, 0)
  // Values that repeat make a small file of very many rows.
  return bytes <= smallBytes && (page.total ?? 0) <= 10_000 ? readRows(wanted) : inThread(entry, wanted)
}
