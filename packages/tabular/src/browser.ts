/** The server's CSV reader, for the console. Nothing that this file imports may load Node.js modules or Zod. */
import type { ReadingOptions } from '@celeriac/contracts'
import { AppError } from '@celeriac/core'
import { CsvFault } from './csv/csv-problems.ts'
import { findDialect, headBytes } from './csv/find-dialect.ts'
import { findLayout } from './csv/find-layout.ts'
import { RecordSplitter, type CsvRecord } from './csv/record-splitter.ts'
import { encodingOf } from './formats/encoding-names.ts'
import { kindOf, kindOfText, signatureBytes } from './formats/signatures.ts'
import { fileMalformed } from './problems/line-problem.ts'

/** The names that an upload gives the columns of a CSV file. Empty for other formats, and for an unreadable start. */
export async function readCsvHeader(file: Blob, options: ReadingOptions): Promise<readonly string[]> {
  try {
    const signature = new Uint8Array(await file.slice(0, signatureBytes).arrayBuffer())
    if (kindOf(signature) !== 'text') return []
    const encoding = encodingOf(signature, options.encoding)
    let text = ''
    for await (const piece of decodePieces(file, encoding)) if ((text += piece).length >= headBytes) break
    const head = new TextEncoder().encode(text).subarray(0, headBytes)
    if (kindOfText(head.subarray(0, signatureBytes)) !== 'csv') return []
    const { names } = await findLayout(
      decodePieces(file, encoding),
      findDialect(head, options).dialect,
      options,
    )
    // Replacement characters mean that the encoding is wrong.
    return names.some((name) => name.includes('\ufffd')) ? [] : names
  } catch (error) {
    // The upload reports the problem.
    if (error instanceof AppError) return []
    throw error
  }
}

async function* decodePieces(file: Blob, encoding: string): AsyncGenerator<string> {
  const decoder = new TextDecoder(encoding)
  for (let at = 0; at < file.size; at += headBytes) {
    const bytes = await file.slice(at, at + headBytes).arrayBuffer()
    const text = decoder.decode(bytes, { stream: at + headBytes < file.size })
    if (text.includes('\0')) throw fileMalformed('the file contains a NUL byte')
    yield text
  }
}

/** Splits rows that were typed or pasted, skipping blank lines. If their quotes do not pair up, quotes are taken as text. */
export function splitText(text: string, quote: '"' | 'none' = '"'): readonly CsvRecord[] {
  const head = new TextEncoder().encode(text).subarray(0, headBytes)
  const { dialect } = findDialect(head, { quote, header: false, firstRow: 1 })
  const records: CsvRecord[] = []
  const splitter = new RecordSplitter(dialect, (record) => records.push(record))
  try {
    splitter.write(text)
    splitter.end()
  } catch (error) {
    if (!(error instanceof CsvFault)) throw error
    if (quote !== 'none') return splitText(text, 'none')
  }
  return records.filter(
    ({ cells, quoted }) => quoted.length > 0 || cells.join(dialect.delimiter).trim() !== '',
  )
}
export { isChangedBySpreadsheets } from './tables/spreadsheet-csv.ts'
