/** Reads rows of a Parquet file within a budget. It blocks while it decodes, so only decoder processes use it. */
import { messageOf } from '@celeriac/core'
import {
  parquetMetadataAsync,
  parquetRead,
  parquetSchema,
  type AsyncBuffer,
  type Compressors,
  type FileMetaData,
  type ParquetParsers,
  type SchemaTree,
} from 'hyparquet'
import { DEFAULT_PARSERS } from 'hyparquet/src/convert.js'
import { brotliDecompressSync, gunzipSync } from 'node:zlib'
import type { OpenFile } from '../decoding/file-source.ts'
import { fileMalformed } from '../problems/line-problem.ts'
import { shownName } from '../problems/shown-name.ts'
import { findDurations } from './arrow-durations.ts'
import { cutText } from './cut-text.ts'
import { readChunkValues } from './parquet-pages.ts'
import { findConverter } from './parquet-values.ts'

export interface ParquetFile {
  readonly file: OpenFile
  readonly buffer: AsyncBuffer
  readonly metadata: FileMetaData
  readonly schema: SchemaTree
  readonly compressors: Compressors
}

export interface RowRequest<Cell> {
  readonly columns: readonly SchemaTree[]
  readonly start: number
  readonly end: number
  /** Longer cells are cut. */
  readonly maxCellLength: number
  /** Fewer rows are returned when all cells together are longer, but at least one. */
  readonly maxCharacters: number
  readonly parsers?: Partial<ParquetParsers>
  readonly toCell: (value: unknown) => Cell
}

export async function openParquet(file: OpenFile): Promise<ParquetFile> {
  const buffer: AsyncBuffer = {
    byteLength: file.bytes,
    slice: async (start, end = file.bytes) =>
      (await file.read(start, Math.min(end, file.bytes) - start)).buffer,
  }
  const metadata = await parquetMetadataAsync(buffer, { geoparquet: false })
  // Some writers leave the total at zero.
  metadata.num_rows = metadata.row_groups.reduce((sum, group) => sum + group.num_rows, 0n)
  for (const element of metadata.schema) {
    // The library rejects these two types, and only scales decimals that have the legacy annotation.
    if (element.converted_type === 'BSON' || element.converted_type === 'INTERVAL')
      delete element.converted_type
    if (element.logical_type?.type === 'DECIMAL')
      Object.assign(element, { converted_type: 'DECIMAL', scale: element.logical_type.scale })
  }
  return { file, buffer, metadata, schema: parquetSchema(metadata), compressors: await loadCodecs(metadata) }
}

export const isFlat = ({ children, element }: SchemaTree): boolean =>
  children.length === 0 && element.repetition_type !== 'REPEATED'

/** Decodes one column at a time. Throws VALIDATION_DATASET_MALFORMED with the name of a damaged column. */
export async function readParquetRows<Cell>(
  parquet: ParquetFile,
  request: RowRequest<Cell>,
): Promise<(Cell | string)[][]> {
  const { columns, start, end, maxCellLength, maxCharacters, toCell } = request
  const rows = Array.from({ length: Math.max(0, end - start) }, () => ({
    cells: [] as (Cell | string)[],
    length: 0,
  }))
  const parsers = { ...DEFAULT_PARSERS, stringFromBytes: textDecoder(maxCellLength), ...request.parsers }
  const chunkIndexes = new Map(
    parquet.metadata.row_groups[0]?.columns.map(({ meta_data }, index) => [
      meta_data?.path_in_schema[0],
      index,
    ]),
  )
  const durations = findDurations(parquet.metadata)
  let characters = 0
  for (const column of rows.length > 0 ? columns : []) {
    const { name } = column.element
    const range = [start, start + rows.length] as const
    try {
      const pages = isFlat(column)
        ? readFlat(
            parquet,
            {
              column,
              parsers,
              chunkIndex: chunkIndexes.get(name) ?? -1,
              durationDigits: durations.get(name),
            },
            range,
          )
        : [await readNested(parquet, name, parsers, range)]
      let index = 0
      for await (const values of pages) {
        for (const value of values) {
          const row = rows[index++]
          if (row === undefined) break
          const cell = toCell(value)
          const text = typeof cell === 'string' ? cell : JSON.stringify(cell)
          const length = Math.min(text.length, maxCellLength) + 1
          row.cells.push(text.length > maxCellLength ? cutText(text, maxCellLength) : cell)
          row.length += length
          characters += length
          while (characters > maxCharacters && rows.length > 1) characters -= rows.pop()?.length ?? 0
        }
        if (index >= rows.length) break
      }
      if (index < rows.length) throw new Error('it has fewer values than the file has rows')
    } catch (error) {
      throw fileMalformed(
        `column ${shownName(name)} of the Parquet file cannot be decoded: ${messageOf(error)}`,
      )
    }
  }
  return rows.map(({ cells }) => cells)
}

interface FlatColumn {
  readonly column: SchemaTree
  readonly chunkIndex: number
  readonly parsers: ParquetParsers
  readonly durationDigits: number | undefined
}

async function* readFlat(
  { file, metadata, schema, compressors }: ParquetFile,
  { column, chunkIndex, parsers, durationDigits }: FlatColumn,
  [start, end]: readonly [number, number],
): AsyncGenerator<Iterable<unknown>> {
  const { path: pathInSchema } = column
  const convert = findConverter(column.element, durationDigits)
  // Without its annotation, the library hands a decimal over as it is stored.
  const element = { ...column.element }
  if (convert !== null) delete element.converted_type
  let first = 0
  for (const group of metadata.row_groups) {
    const range = [Math.max(0, start - first), Math.min(Number(group.num_rows), end - first)] as const
    if (range[0] < range[1]) {
      const chunk = group.columns[chunkIndex]?.meta_data
      if (chunk === undefined) throw new Error('a row group does not have it')
      const { type, codec } = chunk
      const decoder = {
        pathInSchema,
        element,
        schemaPath: [schema, column],
        type,
        codec,
        compressors,
        parsers,
        utf8: convert === null,
      }
      for await (const values of readChunkValues(file, chunk, decoder, range))
        yield convert === null ? values : convertPresent(values, convert)
    }
    first += Number(group.num_rows)
    if (first >= end) return
  }
}

function* convertPresent(values: Iterable<unknown>, convert: (value: never) => unknown): Generator {
  for (const value of values) yield value === null || value === undefined ? null : convert(value as never)
}

async function readNested(
  { buffer: file, metadata, compressors }: ParquetFile,
  name: string,
  parsers: ParquetParsers,
  [rowStart, rowEnd]: readonly [number, number],
): Promise<unknown[]> {
  let values: unknown[] = []
  const onComplete = (rows: unknown[][]): void => void (values = rows.map(([value]) => value))
  await parquetRead({ file, metadata, compressors, parsers, rowStart, rowEnd, columns: [name], onComplete })
  return values
}

/** Decodes just enough of a long value to fill a cell. UTF-8 needs at most three bytes per UTF-16 unit. */
function textDecoder(maxLength: number): ParquetParsers['stringFromBytes'] {
  const decoder = new TextDecoder()
  return (bytes?: Uint8Array) => bytes && decoder.decode(bytes.subarray(0, 3 * (maxLength + 2)))
}

type Decompress = NonNullable<Compressors['ZSTD']>

/** The Parquet reader has Snappy built in and Node.js has gzip and Brotli. The other codecs are loaded when needed. */
async function loadCodecs({ row_groups: groups }: FileMetaData): Promise<Compressors> {
  const codecs: Compressors = {
    GZIP: (input, size) => gunzipSync(input, { maxOutputLength: size }),
    BROTLI: (input, size) => brotliDecompressSync(input, { maxOutputLength: size }),
  }
  if (
    groups.some(({ columns }) =>
      columns.some(({ meta_data }) => /^(?:ZSTD|LZ4)/.test(meta_data?.codec ?? '')),
    )
  ) {
    const { compressors } = await import('hyparquet-compressors')
    const { ZSTD, LZ4, LZ4_RAW } = compressors
    Object.assign(codecs, { ZSTD, LZ4, LZ4_RAW })
  }
  // A page of missing values has no bytes, which is not a valid stream for most codecs.
  const orEmpty =
    (decompress: Decompress): Decompress =>
    (input, size) =>
      size === 0 ? new Uint8Array(0) : decompress(input, size)
  return Object.fromEntries(Object.entries(codecs).map(([name, codec]) => [name, orEmpty(codec)]))
}
