/**
 * Fast path for regular rows: finds their cells and shapes in the bytes, without making strings. It declines every record
 * that `RecordSplitter` or `TableRows` would refuse, change or leave out, and those two then read it.
 */
import { isAscii } from 'node:buffer'
import type { DeclaredType } from '../cells/cell-form.ts'
import {
  findFractionEnd,
  findIntegerEnd,
  isShapeUniform,
  paddingBytes,
  shapeCount,
  shapeOf,
  shapes,
} from '../cells/cell-shape.ts'
import type { Notation } from '../cells/notation.ts'
import { sliceBytes } from '../problems/limits.ts'
import type { CsvRecord, Dialect } from './record-splitter.ts'

const newline = 0x0a
const carriageReturn = 0x0d
const space = 0x20
const { unknown, integer, decimal } = shapes

/** The scanner takes so much at a time. It is far below `maxRecordBytes`, so no scanned row is too long. */
export const pieceBytes = 4 * sliceBytes

export class RowScanner {
  /** Starts with the lines that are being scanned. Their last line feed stops every loop over an unquoted cell. */
  readonly bytes = Buffer.alloc(pieceBytes + paddingBytes)
  /** For each cell of the latest row: its bytes without the quotes, whether it has quotes, and its shape. */
  readonly starts: Int32Array
  readonly ends: Int32Array
  readonly quoted: Uint8Array
  readonly shapes: Uint8Array
  /** The number of lines that the latest row takes. */
  lines = 1
  readonly #dialect: Dialect
  readonly #delimiter: number
  readonly #quote: number
  readonly #decimalSign: number
  /** By column and shape: cells up to this length count as `unknown`, for example because they may be null tokens. */
  readonly #longestUnknown: Int32Array
  readonly #view = new DataView(this.bytes.buffer, this.bytes.byteOffset, this.bytes.length)
  #length = 0
  #isAscii = true
  #latin1: string | null = null

  constructor(dialect: Dialect, notation: Notation, declared: readonly (DeclaredType | undefined)[]) {
    this.starts = new Int32Array(declared.length)
    this.ends = new Int32Array(declared.length)
    this.quoted = new Uint8Array(declared.length)
    this.shapes = new Uint8Array(declared.length)
    this.#dialect = dialect
    this.#delimiter = dialect.delimiter.charCodeAt(0)
    this.#quote = dialect.quote === 'none' ? -1 : dialect.quote.charCodeAt(0)
    this.#decimalSign = notation.decimal.charCodeAt(0)
    const longestTokens = Array.from({ length: shapeCount }, () => 0)
    for (const token of notation.nullTokens) {
      const length = this.bytes
        .fill(0)
        .write(this.#quote < 0 ? token : token.replaceAll(dialect.quote, '$&$&'))
      const shape = shapeOf(this.#view, 0, length, this.#decimalSign)
      longestTokens[shape] = Math.max(longestTokens[shape] ?? 0, length)
    }
    this.#longestUnknown = Int32Array.from(
      declared.flatMap((type) =>
        longestTokens.map((length, shape) => (isShapeUniform(shape, notation, type) ? length : pieceBytes)),
      ),
    )
  }

  /** Takes the whole lines of a piece of valid UTF-8. */
  load(piece: Buffer): void {
    this.#length = piece.copy(this.bytes, 0, 0, piece.lastIndexOf(newline) + 1)
    this.#isAscii = isAscii(piece)
    this.#latin1 = null
  }

  /** Scans the record that starts at `from`. Returns the start of the next one, or -1 unless it is a whole, regular row. */
  scan(from: number): number {
    const { starts, ends, quoted, shapes: found } = this
    const bytes = this.#view
    const delimiter = this.#delimiter
    const quote = this.#quote
    const longestUnknown = this.#longestUnknown
    const unquotedSign = this.#decimalSign === delimiter ? -1 : this.#decimalSign
    const width = starts.length
    if (from >= this.#length) return -1
    this.lines = 1
    let isFilled = false
    let padded = 0
    for (let column = 0, start = from; column < width; column++) {
      let shape: number = integer
      let end = findIntegerEnd(bytes, start)
      if (end >= 0 && bytes.getUint8(end) === unquotedSign) {
        shape = decimal
        end = findFractionEnd(bytes, end + 1)
      }
      let quotes = 0
      let next = end < 0 ? 0 : bytes.getUint8(end)
      if (next === delimiter || next === newline) isFilled = true
      else {
        quotes = Number(bytes.getUint8(start) === quote)
        start += quotes
        end = quotes === 1 ? this.#findClosingQuote(start) : findSpecial(bytes, start, delimiter, quote)
        if (end < 0) return -1
        next = bytes.getUint8(end + quotes)
        shape = shapeOf(bytes, start, end, this.#decimalSign)
        isFilled ||= shape !== unknown || (end > start && bytes.getInt8(start) > space)
        // Padded cells need strings, and the splitter makes many of those faster.
        if (end > start && bytes.getUint8(start) === space && 2 * ++padded >= width) return -1
      }
      starts[column] = start
      ends[column] = end
      quoted[column] = quotes
      found[column] = end - start > (longestUnknown[column * shapeCount + shape] ?? 0) ? shape : unknown
      start = end + quotes + 1
      if (next === delimiter) continue
      if (next === carriageReturn) next = bytes.getUint8(start++)
      return isFilled && column === width - 1 && next === newline ? start : -1
    }
    return -1
  }

  /** The loaded lines, with one character for each byte. */
  get latin1(): string {
    return (this.#latin1 ??= this.bytes.toString('latin1', 0, this.#length))
  }

  /** The text of a cell of the latest row. */
  readCell(column: number): string {
    const start = this.starts[column]
    const end = this.ends[column]
    // Slicing a string is several times as fast as decoding each cell.
    const ascii = this.latin1.slice(start, end)
    const text = !this.#isAscii && /[\x80-\xff]/.test(ascii) ? this.bytes.toString('utf8', start, end) : ascii
    const { quote } = this.#dialect
    return this.quoted[column] === 1 ? text.replaceAll(quote + quote, quote) : text
  }

  readCells(): CsvRecord['cells'] {
    const cells: string[] = []
    for (let column = 0; column < this.starts.length; column++) cells.push(this.readCell(column))
    return cells
  }

  #findClosingQuote(from: number): number {
    const bytes = this.#view
    const quote = this.#quote
    for (let at = from; at < this.#length; at++) {
      at = findSpecial(bytes, at, quote, quote)
      const byte = bytes.getUint8(at)
      if (byte === quote) {
        if (bytes.getUint8(at + 1) !== quote) return at
        at++
      } else if (byte === carriageReturn || bytes.getUint8(at - 1) !== carriageReturn) {
        if (this.#dialect.firstRow === undefined) this.lines++
      }
    }
    return -1
  }
}

/** Finds the next CR, LF or one of the two given bytes. */
function findSpecial(bytes: DataView, from: number, one: number, other: number): number {
  for (let at = from; ; at++) {
    const byte = bytes.getUint8(at)
    if (
      byte === one ||
      byte === other ||
      (byte <= carriageReturn && (byte === newline || byte === carriageReturn))
    )
      return at
  }
}
