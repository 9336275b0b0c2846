/** Columns of amounts: how a declared one is read, and how an undeclared one is recognized. */
import { parseAmount, type ReadingDoubt } from '@celeriac/core'
import { shownNames } from '../problems/shown-name.ts'

const mostWords = 10
const isWord = (text: string): boolean => !/\p{Nd}/u.test(text)

export class AmountColumn {
  readonly decimal: string
  /** The first currency or unit. Every other cell must have the same, or none. */
  unit = ''
  /** The first cells without digits, with their lines. `missing` counts all such cells. */
  readonly words = new Map<string, number>()
  readonly missing = { count: 0 }

  constructor(decimal: string) {
    this.decimal = decimal
  }

  read(text: string): string | null {
    const amount = parseAmount(text, this.decimal)
    if (amount === null) return isWord(text) ? '' : null
    this.unit ||= amount.unit
    return amount.unit === '' || amount.unit === this.unit ? amount.plain : null
  }

  noteWord(text: string, line: number): { count: number } {
    if (this.words.size < mostWords && !this.words.has(text))
      this.words.set(Buffer.from(text).toString(), line)
    return this.missing
  }
}

/** The option that reads a column with this decimal separator, in a file that has `usual`. */
export const declareAmounts = (column: string, decimal: string, usual: string) => ({
  name: 'types',
  value: `${column}:amount${decimal === ',' ? '_comma' : usual === ',' ? '_point' : ''}`,
})

/** Judges a column of text by its first different cells. A decimal comma of the file settles what 1.250 means. */
export function findAmounts(
  column: string,
  examples: readonly string[],
  usual: string,
): Pick<ReadingDoubt, 'code' | 'value' | 'message' | 'choices'> | null {
  const texts = examples.filter((text) => !isWord(text))
  const value = texts.find((text) => !/^[-+]?\d*\.?\d*(?:e[-+]?\d+)?$/i.test(text))
  // Among a few amounts, a word is a category of its own.
  if (value === undefined || 4 * (examples.length - texts.length) > texts.length) return null
  const [first, second] = [usual, usual === '.' ? ',' : '.']
    .map((decimal) => ({ decimal, amounts: texts.flatMap((text) => parseAmount(text, decimal) ?? []) }))
    .filter(({ amounts }) => amounts.length === texts.length)
  if (first === undefined) return null
  const units = new Set(first.amounts.map(({ plain, unit }) => unit || (Number(plain) === 0 ? null : '')))
  const mixed = [...units].flatMap((unit) => (unit || (unit === '' && units.has('%')) ? [unit] : []))
  if (mixed.length > 1)
    return {
      code: 'amounts',
      value,
      message: `stays text, because the units differ: ${shownNames(mixed)}`,
      choices: [],
    }
  const open = texts.find((_, at) => second && second.amounts[at]?.plain !== first.amounts[at]?.plain)
  const decimals = open === undefined || usual === ',' ? [first.decimal] : ['.', ',']
  return {
    code: 'amounts',
    value: open ?? value,
    message: `stays text, but looks like an amount${decimals.length > 1 ? ' with a decimal point or comma' : ''}`,
    choices: decimals.map((decimal) => [declareAmounts(column, decimal, usual)]),
  }
}
