/**
 * Reads a range of values from a flat Parquet column, one page at a time. The library's own reader loads a whole column
 * chunk, which can be gigabytes, to return its first rows.
 */
import type { ColumnMetaData, DataReader, DecodedArray } from 'hyparquet'
import { parquetHeader, readPage } from 'hyparquet/src/column.js'
import { convert } from 'hyparquet/src/convert.js'
import { decompressPage } from 'hyparquet/src/datapage.js'
import { readRleBitPackedHybrid } from 'hyparquet/src/encoding.js'
import { readVarInt } from 'hyparquet/src/thrift.js'
import type { OpenFile } from '../decoding/file-source.ts'

export type ColumnDecoder = Parameters<typeof readPage>[2]
type PageHeader = ReturnType<typeof parquetHeader>

/** Writers limit pages by their encoded size, so a page of repeated values can hold a whole row group. */
const hugePageValues = 1_048_576

/** Yields the values of the chunk's rows from `start` up to `end`, page by page. Throws when the chunk is damaged. */
export async function* readChunkValues(
  file: OpenFile,
  chunk: ColumnMetaData,
  decoder: ColumnDecoder,
  [start, end]: readonly [number, number],
): AsyncGenerator<Iterable<unknown>> {
  const offsets = [chunk.dictionary_page_offset, chunk.data_page_offset].map(Number)
  let position = Math.min(...offsets.filter((offset) => offset > 0))
  let dictionary: DecodedArray | undefined
  for (let row = 0; row < end;) {
    const { header, length } = await readHeader(file, position)
    const bodyAt = position + length
    position = bodyAt + header.compressed_page_size
    if (!(position >= bodyAt && position <= file.bytes)) throw new Error('a page ends outside the file')
    const body = async (): Promise<DataReader> =>
      readerOf(await file.read(bodyAt, header.compressed_page_size))
    if (header.type === 'DICTIONARY_PAGE')
      dictionary = convert(
        readPage(await body(), header, decoder, undefined, undefined, 0).data ?? [],
        decoder,
      )
    const { num_values: count = 0, encoding = '' } =
      header.data_page_header ?? header.data_page_header_v2 ?? {}
    const [from, to] = [Math.max(0, start - row), Math.min(count, end - row)]
    row += count
    if (from >= to) continue
    if (count > hugePageValues && dictionary !== undefined && encoding.endsWith('_DICTIONARY'))
      yield readDictionaryValues(await body(), header, decoder, dictionary, [from, to])
    else {
      const { data = [] } = readPage(await body(), header, decoder, dictionary, undefined, 0)
      if (data.length < to) throw new Error('a page has fewer values than its header says')
      yield data.slice(from, to)
    }
  }
}

/** Decodes only the start of a dictionary-encoded page. */
function* readDictionaryValues(
  { view }: DataReader,
  header: PageHeader,
  { codec, compressors, element }: ColumnDecoder,
  dictionary: DecodedArray,
  [from, to]: readonly [number, number],
): Generator {
  const bytes = new Uint8Array(view.buffer)
  const v2 = header.data_page_header_v2
  // Version 2 stores the definition levels uncompressed, in front of the values.
  const levelBytes = v2?.definition_levels_byte_length ?? 0
  const size = header.uncompressed_page_size - levelBytes
  const pageCodec = v2?.is_compressed === false ? 'UNCOMPRESSED' : codec
  const page = readerOf(decompressPage(bytes.subarray(levelBytes), size, pageCodec, compressors))
  const isPresent = new Uint8Array(to).fill(1)
  // Version 1 stores their length in the first four bytes.
  if (element.repetition_type !== 'REQUIRED') {
    readRuns(v2 ? readerOf(bytes) : { ...page, offset: 4 }, 1, isPresent)
    if (!v2) page.offset = 4 + page.view.getUint32(0, true)
  }
  const indexes = new Uint32Array(isPresent.reduce((sum, level) => sum + level, 0))
  const width = indexes.length > 0 ? page.view.getUint8(page.offset++) : 0
  if (width > 0) readRuns(page, width, indexes)
  for (let row = 0, next = 0; row < to; row++) {
    const value: unknown = isPresent[row] === 1 ? dictionary[indexes[next++] ?? 0] : null
    if (row >= from) yield value
  }
}

/** Fills `output` from the RLE/bit-packed hybrid encoding. The library would expand the last run in full. */
function readRuns(reader: DataReader, width: number, output: Uint8Array | Uint32Array): void {
  for (let seen = 0; seen < output.length;) {
    const run = { ...reader }
    const header = readVarInt(reader)
    const count = header >>> 1
    if (header & 1) {
      if (count > 0) readRleBitPackedHybrid(run, width, output.subarray(seen, seen + 8 * count), 0)
      reader.offset += count * width
      seen += 8 * count
    } else {
      let value = 0
      for (let shift = 0; shift < width; shift += 8) value |= reader.view.getUint8(reader.offset++) << shift
      output.fill(value, seen, (seen += count))
    }
  }
}

/** A header does not state its own length, and its statistics can hold long values. */
async function readHeader(file: OpenFile, position: number): Promise<{ header: PageHeader; length: number }> {
  for (let window = 1_024; ; window *= 32) {
    const reader = readerOf(await file.read(position, Math.min(window, file.bytes - position)))
    const isLastTry = position + window >= file.bytes || window > 1_048_576
    try {
      const header = parquetHeader(reader)
      if (reader.offset < reader.view.byteLength) return { header, length: reader.offset }
    } catch {
      // The window may have ended inside the header.
    }
    if (isLastTry) throw new Error('a page header is damaged')
  }
}

const readerOf = (bytes: Uint8Array): DataReader => ({
  view: new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength),
  offset: 0,
})
