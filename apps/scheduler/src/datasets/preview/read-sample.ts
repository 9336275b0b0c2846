/** The first rows of a data set's file. Blocks while it reads: for the thread that makes previews. */
import type { DatasetRecord } from '@celeriac/core'
import { asyncBufferFromFile, parquetMetadataAsync, parquetReadObjects, type Compressors } from 'hyparquet'
import { createReadStream } from 'node:fs'
import { brotliDecompressSync, gunzipSync } from 'node:zlib'
import { bare, defaultNullTokens } from '../cells/cell-form.ts'
import { findDialect, headBytes } from '../csv/find-dialect.ts'
import { readRecords } from '../csv/records.ts'
import { headOf, type Bytes } from '../formats/spool.ts'
import type { Sample } from './describe-columns.ts'

export const sampleRows = 10_000
const sampleCharacters = 16 * 1_048_576

export interface ReadSample {
  readonly rows: Sample
  readonly isWhole: boolean
}

export const readSample = (file: string, dataset: DatasetRecord): Promise<ReadSample> =>
  dataset.format === 'csv' ? readCsv(file, dataset) : readParquet(file)

async function readCsv(path: string, { columns, reading }: DatasetRecord): Promise<ReadSample> {
  const file: Bytes = { chunks: () => createReadStream(path) }
  const { dialect } = findDialect(await headOf(file, headBytes), {
    delimiter: reading?.delimiter,
    skip_rows: 0,
  })
  const tokens = new Set<string>(reading?.nullTokens ?? defaultNullTokens)
  const records: (string | null)[][] = []
  let characters = 0
  for await (const batch of readRecords(file.chunks(), dialect))
    for (const { cells, quoted } of batch) {
      if (records.length > sampleRows || characters > sampleCharacters)
        return { rows: records.slice(1), isWhole: false }
      characters += cells.reduce((sum, cell) => sum + cell.length, cells.length)
      const isMissing = (cell: string, at: number): boolean =>
        columns[at]?.type === 'string' ? quoted[at] !== true && tokens.has(cell) : tokens.has(bare(cell))
      records.push(cells.map((cell, at) => (isMissing(cell, at) ? null : cell)))
    }
  return { rows: records.slice(1), isWhole: true }
}

/** Snappy is the library's own; what else is usual, Node has. */
export const compressors: Compressors = {
  GZIP: (input) => gunzipSync(input),
  BROTLI: (input) => brotliDecompressSync(input),
}

async function readParquet(path: string): Promise<ReadSample> {
  const file = await asyncBufferFromFile(path)
  const metadata = await parquetMetadataAsync(file)
  const rowEnd = Math.min(Number(metadata.num_rows), sampleRows)
  const objects = await parquetReadObjects({ file, metadata, compressors, rowEnd })
  const rows = objects.map((object) => Object.values(object).map(cellText))
  return { rows, isWhole: rowEnd === Number(metadata.num_rows) }
}

function cellText(value: unknown): string | null {
  if (value === null || value === undefined || Number.isNaN(value)) return null
  if (value instanceof Date) return value.toISOString()
  return typeof value === 'object'
    ? JSON.stringify(value, (_key, part: unknown) => (typeof part === 'bigint' ? String(part) : part))
    : String(value as string | number | bigint | boolean)
}
