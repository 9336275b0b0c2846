import type { DatasetPreviewView } from '@celeriac/contracts'
import type { DatasetRecord } from '@celeriac/core'
import { readChunks, withFile, type FileSource, type OpenFile } from '../decoding/file-source.ts'
import { rowsWithin, cutText } from '../tables/cut-text.ts'
import { describeColumns, type Sample } from './describe-columns.ts'
import { isFlat, openParquet, readParquetRows } from '../tables/parquet-file.ts'
import { bare, baseNullTokens } from '../cells/cell-form.ts'
import { findDialect, headBytes } from '../csv/find-dialect.ts'
import { readRecords } from '../csv/records.ts'
import { headOf, type Bytes } from '../formats/spool.ts'

const mostRows = 1_000
const mostCharacters = 4_000_000

/** Blocks for as long as the sample takes to read: up to a second for a large file. */
export async function makePreview(source: FileSource, dataset: DatasetRecord): Promise<DatasetPreviewView> {
  const { rows, isWhole } = await withFile(source, (file) => readSample(file, dataset))
  return {
    sampled_rows: rows.length,
    is_whole: isWhole,
    columns: describeColumns(dataset.columns, rows),
    rows: rowsWithin(rows.slice(0, mostRows), mostCharacters).map((row) => [...row]),
  }
}

const sampleRows = 10_000
const sampleCharacters = 16 * 1_048_576
const maxCellLength = 1_000

interface ReadSample {
  readonly rows: Sample
  readonly isWhole: boolean
}

/** The first rows of a data set's file. Blocks while it reads: only decoder processes use it. */
const readSample = (file: OpenFile, dataset: DatasetRecord): Promise<ReadSample> =>
  dataset.format === 'csv' ? readCsv(file, dataset) : readParquet(file)

async function readCsv(opened: OpenFile, { columns, reading }: DatasetRecord): Promise<ReadSample> {
  const file: Bytes = { chunks: () => readChunks(opened) }
  const { dialect } = findDialect(await headOf(file, headBytes), {
    delimiter: reading?.delimiter,
    skip_rows: 0,
  })
  const tokens = new Set<string>(reading?.nullTokens ?? baseNullTokens)
  const records: (string | null)[][] = []
  let characters = 0
  for await (const batch of readRecords(file.chunks(), dialect))
    for (const { cells, quoted } of batch) {
      if (records.length > sampleRows || characters > sampleCharacters)
        return { rows: records.slice(1), isWhole: false }
      characters += cells.reduce((sum, cell) => sum + cell.length, cells.length)
      const isMissing = (cell: string, at: number): boolean =>
        columns[at]?.type === 'string' ? quoted[at] !== true && tokens.has(cell) : tokens.has(bare(cell))
      records.push(cells.map((cell, at) => (isMissing(cell, at) ? null : cutText(cell, maxCellLength))))
    }
  return { rows: records.slice(1), isWhole: true }
}

async function readParquet(file: OpenFile): Promise<ReadSample> {
  const parquet = await openParquet(file)
  const total = Number(parquet.metadata.num_rows)
  const rows = await readParquetRows(parquet, {
    columns: parquet.schema.children.filter(isFlat),
    start: 0,
    end: Math.min(total, sampleRows),
    maxCellLength,
    maxCharacters: sampleCharacters,
    toCell: cellText,
  })
  return { rows, isWhole: rows.length === total }
}

function cellText(value: unknown): string | null {
  if (value === null || value === undefined || Number.isNaN(value)) return null
  if (value instanceof Date) return Number.isNaN(value.getTime()) ? 'out of range' : value.toISOString()
  if (value instanceof Uint8Array) return Buffer.from(value.subarray(0, maxCellLength)).toString('hex')
  return typeof value === 'object'
    ? JSON.stringify(value, (_key, part: unknown) => (typeof part === 'bigint' ? String(part) : part))
    : String(value as string | number | bigint | boolean)
}
