import type { AmountForm, DatasetColumn } from '@celeriac/core'
import { AmountColumn } from './amount-column.ts'
import { bare, formOf, typesHolding, type CellForm, type ColumnType, type DeclaredType } from './cell-form.ts'
import { cellReader, type CellReader, type Notation } from './notation.ts'

const mostExamples = 40
const longestExample = 80
/** A float keeps every decimal with so many characters. */
export const longestExact = 16
/** A column with so many different longer numbers, none of them rounded, was printed from floats. */
const mostExact = 200

/** How many cells have one form, and the first different ones with their lines. */
interface Tally {
  readonly form: CellForm
  count: number
  readonly examples: Map<string, number>
}

/** Counts the cells of a column that the survey treats alike. */
export type Counter = Tally | { count: number }

/** Once this is false, it stays false. */
export const needsExamples = (counter: Counter): counter is Tally =>
  'form' in counter &&
  counter.examples.size < mostExamples &&
  (counter.form === 'text' || counter.count <= 1_000)

/** What the cells of one column are, in memory that does not grow with their number. */
export class ColumnSurvey {
  readonly name: string
  readonly declared: ColumnType | undefined
  readonly amounts: AmountColumn | undefined
  readonly tallies: Tally[] = []
  /** The null tokens that the column holds, with the line of the first of each. */
  readonly tokens = new Map<string, number>()
  /** The first cell with blanks around it that no quotes vouch for. */
  padded: string | null = null
  /** The first number that loses digits as a float, with its line. */
  readonly rounded = new Map<string, number>()
  readonly #exact = new Set<string>()
  readonly #nullTokens: ReadonlySet<string>
  readonly #longestToken: number
  readonly #read: CellReader
  #last: Tally | undefined
  readonly #bareNulls = { count: 0 }
  /** In a column of text a quoted or padded token is text. */
  readonly #otherNulls = { count: 0 }
  readonly #declaredText = { count: 0 }
  #isRespelled = false

  constructor(name: string, notation: Notation, declared: DeclaredType | undefined) {
    this.name = name
    if (declared === 'amount' || declared === 'amount_comma' || declared === 'amount_point') {
      this.amounts = new AmountColumn(
        { amount: notation.decimal, amount_comma: ',', amount_point: '.' }[declared],
      )
      this.declared = 'number'
    } else this.declared = declared
    this.#nullTokens = new Set(notation.nullTokens)
    this.#longestToken = Math.max(...notation.nullTokens.map((token) => token.length))
    this.#read = this.amounts?.read.bind(this.amounts) ?? cellReader(notation, this.declared)
  }

  /**
   * Returns the counter that the cell raised, or null for a cell that the declared type cannot hold. Adding the same cell
   * again must have no other effect than to raise that counter: `ScannedSurvey` relies on it.
   */
  add(cell: string, isQuoted: boolean, line: number): Counter | null {
    const counter = this.#findCounter(cell, isQuoted, line)
    if (counter === null) return null
    counter.count++
    if (needsExamples(counter)) remember(counter, bare(cell), line)
    return counter
  }

  /** While this is true, `add` must get every number longer than `longestExact`. Once it is false, it stays false. */
  get needsLongNumbers(): boolean {
    return this.#exact.size < mostExact && this.rounded.size === 0 && this.declared === undefined
  }

  get type(): ColumnType {
    if (this.declared !== undefined) return this.declared
    if (this.tallies.length === 0) return 'string'
    return typesHolding(this.tallies.map(({ form }) => form))[0] ?? 'string'
  }

  get column(): DatasetColumn {
    const { name, type } = this
    const others = type === 'string' ? 0 : this.#otherNulls.count + (this.amounts?.missing.count ?? 0)
    return { name, type, nulls: this.#bareNulls.count + others }
  }

  /** Null unless the column is declared as amounts, or its numbers are grouped. */
  describeAmounts({ decimal }: Notation): AmountForm | null {
    const { amounts, tallies, type } = this
    if (amounts) return { decimal: amounts.decimal, unit: amounts.unit, words: [...amounts.words.keys()] }
    const isGrouped = (text: string): boolean => /\d[ ,.'’\u00a0-\u202f]\d/.test(text.replace(decimal, ''))
    const hasGroups = tallies.some(({ examples }) => [...examples.keys()].some(isGrouped))
    return hasGroups && (type === 'integer' || type === 'number') ? { decimal, unit: '', words: [] } : null
  }

  /** True when operators can read the cells as the file has them. */
  get isPlain(): boolean {
    if (this.type !== 'string') return !this.#isRespelled
    return ![...this.tokens.keys()].some((token) => this.keepsToken(token))
  }

  /** A column that is declared as text keeps every word, such as NA for Namibia. */
  keepsToken(cell: string): boolean {
    return this.declared === 'string' && cell !== '' && this.#nullTokens.has(cell)
  }

  /** A cell of a column that is no text, as operators read it. */
  plain(cell: string): string {
    const text = bare(cell)
    return this.#nullTokens.has(text) ? text : (this.#read(text) ?? text)
  }

  #findCounter(cell: string, isQuoted: boolean, line: number): Counter | null {
    const text = bare(cell)
    if (text !== cell && !isQuoted) this.padded ??= cell.slice(0, longestExample)
    if (text.length <= this.#longestToken && this.#nullTokens.has(text)) {
      if (!this.tokens.has(text)) this.tokens.set(text, line)
      return !isQuoted && text === cell && !this.keepsToken(cell) ? this.#bareNulls : this.#otherNulls
    }
    if (this.declared === 'string') return this.#declaredText
    const plain = this.#read(text)
    const form = plain === null ? 'text' : formOf(plain)
    if (form === 'number' && text.length > longestExact) this.#checkDigits(text, plain ?? text, line)
    if (plain !== text) this.#isRespelled = true
    if (plain === '' && this.amounts) return this.amounts.noteWord(text.slice(0, longestExample), line)
    if (this.#last?.form !== form) this.#last = this.#tallyOf(form)
    return this.#last ?? null
  }

  #checkDigits(text: string, plain: string, line: number): void {
    if (!this.needsLongNumbers || !/[^0]/.test(text.slice(longestExact))) return
    const start = Buffer.from(text.slice(0, longestExample)).toString()
    if (isRounded(plain)) this.rounded.set(start, line)
    else this.#exact.add(start)
  }

  #tallyOf(form: CellForm): Tally | undefined {
    const known = this.tallies.find((tally) => tally.form === form)
    if (known !== undefined) return known
    const forms = [form, ...this.tallies.map((tally) => tally.form)]
    if (this.declared !== undefined && !typesHolding(forms).includes(this.declared)) return undefined
    this.tallies.push({ form, count: 0, examples: new Map() })
    return this.tallies.at(-1)
  }
}

/** A float that was printed with many digits loses nothing, whichever way its last digit was rounded. */
function isRounded(plain: string): boolean {
  const [, whole, places = ''] = /^[-+]?(\d{1,20})\.(\d{0,60}[1-9])?0*$/.exec(plain) ?? []
  if (whole === undefined) return false
  const digits = `${whole}.${places}`
  const float = Number(digits)
  if (digits === String(float) || (places === '' ? whole : digits) === float.toFixed(places.length))
    return false
  return float.toFixed(100).replace(/0+$/, '') !== `${digits}5`
}

function remember({ examples }: Tally, text: string, line: number): void {
  const start = text.slice(0, longestExample)
  // The text is copied, because a slice would keep the whole piece of the file alive.
  if (!examples.has(start)) examples.set(Buffer.from(start).toString(), line)
}
