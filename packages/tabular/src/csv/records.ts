/** Records from bytes and bytes from rows, in pieces between which the rest of the process goes on. */
import { StringDecoder } from 'node:string_decoder'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { maxRecordBytes, sliceBytes } from '../problems/limits.ts'
import { datasetMalformed } from '../problems/line-problem.ts'
import { splitRecords, type CsvRecord, type Dialect } from './record-splitter.ts'
import { TextCheck } from './text-check.ts'

/** Passes on chunks of UTF-8 text. Throws VALIDATION_DATASET_MALFORMED for other bytes. */
export async function* checkedText(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const check = new TextCheck()
  for await (const chunk of chunks) {
    const broken = check.add(chunk)
    if (broken !== null) throw datasetMalformed([broken])
    yield chunk
  }
  const broken = check.end()
  if (broken !== null) throw datasetMalformed([broken])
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
