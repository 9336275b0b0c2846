/** From the way in which a file writes numbers, dates and booleans to the plain one. */
import type { ReadingOptions } from '@celeriac/contracts'
import { formOf, type ColumnType } from './cell-form.ts'
import { dateReader } from './date-format.ts'
import { respellTime } from './time-spellings.ts'

export interface NumberNotation {
  readonly decimal: string
  readonly thousands: string | null
}

export interface Notation extends NumberNotation {
  readonly dateFormat: string | null
  readonly nullTokens: readonly string[]
}

/** Gives the plain text of a cell, or null for a cell that is not written in the notation. */
export type CellReader = (text: string) => string | null

/** Spreadsheets write typographic spaces and apostrophes where people type plain ones. */
export const lookalikes: Readonly<Record<string, string>> = { ' ': ' \u00a0\u202f\u2009', "'": "'’" }

/** Groups must be whole, so that 2,5 is never 25. Commas may also group by two, as in India. */
export function numberReader({ decimal, thousands }: NumberNotation): CellReader {
  const sign = thousands === null ? '[]' : `[${lookalikes[thousands] ?? thousands}]`
  const grouped = `[1-9]\\d{0,2}(?:${sign}\\d{${thousands === ',' ? 2 : 3},3}){0,9}${sign}\\d{3}`
  const pattern = new RegExp(`^([+-]?)(${grouped}|\\d+|(?=.\\d))(?:[${decimal}](\\d+))?([eE][+-]?\\d+)?$`)
  const ungrouped = new RegExp(`^-?\\d+(?:[${decimal}]\\d+)?$`)
  return (text) => {
    // Most numbers need no taking apart, which costs several times as much.
    if (ungrouped.test(text)) return text.replace(',', '.')
    const match = pattern.exec(text)
    if (match === null) return null
    const [, minus = '', whole = '', fraction, exponent = ''] = match
    if (whole === '' && fraction === undefined) return null
    return minus + whole.replaceAll(/\D/g, '') + (fraction === undefined ? '' : `.${fraction}`) + exponent
  }
}

const usualNotations = [
  { decimal: '.', thousands: ',' },
  { decimal: ',', thousands: '.' },
  { decimal: '.', thousands: ' ' },
  { decimal: ',', thousands: ' ' },
  { decimal: '.', thousands: "'" },
].map((notation) => ({ notation, read: numberReader(notation) }))

/** The usual notations that fit all these texts, one for each meaning that they can have. */
export function notationsOf(texts: readonly string[]): { decimal: string; thousands: string }[] {
  const fitting = usualNotations.filter(({ read }) =>
    texts.every((text) => formOf(read(text) ?? '') !== 'text'),
  )
  const meanings = fitting.map(({ read }) => texts.map(read).join(' '))
  return fitting
    .filter((_, index) => meanings.indexOf(meanings[index] ?? '') === index)
    .map(({ notation }) => notation)
}

export function readBoolean(text: string): string | null {
  if (/^(?:true|t|yes|y|1|是)$/i.test(text)) return 'true'
  return /^(?:false|f|no|n|0|否)$/i.test(text) ? 'false' : null
}

/** A declared type takes more than an inferred one: 007 is the integer 7 for whoever says so. */
export function cellReader(notation: Notation, declared: ColumnType | undefined): CellReader {
  if (declared === 'boolean') return readBoolean
  const { dateFormat } = notation
  // A format of nothing but digits would also fit some ids and amounts.
  const hasDates =
    dateFormat !== null &&
    (declared === 'datetime' || (declared === undefined && !/^(?:%[^bB])+$/.test(dateFormat)))
  const readDate = hasDates ? dateReader(dateFormat) : null
  const readNumber = notation.thousands === null ? null : numberReader(notation)
  const read: CellReader = (text) =>
    readDate?.(text) ??
    readNumber?.(text) ??
    respellTime(text, declared === 'datetime') ??
    (notation.decimal === ',' && text.includes('.') && formOf(text) === 'number' ? null : text)
  if (declared !== 'integer' && declared !== 'number') return read
  return (text) => {
    const plain = read(text)?.replace(/^(?:\+|(-))?0*(?=\d)/, '$1')
    if (plain === undefined) return null
    return declared === 'integer' ? plain.replace(/\.0*$/, '') : plain.replace(/^-?\d{19}\d*$/, '$&.0')
  }
}

export const decimalSign = ({ decimal, thousands }: ReadingOptions): string =>
  decimal ?? (thousands === '.' ? ',' : '.')
