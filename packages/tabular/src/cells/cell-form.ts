/** The plain ways to write a value. Operators read exactly these; `test/data/cell-types.json` holds both to them. */
import type { DatasetColumn } from '@celeriac/core'

export type ColumnType = DatasetColumn['type']
export type DeclaredType = ColumnType | 'amount' | 'amount_comma' | 'amount_point'

/** A `long` is an integer of 19 digits, which a column of floats would round. A `zoned` time names its offset. */
export type CellForm = 'integer' | 'long' | 'number' | 'boolean' | 'date' | 'datetime' | 'zoned' | 'text'

/** These apply to a stored data set that has no recorded reading, so the list must not change. */
export const baseNullTokens = ['', 'NA', 'N/A', 'NaN', 'nan', 'null', 'NULL', 'None', '\\N'] as const
export const defaultNullTokens = [...baseNullTokens, '#N/A'] as const

// A leading zero makes a code of a number. No pattern has two ways to match the same digits, because a long cell that
// is no number would then cost the square of its length. `\d{19,}` would overflow the stack on millions of digits.
const usualDecimal = /^-?(?:0|[1-9]\d{0,17})\.\d+$/
const integer = /^-?(?:0|[1-9]\d{0,17})$/
const long = /^-?[1-9]\d{18}$/
const number = /^[+-]?(?!0\d|\d{19}\d*$)(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?$/
const infinity = /^[+-]?inf(?:inity)?$/i
const boolean = /^(?:true|false)$/i
const moment =
  /^(\d{4})-(0[1-9]|1[0-2])-(0[1-9]|[12]\d|3[01])([T ](?:[01]\d|2[0-3]):[0-5]\d(?::[0-5]\d(?:\.\d{1,6})?)?(Z|[+-](?:[01]\d|2[0-3]):?[0-5]\d)?)?$/

export function formOf(text: string): CellForm {
  if (usualDecimal.test(text)) return 'number'
  if (integer.test(text)) return 'integer'
  if (long.test(text)) return BigInt.asIntN(64, BigInt(text)) === BigInt(text) ? 'long' : 'text'
  // 4758E590 is a code, since no number is that large.
  if (number.test(text)) return Number.isFinite(Number(text)) ? 'number' : 'text'
  if (infinity.test(text)) return 'number'
  if (boolean.test(text)) return 'boolean'
  const match = moment.exec(text)
  if (match === null) return 'text'
  const [, year, month, day, time, zone] = match
  if (Number(day) > 28 && Number(day) > new Date(Date.UTC(Number(year), Number(month), 0)).getUTCDate())
    return 'text'
  if (time === undefined) return 'date'
  return zone === undefined ? 'datetime' : 'zoned'
}

/** The forms that may stand together in a column of each type, the narrowest type first. */
const families: readonly (readonly [ColumnType, readonly CellForm[]])[] = [
  ['integer', ['integer', 'long']],
  ['number', ['integer', 'number']],
  ['boolean', ['boolean']],
  ['date', ['date']],
  ['datetime', ['date', 'datetime']],
  ['datetime', ['zoned']],
]

/** The types other than text that hold all these forms, the narrowest first. */
export const typesHolding = (forms: readonly CellForm[]): ColumnType[] =>
  families.filter(([, family]) => forms.every((form) => family.includes(form))).map(([type]) => type)

/** A cell without the blanks around it. JavaScript takes U+FEFF for a blank, and operators do not. */
export function bare(cell: string): string {
  const text = cell.trim()
  return text.length < cell.length && cell.includes('\ufeff') ? cell : text
}
