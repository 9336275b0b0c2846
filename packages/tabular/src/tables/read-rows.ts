/** A page of the rows of a table. It blocks while it decodes, so only decoder processes use it. */
import type { TableRowsView } from '@celeriac/contracts'
import { isDeepStrictEqual } from 'node:util'
import { withFile, type FileSource, type OpenFile } from '../decoding/file-source.ts'
import { rowsWithin } from './cut-text.ts'
import { openParquet, readParquetRows } from './parquet-file.ts'

export interface WantedRows {
  /** The table's Parquet files, in order. */
  readonly files: readonly FileSource[]
  /** Where the number of rows is known, files behind the page are not opened. */
  readonly total: number | null
  readonly offset: number
  readonly limit: number
}

const mostCells = 200_000
const mostCharacters = 4_000_000
const maxCellLength = 100_000

export async function readRows({ files, total, offset, limit }: WantedRows): Promise<TableRowsView> {
  const rows: unknown[][] = []
  let columns: string[] = []
  let passed = 0
  let end = offset + limit
  async function readPart(file: OpenFile, isFirst: boolean): Promise<void> {
    const parquet = await openParquet(file)
    const { metadata, schema } = parquet
    const names = schema.children.map(({ element }) => element.name)
    if (isFirst) columns = names
    else if (!isDeepStrictEqual(names, columns))
      throw new Error('the files of the table have different columns')
    end = Math.min(end, offset + Math.ceil(mostCells / columns.length))
    const [rowStart, rowEnd] = [
      Math.max(0, offset - passed),
      Math.min(Number(metadata.num_rows), end - passed),
    ]
    if (rowStart < rowEnd) {
      const part = await readParquetRows(parquet, {
        columns: schema.children,
        start: rowStart,
        end: rowEnd,
        maxCellLength,
        maxCharacters: mostCharacters,
        parsers,
        toCell: jsonOf,
      })
      rows.push(...part)
      // The page is full. Rows from the next file would leave a gap.
      if (part.length < rowEnd - rowStart) end = offset + rows.length
    }
    passed += Number(metadata.num_rows)
  }
  for (const [index, source] of files.entries()) {
    await withFile(source, (file) => readPart(file, index === 0))
    if (total !== null && passed > end) break
  }
  const sent = rowsWithin(rows, mostCharacters)
  const next = offset + sent.length
  return { columns, rows: sent, offset, total: total ?? passed, next_offset: next < passed ? next : null }
}

/** Stands for `infinity` and other times that a Date cannot hold, as in a preview. */
const outOfRange = 'out of range'

const formatTime = (ms: number): string | null => new Date(ms).toJSON()

/** A day has no time, and a Date would cut off what is finer than a millisecond. */
const parsers = {
  dateFromDays: (days: number): string => formatTime(days * 86_400_000)?.replace(/T.*/, '') ?? outOfRange,
  timestampFromMilliseconds: (ticks: bigint) => timeOf(ticks, 3),
  timestampFromMicroseconds: (ticks: bigint) => timeOf(ticks, 6),
  timestampFromNanoseconds: (ticks: bigint) => timeOf(ticks, 9),
}

function timeOf(ticks: bigint, digits: number): string {
  const perSecond = 10n ** BigInt(digits)
  const fraction = ((ticks % perSecond) + perSecond) % perSecond
  const seconds = formatTime(Number((ticks - fraction) / perSecond) * 1_000)?.slice(0, -5)
  if (seconds === undefined) return outOfRange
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
