import type { ReadingOptions } from '@celeriac/contracts'
import type { LineProblem } from '../problems/line-problem.ts'
import { shownName } from '../problems/shown-name.ts'
import { raggedRow } from './csv-problems.ts'
import { isBlank, type Layout } from './find-layout.ts'
import type { CsvRecord, Dialect } from './record-splitter.ts'

/** True if a record with one cell for each column is a row as it stands, unless it is blank or has a bare quote. */
export const keepsRegularRows = ({ width, names }: Layout, options: ReadingOptions): boolean =>
  width === names.length && (options.skip_footer ?? 0) === 0 && options.trim !== true

/** Picks the rows of the table out of the records of a file: without header, footer, empty rows and margins. */
export class TableRows {
  emptyRows = 0
  /** The first unquoted cell that has a quote in it. */
  bareQuote: { readonly cell: string; readonly line: number } | null = null
  /** False once a record was left out or changed. */
  isPlain: boolean
  readonly #dialect: Dialect
  readonly #layout: Layout
  readonly #options: ReadingOptions
  readonly #positions: ReadonlySet<number>
  readonly #footer: CsvRecord[] = []

  constructor(dialect: Dialect, layout: Layout, options: ReadingOptions) {
    this.#dialect = dialect
    this.#layout = layout
    this.#options = options
    this.#positions = new Set(layout.positions)
    this.isPlain =
      keepsRegularRows(layout, options) &&
      layout.renamed.length === 0 &&
      layout.lastHeaderLine === layout.headerLine
  }

  /** Takes each record in order. Gives the next row, what is wrong with it, or null when there is none yet. */
  next(record: CsvRecord): CsvRecord | LineProblem | null {
    const { names, headerLine, lastHeaderLine } = this.#layout
    const { empty_rows: emptyRows, skip_footer: footerRows = 0 } = this.#options
    // Without a line end, Arrow refuses a header, and takes an empty last cell for a quoted one.
    if (record.isUnended === true && (record.line === headerLine || record.cells.at(-1) === ''))
      this.isPlain = false
    if (record.bareQuoteAt !== undefined) {
      this.bareQuote ??= { cell: record.cells[record.bareQuoteAt] ?? '', line: record.line }
      this.isPlain = false
    }
    if (record.line <= lastHeaderLine) return null
    if (emptyRows !== 'keep' && names.length > 1 && record.cells.every(isBlank)) {
      if (record.cells.length > 1) this.emptyRows++
      this.isPlain = false
      return null
    }
    if (footerRows === 0) return this.#fitted(record)
    const due = this.#footer.push(record) > footerRows ? this.#footer.shift() : undefined
    return due === undefined ? null : this.#fitted(due)
  }

  #fitted(given: CsvRecord): CsvRecord | LineProblem {
    const record = this.#options.trim === true ? trimmed(given) : given
    const { names, positions, width, headerWidth } = this.#layout
    const { cells, quoted, line } = record
    if (cells.length === width && width === names.length) return record
    this.isPlain = false
    const end = (positions.at(-1) ?? 0) + 1
    const stray = cells.findIndex((cell, at) => !this.#positions.has(at) && !isBlank(cell))
    // A sheet does not store the empty cells at the end of a row. In a CSV file their absence is a fault.
    const isCsv = this.#dialect.firstRow === undefined
    const isShort = cells.length < end && this.#options.short_rows !== 'fill'
    if (isCsv && (isShort || cells.length > width || stray >= headerWidth)) {
      const header = Array.from({ length: end }, () => '')
      positions.forEach((at, index) => (header[at] = names[index] ?? ''))
      return raggedRow(cells, header, line, this.#dialect.delimiter)
    }
    if (stray >= 0)
      return {
        line,
        message: `${shownName(cells[stray] ?? '')} is in column ${stray + 1}, which has no name`,
        fix: 'name the column, or give the number of lines above the header with the option skip_rows',
      }
    return { cells: positions.map((at) => cells[at] ?? ''), quoted: positions.map((at) => quoted[at]), line }
  }
}

const trimmed = ({ cells, quoted, line }: CsvRecord): CsvRecord => ({
  cells: cells.map((cell, at) => (quoted[at] === true ? cell : cell.trim())),
  quoted,
  line,
})
