/**
 * Counts the rows of a large file that tell the survey nothing new. It samples the cells that `ScannedSurvey` merely counts,
 * and joins them into one regular expression for a whole row. V8 compiles that to code which is three times as fast as the
 * scanner. Rows that do not match are scanned as usual.
 */
import type { Counter } from '../cells/column-survey.ts'
import type { Notation } from '../cells/notation.ts'
import { escapeBytes, writeShapePattern } from '../cells/shape-patterns.ts'
import type { Dialect } from './record-splitter.ts'
import type { RowScanner } from './row-scanner.ts'

/** Consecutive rows of one line each: their number, the start of the last one, and the start of the next record. */
export interface RowRun {
  readonly rows: number
  readonly last: number
  readonly next: number
}

/** The cells that were seen in a column, with the counters that they raise. Values include their quotes. */
interface Sample {
  readonly shapes: Map<number, Counter>
  /** The quote, the empty text or both, as the cells with those shapes had them. */
  readonly quotes: Set<string>
  readonly values: Map<string, Counter>
  needsLongNumbers?: boolean
}

interface Compiled {
  /** The most frequent counter of each column. */
  readonly usual: readonly Counter[]
  /** Matches a series of rows that raise only those. A call for each row would cost half as much again. */
  readonly usualRows: RegExp
  /** Has an empty group for each of the other counters. */
  readonly anyRow: RegExp
  readonly groups: readonly Group[]
}

interface Group {
  readonly counter: Counter
  /** The usual counter of the column. */
  readonly replaced: Counter
}

const mostValues = 64
const longestValue = 64
/** Compiling blocks the event loop. */
const longestSource = 8_000
const columnOverhead = 8
const longestPause = 1_024

export class RowPattern {
  protected readonly sampleRows: number = 256
  readonly #scanner: RowScanner
  readonly #notation: Notation
  readonly #delimiter: string
  readonly #quote: string
  readonly #samples: Sample[] = []
  #compiled: Compiled | null = null
  #scannedRows = 0
  /** The pattern is compiled again each time that the number of scanned rows has grown fourfold. */
  #nextSample = 8
  /** Rows to scan before the next try. The pause grows with each failure, so files that never match lose no time. */
  #rowsToPause = 0
  #pause = 0

  constructor(scanner: RowScanner, dialect: Dialect, notation: Notation) {
    this.#scanner = scanner
    this.#notation = notation
    this.#delimiter = dialect.delimiter
    this.#quote = dialect.quote === 'none' ? '' : dialect.quote
  }

  /** Announces a scanned row. Returns true if its cells should be noted. */
  startRow(): boolean {
    const rowsLeft = this.#nextSample * this.sampleRows - this.#scannedRows++
    if (rowsLeft > 0) return rowsLeft <= this.sampleRows
    this.#nextSample *= 4
    // These two delimiters also occur in the pattern of times.
    if (!' :'.includes(this.#delimiter)) this.#compiled = this.#compile()
    return false
  }

  /** Every cell of this shape only raises the counter, except for long numbers while the survey needs them. */
  noteShape(column: number, shape: number, counter: Counter, needsLongNumbers: boolean): void {
    const sample = this.#sampleOf(column)
    sample.shapes.set(shape, counter)
    sample.quotes.add(this.#quoteOf(column))
    sample.needsLongNumbers = needsLongNumbers
  }

  /** The cell that the scanner holds only raises the counter when it occurs again. */
  noteValue(column: number, counter: Counter): void {
    const { values } = this.#sampleOf(column)
    const cell = this.#scanner.readCell(column)
    // Blanks could make a row that the scanner declines, and line ends would need counting.
    if (values.size >= mostValues || cell.length > longestValue || /^\s|\p{Cc}|\s$/u.test(cell)) return
    const quote = this.#quoteOf(column)
    const value = quote + cell.replaceAll(quote, quote + quote) + quote
    // The text is copied, because a slice would keep the whole piece of the file alive.
    values.set(Buffer.from(value).toString(), counter)
  }

  /** Counts matching rows from `from` in the scanner's bytes. Only usual rows run past `until`. Returns null for none. */
  countRows(from: number, until: number): RowRun | null {
    if (this.#compiled === null || this.#rowsToPause-- > 0) return null
    const { usual, usualRows, anyRow, groups } = this.#compiled
    const text = this.#scanner.latin1
    let rows = 0
    let last = from
    let next = from
    while (next < until) {
      usualRows.lastIndex = next
      const isUsual = usualRows.test(text)
      if (!isUsual) {
        anyRow.lastIndex = next
        const match = anyRow.exec(text)
        if (match === null) break
        groups.forEach(({ counter, replaced }, index) => {
          if (match[index + 1] === undefined) return
          counter.count++
          replaced.count--
        })
      }
      for (const end = (isUsual ? usualRows : anyRow).lastIndex; next < end; rows++) {
        last = next
        next = text.indexOf('\n', next) + 1
      }
    }
    this.#rowsToPause = rows === 0 ? this.#pause : 0
    this.#pause = rows === 0 ? Math.min(2 * this.#pause + 1, longestPause) : 0
    if (rows === 0) return null
    for (const counter of usual) counter.count += rows
    return { rows, last, next }
  }

  #quoteOf(column: number): string {
    return this.#scanner.quoted[column] === 1 ? this.#quote : ''
  }

  #sampleOf(column: number): Sample {
    return (this.#samples[column] ??= { shapes: new Map(), quotes: new Set(), values: new Map() })
  }

  #compile(): Compiled | null {
    const usual: Counter[] = []
    const groups: Group[] = []
    const columns: string[][] = []
    let length = 0
    for (let column = 0; column < this.#scanner.starts.length; column++) {
      const cells = this.#listCells(this.#sampleOf(column)).toSorted(([, a], [, b]) => b.count - a.count)
      const first = cells[0]?.[1]
      if (first === undefined) return null
      const choices = [...new Set(cells.map(([, counter]) => counter))].map((counter) => {
        const patterns = cells.flatMap(([pattern, its]) => (its === counter ? pattern : [])).join('|')
        if (counter === first) return patterns
        groups.push({ counter, replaced: first })
        return `(?:${patterns})()`
      })
      usual.push(first)
      columns.push(choices)
      length += choices.join('|').length + columnOverhead
      if (length > longestSource) return null
    }
    const usualRow = this.#joinColumns(columns.map((choices) => choices.slice(0, 1)))
    const usualRows = new RegExp(`(?:${usualRow.source})+`, 'y')
    return { usual, usualRows, anyRow: this.#joinColumns(columns), groups }
  }

  #joinColumns(columns: readonly string[][]): RegExp {
    const delimiter = escapeBytes(this.#delimiter)
    const cells = columns.map((choices) => `(?:${choices.join('|')})`).join(delimiter)
    // A row of empty cells is not a regular row.
    return new RegExp(String.raw`(?![${delimiter}${this.#quote}]*\r?\n)${cells}\r?\n`, 'y')
  }

  /** No cell matches two of these patterns. Otherwise a row could take exponential time to fail. */
  #listCells({ shapes, quotes, values, needsLongNumbers = true }: Sample): (readonly [string, Counter])[] {
    const byShape = [...shapes].flatMap(([shape, counter]) =>
      [...quotes].flatMap((quote) => {
        const pattern = this.#writeShape(shape, quote, needsLongNumbers)
        return pattern === null ? [] : [[pattern, counter] as const]
      }),
    )
    const byValue = [...values]
      .filter(([value]) => !byShape.some(([pattern]) => matchesCell(pattern, value)))
      .map(([value, counter]) => [escapeBytes(value), counter] as const)
    return [...byShape, ...byValue]
  }

  #writeShape(shape: number, quote: string, skipsLongNumbers: boolean): string | null {
    const ends = String.raw`\r\n${this.#quote}${quote === '' ? escapeBytes(this.#delimiter) : ''}`
    const pattern = writeShapePattern(shape, this.#notation.decimal, ends, skipsLongNumbers)
    if (pattern === null) return null
    const tokens = this.#notation.nullTokens.filter((token) => matchesCell(pattern, token)).map(escapeBytes)
    return quote + (tokens.length === 0 ? '' : `(?!(?:${tokens.join('|')})[${ends}])`) + pattern + quote
  }
}

const matchesCell = (pattern: string, cell: string): boolean =>
  new RegExp(`^${pattern}\n$`).test(Buffer.from(`${cell}\n`).toString('latin1'))
