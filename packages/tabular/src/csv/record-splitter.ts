/**
 * Splits CSV text into records (RFC 4180, with any mix of line ends) while it arrives. What breaks a limit is refused
 * with the piece of text that does. ADR 0019 says why this is not a library's parser; a test compares it with one.
 */
import { longestColumnName } from '@celeriac/core'
import { maxColumns, maxHeaderBytes, maxRecordBytes, nameTooLong } from '../problems/limits.ts'
import { CsvFault, quoteInside, quoteNotClosed, textAfterQuote } from './csv-problems.ts'

export interface Dialect {
  readonly delimiter: string
  readonly quote: string
  /** A backslash makes text of the quote, delimiter or backslash that follows it. */
  readonly hasEscapes?: boolean
  readonly skipRows: number
  readonly header: boolean
  /** For text that was made from rows of another format: the number of its first row. Records then count as one line. */
  readonly firstRow?: number
}

export interface CsvRecord {
  readonly cells: readonly string[]
  /** True at the positions of quoted cells. */
  readonly quoted: readonly (boolean | undefined)[]
  /** The line on which the record starts. */
  readonly line: number
  /** True for the last record of a file that does not end with a line end. */
  readonly isUnended?: boolean
  /** The position of a cell that has a quote in its unquoted text, as in `12" pipe`. */
  readonly bareQuoteAt?: number
}

const newline = 0x0a
const carriageReturn = 0x0d
const backslash = 0x5c
const utf8 = new TextEncoder()

export class RecordSplitter {
  readonly #dialect: Dialect
  readonly #onRecord: (record: CsvRecord) => void
  /** `closed` is right behind a quote in a quoted cell, which either ends the cell or is the first of two. */
  #state: 'skipping' | 'plain' | 'quoted' | 'closed'
  #isHeader: boolean
  #line: number
  #record: { cells: string[]; quoted: boolean[]; line: number; isUnended?: boolean; bareQuoteAt?: number }
  #cell = ''
  /** What earlier pieces held of the open record. */
  #carriedBytes = 0
  #lastCode = 0
  /** A backslash that ended the last piece. */
  #heldBack = ''

  constructor(dialect: Dialect, onRecord: (record: CsvRecord) => void) {
    this.#dialect = dialect
    this.#onRecord = onRecord
    this.#state = dialect.skipRows > 0 && dialect.firstRow === undefined ? 'skipping' : 'plain'
    this.#isHeader = dialect.header
    this.#line = dialect.firstRow ?? 1
    this.#record = { cells: [], quoted: [], line: this.#line }
  }

  get line(): number {
    return this.#line
  }

  get isOutsideQuotes(): boolean {
    return this.#state !== 'quoted'
  }

  /** Continues at this line after whole records were read elsewhere. The last text must have ended a record with LF. */
  skipTo(line: number): void {
    this.#line = line
    this.#record.line = line
  }

  /** Throws CsvFault. */
  write(piece: string): void {
    const text = this.#heldBack + piece
    this.#heldBack = ''
    const escape = this.#dialect.hasEscapes === true ? backslash : -1
    const delimiter = this.#dialect.delimiter.charCodeAt(0)
    const quote = this.#dialect.quote === 'none' ? -1 : this.#dialect.quote.charCodeAt(0)
    let from = 0
    let recordStart = 0
    for (let at = 0; at < text.length; at++) {
      const code = text.charCodeAt(at)
      if (code > carriageReturn && code !== delimiter && code !== quote && code !== escape) continue
      if (code === escape) {
        if (at === text.length - 1) this.#heldBack = '\\'
        else if (![escape, quote, delimiter].includes(text.charCodeAt(at + 1))) continue
        this.#take(text.slice(from, at))
        from = ++at
        continue
      }
      if (code === newline || code === carriageReturn) {
        const isNewLine =
          code === carriageReturn || (at === 0 ? this.#lastCode : text.charCodeAt(at - 1)) !== carriageReturn
        if (isNewLine && (this.#state !== 'quoted' || this.#dialect.firstRow === undefined)) this.#line++
        if (this.#state === 'quoted') continue
        this.#take(text.slice(from, at))
        if (this.#carriedBytes > 0) this.#carry(text.slice(recordStart, at))
        this.#endRecord()
        recordStart = at + 1
      } else if (code === delimiter && (this.#state === 'plain' || this.#state === 'closed')) {
        this.#take(text.slice(from, at))
        this.#endCell()
      } else if (code === quote && this.#state !== 'skipping') {
        this.#take(text.slice(from, at))
        this.#onQuote()
      } else continue
      from = at + 1
    }
    this.#take(text.slice(from))
    this.#carry(text.slice(recordStart))
    if (text !== '') this.#lastCode = text.charCodeAt(text.length - 1)
  }

  /** Throws CsvFault. */
  end(): void {
    if (this.#state === 'quoted') throw quoteNotClosed(this.#record.line, this.#record.cells.length)
    this.#take(this.#heldBack)
    this.#record.isUnended = true
    this.#endRecord()
  }

  #take(text: string): void {
    if (text === '' || this.#state === 'skipping') return
    if (this.#state === 'closed') throw textAfterQuote(this.#line, this.#record.cells.length)
    this.#cell += text
    // Blanks around a name do not count, so the exact limit is checked later.
    if (this.#isHeader && this.#cell.length > 3 * longestColumnName)
      this.#refuse(nameTooLong(this.#record.cells.length + 1))
  }

  #onQuote(): void {
    const { cells, quoted } = this.#record
    if (this.#state === 'closed') this.#cell += this.#dialect.quote
    else if (this.#state === 'plain') {
      if (this.#cell !== '') return this.#takeBareQuote()
      quoted[cells.length] = true
    }
    this.#state = this.#state === 'quoted' ? 'closed' : 'quoted'
  }

  #takeBareQuote(): void {
    const { cells } = this.#record
    // After nothing but blanks, the quote was probably meant to open the cell.
    if (this.#record.bareQuoteAt !== cells.length && this.#cell.trim() === '')
      throw quoteInside(this.#line, cells.length)
    this.#record.bareQuoteAt = cells.length
    this.#cell += this.#dialect.quote
  }

  #endCell(): void {
    if (this.#record.cells.push(this.#cell) > maxColumns)
      this.#refuse(
        this.#isHeader
          ? `the header has more than ${maxColumns} columns, the limit is ${maxColumns}`
          : `the row has more than ${maxColumns} cells, the limit is ${maxColumns}`,
      )
    this.#cell = ''
    this.#state = 'plain'
  }

  #endRecord(): void {
    const { skipRows } = this.#dialect
    if (this.#record.cells.length > 0 || this.#cell !== '' || this.#state === 'closed') {
      this.#endCell()
      if (skipRows === 0 || this.#record.line > skipRows) {
        this.#isHeader = false
        this.#onRecord(this.#record)
      }
    }
    if (this.#line > skipRows) this.#state = 'plain'
    this.#record = { cells: [], quoted: [], line: this.#line }
    this.#carriedBytes = 0
  }

  #carry(text: string): void {
    this.#carriedBytes += utf8.encode(text).length
    if (this.#isHeader && this.#carriedBytes > maxHeaderBytes)
      this.#refuse(`the header is longer than ${maxHeaderBytes} bytes; shorten the names of its columns`)
    if (this.#carriedBytes > maxRecordBytes)
      this.#refuse(`the row is longer than ${maxRecordBytes} bytes; is a quote not closed?`)
  }

  #refuse(message: string): never {
    throw new CsvFault({ line: this.#record.line, message })
  }
}

/** Throws CsvFault, after it has given the records that stand before the fault. */
export async function* splitRecords(
  pieces: AsyncIterable<string>,
  dialect: Dialect,
): AsyncGenerator<CsvRecord[]> {
  const records: CsvRecord[] = []
  const splitter = new RecordSplitter(dialect, (record) => records.push(record))
  try {
    for await (const text of pieces) {
      splitter.write(text)
      yield records.splice(0)
    }
    splitter.end()
  } catch (error) {
    yield records
    throw error
  }
  yield records
}
