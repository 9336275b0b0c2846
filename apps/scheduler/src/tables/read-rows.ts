/** A page of the rows of a table. It blocks while it decodes, so large tables are read in a thread. */
import type { TableRowsView } from '@celeriac/contracts'
import { asyncBufferFromFile, parquetMetadataAsync, parquetRead, parquetSchema } from 'hyparquet'
import { isDeepStrictEqual } from 'node:util'
import { compressors } from '../datasets/preview/read-sample.ts'

export interface WantedRows {
  /** The table's Parquet files, in order. */
  readonly paths: readonly string[]
  /** Where the number of rows is known, files behind the page are not opened. */
  readonly total: number | null
  readonly offset: number
  readonly limit: number
}

const mostCells = 200_000
const mostCharacters = 4_000_000

export async function readRows({ paths, total, offset, limit }: WantedRows): Promise<TableRowsView> {
  const rows: unknown[][] = []
  let columns: string[] = []
  let passed = 0
  for (const path of paths) {
    const file = await asyncBufferFromFile(path)
    const metadata = await parquetMetadataAsync(file)
    const names = parquetSchema(metadata).children.map(({ element }) => element.name)
    if (path === paths[0]) columns = names
    else if (!isDeepStrictEqual(names, columns))
      throw new Error('the files of the table have different columns')
    const end = offset + Math.min(limit, Math.ceil(mostCells / columns.length))
    const [rowStart, rowEnd] = [
      Math.max(0, offset - passed),
      Math.min(Number(metadata.num_rows), end - passed),
    ]
    if (rowStart < rowEnd) {
      const part = Array.from({ length: rowEnd - rowStart }, (): unknown[] => [])
      // A row group may have a million rows: only one column of it is in memory at a time.
      for (const name of columns)
        await parquetRead({
          file,
          metadata,
          compressors,
          parsers,
          rowStart,
          rowEnd,
          columns: [name],
          onComplete: (read) => read.forEach(([cell], index) => part[index]?.push(jsonOf(cell))),
        })
      rows.push(...part)
    }
    passed += Number(metadata.num_rows)
    if (total !== null && passed > end) break
  }
  const sent = fitting(rows)
  const next = offset + sent.length
  return { columns, rows: sent, offset, total: total ?? passed, next_offset: next < passed ? next : null }
}

/** The first row always fits, so that a client gets on. */
function fitting(rows: unknown[][]): unknown[][] {
  let characters = 0
  const over = rows.findIndex((row) => (characters += JSON.stringify(row).length) > mostCharacters)
  return over === -1 ? rows : rows.slice(0, Math.max(1, over))
}

/** A day has no time, and a Date would cut off what is finer than a millisecond. */
const parsers = {
  dateFromDays: (days: number): string => new Date(days * 86_400_000).toISOString().replace(/T.*/, ''),
  timestampFromMilliseconds: (ticks: bigint) => timeOf(ticks, 3),
  timestampFromMicroseconds: (ticks: bigint) => timeOf(ticks, 6),
  timestampFromNanoseconds: (ticks: bigint) => timeOf(ticks, 9),
}

function timeOf(ticks: bigint, digits: number): string {
  const perSecond = 10n ** BigInt(digits)
  const fraction = ((ticks % perSecond) + perSecond) % perSecond
  const seconds = new Date(Number((ticks - fraction) / perSecond) * 1_000).toISOString().slice(0, -5)
  return `${seconds}${`.${String(fraction).padStart(digits, '0')}`.replace(/\.?0+$/, '')}Z`
}

function jsonOf(value: unknown): unknown {
  if (value === null || value === undefined || Number.isNaN(value)) return null
  if (typeof value === 'number') return Number.isFinite(value) ? value : String(value)
  if (typeof value === 'bigint') return Number.isSafeInteger(Number(value)) ? Number(value) : String(value)
  if (typeof value !== 'object') return value
  if (Array.isArray(value) || ArrayBuffer.isView(value)) return Array.from(value as unknown[], jsonOf)
  return Object.fromEntries(Object.entries(value).map(([key, part]) => [key, jsonOf(part)]))
}
