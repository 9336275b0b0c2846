/** Finds from the first records which cells are the table, and how it writes numbers. */
import type { ReadingOptions } from '@celeriac/contracts'
import { bare, defaultNullTokens, formOf } from '../cells/cell-form.ts'
import { decimalSign, notationsOf, type Notation, type NumberNotation } from '../cells/notation.ts'
import { joinHeaderRows, makeNamesUnique, namesOfHeader } from '../columns/column-names.ts'
import { datasetMalformed } from '../problems/line-problem.ts'
import { CsvFault } from './csv-problems.ts'
import { splitRecords, type CsvRecord, type Dialect } from './record-splitter.ts'

export interface Layout {
  readonly headerLine: number
  /** The line on which the last row of the header starts; 0 without a header. */
  readonly lastHeaderLine: number
  /** The names as the header has them, which may be empty or repeated. */
  readonly headerCells: readonly string[]
  readonly names: readonly string[]
  /** The new names of columns whose own name is empty or repeated. */
  readonly renamed: readonly string[]
  /** A cell of the first data row, if that row looks like a part of the header. */
  readonly secondHeader: string | null
  /** Where each column stands in a record. Columns with neither a name nor values are left out. */
  readonly positions: readonly number[]
  /** The most cells that a record may have: more than the header when every row ends in a delimiter. */
  readonly width: number
  readonly headerWidth: number
  readonly notation: Notation
}

const sampleRows = 1_000
/** The longest header and a row of data. */
const leastRecords = 5
const sampleCharacters = 131_072

/** Programs of the DOS family end a file with Ctrl-Z. */
export const isBlank = (cell: string | undefined): boolean =>
  cell === undefined || cell.trim() === '' || cell === '\u001a'

export async function findLayout(
  pieces: AsyncIterable<string>,
  dialect: Dialect,
  options: ReadingOptions,
): Promise<Layout> {
  const records = await firstRecords(pieces, dialect)
  const [first] = records
  if (first === undefined) {
    const message =
      dialect.skipRows > 0 ? `the file has nothing below line ${dialect.skipRows}` : 'the file is empty'
    throw datasetMalformed([{ line: null, message }])
  }
  const headerRows = records.slice(0, dialect.header ? (options.header_rows ?? 1) : 0)
  const rows = records
    .slice(headerRows.length)
    .map(({ cells }) => cells)
    .filter((cells) => !cells.every(isBlank))
  const lengths = rows.map((cells) => cells.length)
  const count = dialect.firstRow === undefined ? first.cells.length : Math.max(first.cells.length, ...lengths)
  const header = dialect.header
    ? joinHeaderRows(headerRows.map(({ cells }) => cells))
    : Array.from({ length: count }, (_, index) => `c${index}`)
  const used = [...header.keys()].filter(
    (at) => !isBlank(header[at]) || rows.some((cells) => !isBlank(cells[at])),
  )
  const positions = used.length > 0 ? used : [...header.keys()]
  const nullTokens = [...new Set(['', ...(options.null_tokens ?? defaultNullTokens).map(bare)])]
  const columns = positions.map((at) => rows.map((cells) => bare(cells[at] ?? '')))
  const headerCells = positions.map((at) => header[at] ?? '')
  const given = namesOfHeader(headerCells)
  const names = used.length > 0 ? makeNamesUnique(given) : given
  const renamed = names.filter((name, at) => name !== given[at])
  const isHeaderSettled = !dialect.header || options.header_rows !== undefined
  return {
    headerLine: first.line,
    lastHeaderLine: headerRows.at(-1)?.line ?? 0,
    headerCells,
    names,
    renamed,
    secondHeader: isHeaderSettled ? null : findSecondHeader(columns, nullTokens, renamed.length > 0),
    positions,
    width: Math.max(header.length, rows.length > 0 ? Math.min(...lengths) : 0),
    headerWidth: header.length,
    notation: {
      ...numberNotation(columns, dialect, options),
      dateFormat: options.date_format ?? null,
      nullTokens,
    },
  }
}

const isNumber = (cell: string): boolean => /^[+-]?[\d.,]+$/.test(cell)

/** Finds words above columns of numbers, such as a row of units. Below merged cells, years count as words. */
function findSecondHeader(
  columns: readonly string[][],
  nullTokens: readonly string[],
  hasMergedCells: boolean,
): string | null {
  const tokens = new Set(nullTokens)
  const tops = columns.flatMap(([top = '', ...below]) => {
    const values = below.filter((cell) => !tokens.has(cell))
    return !tokens.has(top) && values.length > 0 && values.every(isNumber) ? [top] : []
  })
  const isLabel = (cell: string): boolean =>
    (/[\p{L}\p{Sc}%°]/u.test(cell) && formOf(cell) === 'text') ||
    (hasMergedCells && /^(?:19|20)\d\d$/.test(cell))
  const isSparse = columns.filter(([top]) => top === '').length * 2 >= columns.length
  const isHeader = tops.length >= (hasMergedCells || isSparse ? 1 : 2) && tops.every(isLabel)
  return isHeader ? (tops[0]?.slice(0, 80) ?? null) : null
}

async function firstRecords(pieces: AsyncIterable<string>, dialect: Dialect): Promise<CsvRecord[]> {
  const records: CsvRecord[] = []
  let characters = 0
  try {
    for await (const batch of splitRecords(pieces, dialect))
      for (const record of batch) {
        // Short rows count as wide as the header, because each column looks at each of them.
        characters += record.cells.reduce((sum, cell) => sum + cell.length, records[0]?.cells.length ?? 0)
        if (
          records.push(record) > sampleRows ||
          (characters > sampleCharacters && records.length > leastRecords)
        )
          return records
      }
  } catch (error) {
    if (!(error instanceof CsvFault)) throw error
    // The check of the rows meets a later fault again, and tells it together with the others.
    if (records.length === 0) throw datasetMalformed([error.problem])
  }
  return records
}

/** A decimal comma is taken without being named only beside semicolons, and where no column speaks against it. */
function numberNotation(
  columns: readonly string[][],
  { delimiter }: Dialect,
  options: ReadingOptions,
): NumberNotation {
  const decimal = decimalSign(options)
  if (options.thousands !== undefined) return { decimal, thousands: options.thousands }
  const point = { decimal: '.', thousands: null }
  if (decimal === '.' && (options.decimal === '.' || delimiter !== ';')) return point
  const telling = columns
    .map((cells) => cells.filter((cell) => /\d/.test(cell) && formOf(cell) !== 'integer'))
    .map((cells) => ({ cells, notations: notationsOf(cells) }))
    .filter(({ notations }) => notations.length === 1)
  const votesFor = (sign: string): boolean =>
    telling.some(
      ({ cells, notations }) => notations[0]?.decimal === sign && cells.some((cell) => cell.includes(sign)),
    )
  if (decimal === '.' && (!votesFor(',') || votesFor('.'))) return point
  return {
    decimal: ',',
    thousands: telling.some(({ notations }) => notations[0]?.thousands === ' ') ? ' ' : '.',
  }
}
