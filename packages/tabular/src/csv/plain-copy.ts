/** Writes a checked table as plain CSV. */
import type { ReadingOptions } from '@celeriac/contracts'
import { shapes } from '../cells/cell-shape.ts'
import type { ColumnSurvey } from '../cells/column-survey.ts'
import type { Bytes } from '../formats/spool.ts'
import { sliceBytes } from '../problems/limits.ts'
import type { Layout } from './find-layout.ts'
import type { Dialect } from './record-splitter.ts'
import { CsvFormat } from './records.ts'
import type { RowScanner } from './row-scanner.ts'
import { TableRows } from './table-rows.ts'
import { walkRows } from './walk-rows.ts'

export interface Table {
  readonly file: Bytes
  readonly options: ReadingOptions
  readonly dialect: Dialect
  readonly layout: Layout
  readonly surveys: readonly ColumnSurvey[]
  readonly scanner: RowScanner | null
}

const [newline, comma, point] = [0x0a, 0x2c, 0x2e]

export async function* writePlainCopy(table: Table): AsyncGenerator<Buffer> {
  const { file, dialect, layout, options, surveys } = table
  // Text is copied with its quotes, so they must be the ones that plain CSV has.
  const scanner = dialect.quote === '"' ? table.scanner : null
  const picked = new TableRows(dialect, layout, options)
  const format = new CsvFormat(dialect.delimiter)
  const output = new Output()
  const delimiter = dialect.delimiter.charCodeAt(0)
  const isText = surveys.map(({ type }) => type === 'string')
  const keepsTokens = surveys.map(({ declared }) => declared === 'string')
  const splitsTimes = ' :'.includes(dialect.delimiter)
  const plainCell = (at: number, cell: string): string =>
    isText[at] === true ? cell : (surveys[at]?.plain(cell) ?? cell)
  const needsQuotes = (at: number, cell: string, isQuoted: boolean): boolean =>
    isText[at] === true && (isQuoted || surveys[at]?.keepsToken(cell) === true)

  // An empty line is no row and "" is text, so a missing value in the only column needs a token.
  const loneToken =
    surveys.length === 1 && isText[0] === true
      ? layout.notation.nullTokens.findLast(
          (token) => token !== '' && format.formatCell(token, false) === token,
        )
      : undefined

  const copyRow = (row: RowScanner): void => {
    for (let at = 0; at < surveys.length; at++) {
      const start = row.starts[at] ?? 0
      const end = row.ends[at] ?? 0
      const quotes = row.quoted[at] ?? 0
      const isKnown = row.shapes[at] !== shapes.unknown || start === end
      if (isText[at] === true && (isKnown || keepsTokens[at] !== true))
        output.copy(row.bytes, start - quotes, end + quotes, comma)
      else if (isKnown && !splitsTimes) output.copy(row.bytes, start, end, point)
      else {
        const cell = row.readCell(at)
        output.write(format.formatCell(plainCell(at, cell), needsQuotes(at, cell, quotes === 1)))
      }
      output.writeByte(at === surveys.length - 1 ? newline : delimiter)
    }
  }

  output.write(format.formatRecord({ cells: layout.names, quoted: [], line: layout.headerLine }))
  const walk = walkRows(
    file,
    { dialect, lastHeaderLine: layout.lastHeaderLine, scanner },
    {
      onScanned: () => scanner !== null && copyRow(scanner),
      onRecord(record) {
        const row = picked.next(record)
        if (row === null || !('cells' in row)) return
        const cells = surveys.map((_, at) => plainCell(at, row.cells[at] ?? ''))
        const quoted = surveys.map((_, at) => needsQuotes(at, row.cells[at] ?? '', row.quoted[at] === true))
        if (loneToken !== undefined && cells[0] === '' && quoted[0] !== true) cells[0] = loneToken
        output.write(format.formatRecord({ cells, quoted, line: row.line }))
      },
    },
  )
  for await (const _ of walk) if (output.length >= 4 * sliceBytes) yield output.take()
  yield output.take()
}

/** A buffer that grows as needed. */
class Output {
  length = 0
  #bytes = Buffer.allocUnsafe(16 * sliceBytes)

  write(text: string): void {
    this.#reserve(3 * text.length)
    this.length += this.#bytes.write(text, this.length)
  }

  writeByte(byte: number): void {
    this.#reserve(1)
    this.#bytes[this.length++] = byte
  }

  /** Copies bytes, and writes `forComma` in place of each comma. */
  copy(source: Buffer, start: number, end: number, forComma: number): void {
    this.#reserve(end - start)
    const bytes = this.#bytes
    let length = this.length
    for (let at = start; at < end; at++) {
      const byte = source[at] ?? 0
      bytes[length++] = byte === comma ? forComma : byte
    }
    this.length = length
  }

  take(): Buffer {
    const taken = Buffer.from(this.#bytes.subarray(0, this.length))
    this.length = 0
    return taken
  }

  #reserve(count: number): void {
    if (this.length + count > this.#bytes.length)
      this.#bytes = Buffer.concat([this.#bytes], 2 * (this.length + count))
  }
}
