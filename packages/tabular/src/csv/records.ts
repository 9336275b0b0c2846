/** Records from bytes and bytes from rows, in pieces between which the rest of the process goes on. */
import { StringDecoder } from 'node:string_decoder'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { maxRecordBytes, sliceBytes } from '../problems/limits.ts'
import { datasetMalformed } from '../problems/line-problem.ts'
import { splitRecords, type CsvRecord, type Dialect } from './record-splitter.ts'
import { TextCheck } from './text-check.ts'

/** UTF-8 text without its byte order mark. Throws VALIDATION_DATASET_MALFORMED for other bytes. */
export async function* textPieces(chunks: AsyncIterable<Buffer>): AsyncGenerator<string> {
  const check = new TextCheck()
  const decoder = new StringDecoder('utf8')
  let isStart = true
  for await (const chunk of chunks) {
    const broken = check.add(chunk)
    if (broken !== null) throw datasetMalformed([broken])
    for (let at = 0; at < chunk.length; at += sliceBytes) {
      const text = decoder.write(chunk.subarray(at, at + sliceBytes))
      yield isStart ? text.replace(/^\ufeff/, '') : text
      isStart &&= text === ''
      await nextTurn()
    }
  }
  const broken = check.end()
  if (broken !== null) throw datasetMalformed([broken])
}

/** Throws CsvFault, after it has given the records that stand before the fault. */
export const readRecords = (chunks: AsyncIterable<Buffer>, dialect: Dialect): AsyncGenerator<CsvRecord[]> =>
  splitRecords(textPieces(chunks), dialect)

/** Writes records as CSV. A record without cells is an empty line. */
export async function* writeRecords(
  batches: AsyncIterable<Iterable<CsvRecord>>,
  delimiter: string,
): AsyncGenerator<Buffer> {
  const special = new RegExp(`["\\r\\n${delimiter}]`)
  let text = ''
  for await (const batch of batches)
    for (const { cells, quoted, line } of batch) {
      if (cells.reduce((sum, cell) => sum + cell.length, 0) > maxRecordBytes)
        throw datasetMalformed([{ line, message: `the row is longer than ${maxRecordBytes} bytes` }])
      const written = cells.map((cell, index) =>
        quoted[index] === true || special.test(cell) || (cell === '' && cells.length === 1)
          ? `"${cell.replaceAll('"', '""')}"`
          : cell,
      )
      text += `${written.join(delimiter)}\n`
      if (text.length < 4 * sliceBytes) continue
      yield Buffer.from(text)
      text = ''
    }
  yield Buffer.from(text)
}
