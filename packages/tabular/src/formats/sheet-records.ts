/** The rows of an xlsx sheet as records. A cell gives its value, not what its format shows of it. */
import type { CsvRecord } from '../csv/record-splitter.ts'
import { maxRecordBytes } from '../problems/limits.ts'
import { isCellText, unescaped, type NumberStyle, type Workbook } from './workbook.ts'
import { damagedWorkbook, visitInPieces, type Attributes } from './xml.ts'

export interface SheetOptions {
  /** Numbers are written with the sign that the texts of the sheet are said to have. */
  readonly decimal: string
  /** Told the address of each cell that holds an error, or a formula that was never computed. */
  readonly onErrorCell: (address: string) => void
}

const lastRow = 1_048_576
const lastColumn = 16_384
const dayMs = 86_400_000

/** Rows that the sheet leaves out come as records without cells, so that line numbers are row numbers. */
export async function* sheetRecords(
  chunks: AsyncIterable<Buffer>,
  workbook: Workbook,
  { decimal, onErrorCell }: SheetOptions,
): AsyncGenerator<Iterable<CsvRecord>> {
  const rows: { line: number; cells: Map<number, string> }[] = []
  let row = { line: 0, cells: new Map<number, string>(), length: 0 }
  let cell = { attributes: {} as Attributes, position: -1, value: '', hasFormula: false }
  const pieces = visitInPieces(chunks, {
    open(name, attributes, parent) {
      const { r: address } = attributes
      if (name === 'row' && parent === 'sheetData') {
        const line = Number(address ?? row.line + 1)
        if (!(line > row.line && line <= lastRow))
          throw damagedWorkbook(`a row is out of place after row ${row.line}`)
        row = { line, cells: new Map(), length: 0 }
        cell.position = -1
      } else if (name === 'c') {
        const position = address === undefined ? cell.position + 1 : positionOf(address)
        if (position <= cell.position || position >= lastColumn)
          throw damagedWorkbook(`a cell is out of place in row ${row.line}`)
        cell = { attributes, position, value: '', hasFormula: false }
      } else if (name === 'f') cell.hasFormula = true
    },
    close(name, text, parent) {
      if (name === 'v' || isCellText(name, parent)) {
        cell.value += text
        row.length += text.length
        if (row.length > maxRecordBytes) throw damagedWorkbook(`row ${row.line} is too long`)
      } else if (name === 'c') {
        const { t: type, r: address = `row ${row.line}` } = cell.attributes
        if (type === 'e' || (cell.hasFormula && cell.value === '' && type !== 'str')) onErrorCell(address)
        else if (cell.value !== '')
          row.cells.set(cell.position, textOf(cell.value, cell.attributes, workbook, decimal))
      } else if (name === 'row' && parent === 'sheetData' && row.cells.size > 0) rows.push(row)
    },
  })
  let written = 0
  let width = 0
  function* records(): Generator<CsvRecord> {
    for (const { line, cells } of rows.splice(0)) {
      while (++written < line) yield { cells: [], quoted: [], line: written }
      width = Math.max(width, 1 + Math.max(...cells.keys()))
      yield { cells: Array.from({ length: width }, (_, at) => cells.get(at) ?? ''), quoted: [], line }
    }
  }
  for await (const _ of pieces) yield records()
}

/** `A7` → 0, `AB7` → 27. */
const positionOf = (address: string): number =>
  (address.match(/[A-Z]/g) ?? []).reduce((sum, letter) => sum * 26 + letter.charCodeAt(0) - 64, 0) - 1

function textOf(
  value: string,
  { t: type = 'n', s: style = '0' }: Attributes,
  workbook: Workbook,
  decimal: string,
): string {
  if (type === 'b') return String(value === '1' || value === 'true')
  if (type === 's') {
    const text = workbook.texts[Number(value)]
    if (text === undefined) throw damagedWorkbook('a cell refers to a missing shared string')
    return text
  }
  const number = Number(value)
  if (type !== 'n' || !Number.isFinite(number)) return unescaped(value)
  const styled = styledNumber(number, workbook.styles[Number(style)] ?? 'number', workbook.isFrom1904)
  if (styled !== null) return styled
  if (/^-?\d+$/.test(value)) return value
  // Written out, a number of 19 digits and more would be taken for a code.
  return (Math.abs(number) < 1e18 ? String(number) : number.toExponential()).replace('.', decimal)
}

function styledNumber(number: number, style: NumberStyle, isFrom1904: boolean): string | null {
  if (style === 'number' || number < 0) return null
  if (typeof style === 'number')
    return Number.isSafeInteger(number) ? String(number).padStart(style, '0') : null
  // Excel counts a 29 February 1900, which never was, as day 60.
  const dayZero = isFrom1904 ? Date.UTC(1904, 0, 1) : Date.UTC(1899, 11, number < 60 ? 31 : 30)
  const moment = new Date(dayZero + Math.round(number * dayMs))
  if (!(moment.getUTCFullYear() <= 9999)) return null
  const [date = '', time = ''] = moment
    .toISOString()
    .replace(/(?:\.000)?Z$/, '')
    .split('T')
  if (style === 'time' && number < 1) return time
  return time === '00:00:00' ? date : `${date} ${time}`
}
