/** What is wrong with a row of a CSV file, for whoever has to mend it: line, column, value and what to do. Pure. */
import type { ColumnSurvey } from '../cells/column-survey.ts'
import type { LineProblem } from '../problems/line-problem.ts'
import { shownName } from '../problems/shown-name.ts'

const delimiterNames: Readonly<Partial<Record<string, string>>> = {
  ',': 'comma',
  ';': 'semicolon',
  '\t': 'tab',
  '|': 'vertical bar',
}

/** A row with another number of cells than the header. */
export function raggedRow(
  record: readonly string[],
  header: readonly string[],
  line: number,
  delimiter: string,
): LineProblem {
  const cells = record.length === 1 ? '1 cell' : `${record.length} cells`
  const message = `the row has ${cells}, the header has ${header.length}`
  if (record.length < header.length) {
    const column = header[record.length] ?? ''
    return {
      line,
      message,
      column,
      fix: `nothing stands under ${shownName(column)}; if no delimiter is missing, give the option short_rows=fill`,
    }
  }
  const mark = delimiterNames[delimiter] ?? 'delimiter'
  const value = shownName(record[header.length] ?? '')
  return {
    line,
    message,
    fix: `the first extra cell is ${value}; a cell that contains a ${mark} must be in double quotes`,
  }
}

export const misfit = ({ name, type, amounts }: ColumnSurvey, cell: string, line: number): LineProblem => ({
  line,
  message: `${shownName(cell)} does not fit the type ${amounts ? 'amount' : type} of the column ${shownName(name)}`,
  column: name,
  fix: amounts
    ? 'a column takes one currency or unit, and one decimal separator, which amount_comma or amount_point names'
    : `fix it, or set the options null_tokens, ${type === 'datetime' ? 'date_format' : 'decimal, thousands'}`,
})

/** A problem behind which the rest of the file cannot be read. */
export class CsvFault extends Error {
  readonly problem: LineProblem
  /** Of the cell in its record; -1 when the problem is about no cell. */
  readonly position: number

  constructor(problem: LineProblem, position = -1) {
    super(problem.message)
    this.problem = problem
    this.position = position
  }
}

export const quoteNotClosed = (line: number, position: number): CsvFault =>
  new CsvFault(
    {
      line,
      message: 'a quoted cell is not closed before the end of the file',
      fix: 'end the cell with a double quote, or give the option escape=backslash for \\", or quote=none',
    },
    position,
  )

export const quoteInside = (line: number, position: number): CsvFault =>
  new CsvFault(
    {
      line,
      message: 'there is a quote inside an unquoted cell',
      fix: 'remove the blanks in front of the quote, or give the option quote=none to read quotes as text',
    },
    position,
  )

export const textAfterQuote = (line: number, position: number): CsvFault =>
  new CsvFault(
    {
      line,
      message: 'a closing quote is followed by something other than a delimiter',
      fix: 'write each quote inside the cell twice, or give the option escape=backslash for \\", or quote=none',
    },
    position,
  )
