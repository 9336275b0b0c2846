/** Records from bytes and bytes from rows, in pieces between which the rest of the process goes on. */
import { StringDecoder } from 'node:string_decoder'
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Bytes } from '../formats/spool.ts'
import { maxRecordBytes, sliceBytes } from '../problems/limits.ts'
import { datasetMalformed, type LineProblem } from '../problems/line-problem.ts'
import { splitRecords, type CsvRecord, type Dialect } from './record-splitter.ts'
import { countNewlines, TextCheck } from './text-check.ts'

/**
 * Passes on chunks of UTF-8 text. Throws VALIDATION_DATASET_MALFORMED for other bytes. Counting lines costs more than the
 * check itself, so for a source that can be read again they are counted only after an error.
 */
export async function* checkedText(source: Bytes | AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const isFile = 'chunks' in source
  const check = new TextCheck({ countsLines: !isFile })
  let broken: LineProblem | null = null
  for await (const chunk of isFile ? source.chunks() : source) {
    broken = check.add(chunk)
    if (broken !== null) break
    yield chunk
  }
  broken ??= check.end()
  if (broken === null) return
  const linesAbove = isFile ? await countLines(source, check.uncountedBytes) : 0
  throw datasetMalformed([{ ...broken, line: linesAbove + (broken.line ?? 0) }])
}

/** The number of newlines in the first `length` bytes. */
async function countLines(file: Bytes, length: number): Promise<number> {
  let [lines, left] = [0, length]
  for await (const chunk of file.chunks()) {
    lines += countNewlines(chunk, left)
    left -= chunk.length
    if (left <= 0) break
  }
  return lines
}

/** UTF-8 text without its byte order mark. Throws VALIDATION_DATASET_MALFORMED for other bytes. */
export async function* textPieces(chunks: AsyncIterable<Buffer>): AsyncGenerator<string> {
  const decoder = new StringDecoder('utf8')
  let isStart = true
  for await (const chunk of checkedText(chunks))
    for (let at = 0; at < chunk.length; at += sliceBytes) {
      const text = decoder.write(chunk.subarray(at, at + sliceBytes))
      yield isStart ? text.replace(/^\ufeff/, '') : text
      isStart &&= text === ''
      await nextTurn()
    }
}

/** Throws CsvFault, after it has given the records that stand before the fault. */
export const readRecords = (chunks: AsyncIterable<Buffer>, dialect: Dialect): AsyncGenerator<CsvRecord[]> =>
  splitRecords(textPieces(chunks), dialect)

export class CsvFormat {
  readonly #delimiter: string
  readonly #special: RegExp

  constructor(delimiter: string) {
    this.#delimiter = delimiter
    this.#special = new RegExp(`["\\r\\n${delimiter}]`)
  }

  formatCell(cell: string, isQuoted: boolean): string {
    return isQuoted || this.#special.test(cell) ? `"${cell.replaceAll('"', '""')}"` : cell
  }

  /** A record without cells is an empty line. */
  formatRecord({ cells, quoted, line }: CsvRecord): string {
    if (cells.reduce((sum, cell) => sum + cell.length, 0) > maxRecordBytes)
      throw datasetMalformed([{ line, message: `the row is longer than ${maxRecordBytes} bytes` }])
    const written = cells.map((cell, index) =>
      this.formatCell(cell, quoted[index] === true || (cell === '' && cells.length === 1)),
    )
    return `${written.join(this.#delimiter)}\n`
  }
}

export async function* writeRecords(
  batches: AsyncIterable<Iterable<CsvRecord>>,
  delimiter: string,
): AsyncGenerator<Buffer> {
  const format = new CsvFormat(delimiter)
  let text = ''
  for await (const batch of batches)
    for (const record of batch) {
      text += format.formatRecord(record)
      if (text.length < 4 * sliceBytes) continue
      yield Buffer.from(text)
      text = ''
    }
  yield Buffer.from(text)
}
