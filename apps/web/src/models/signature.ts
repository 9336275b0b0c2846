import type { ModelView } from '@celeriac/contracts/http'

/** A column that requests must bring. */
export interface Input {
  readonly name: string
  readonly type: 'number' | 'string' | 'boolean' | 'datetime'
  /** A missing value (`null`) is allowed. */
  readonly nullable: boolean
  /** Integers beyond 2^53 are sent as text. */
  readonly long?: boolean
  readonly list?: boolean | number
  readonly min?: number
  readonly max?: number
  readonly categories?: readonly Cell[]
  readonly observed?: { readonly categories?: readonly Cell[] }
}
export type Cell = string | number | boolean | null
export type CellRow = Readonly<Record<string, Cell>>

export function inputsOf({ signature }: Pick<ModelView, 'signature'>): readonly Input[] {
  const { inputs } = (signature ?? {}) as { readonly inputs?: readonly Input[] }
  return inputs ?? []
}

export type CellFault = 'missing' | 'notNumber' | 'notBoolean'
export type ReadCell = { readonly cell: Cell } | { readonly fault: CellFault }

const truths = new Map<string, boolean>([
  ...['true', 'yes', '1'].map((text) => [text, true] as const),
  ...['false', 'no', '0'].map((text) => [text, false] as const),
])
/** What spreadsheets and people write for nothing. */
const nothing = new Set(['', 'null', 'na', 'n/a', 'nan'])

/** What was typed, or pasted, as a value of the column's type. */
export function readCell(text: string, { type, nullable, long, list }: Input): ReadCell {
  const trimmed = text.trim()
  const isNothing = type === 'string' ? trimmed === '' : nothing.has(trimmed.toLowerCase())
  if (isNothing) return nullable ? { cell: null } : { fault: 'missing' }
  // The server reads the JSON text of a list, and says what is wrong with it.
  if (list) return { cell: trimmed }
  if (long === true && /^-?\d{16,}$/.test(trimmed)) return { cell: trimmed }
  if (type === 'number') {
    const value = numberOf(trimmed)
    return Number.isFinite(value) ? { cell: value } : { fault: 'notNumber' }
  }
  if (type === 'boolean') {
    const value = truths.get(trimmed.toLowerCase())
    return value === undefined ? { fault: 'notBoolean' } : { cell: value }
  }
  return { cell: text }
}

/** Also `1,234.5`, as spreadsheets copy it. A lone comma may be either mark, so it is refused. */
function numberOf(text: string): number {
  const isGrouped = /^[+-]?\d{1,3}(,\d{3})+\.\d+$/.test(text)
  const plain = isGrouped ? text.replaceAll(',', '') : text
  return /^[+-]?(\d|\.\d)/.test(plain) && !/^[+-]?0[xob]/i.test(plain) ? Number(plain) : Number.NaN
}

/** A value as the text of its field. */
export const textOf = (cell: unknown): string => {
  if (cell === null || cell === undefined) return ''
  return typeof cell === 'object' ? JSON.stringify(cell) : String(cell as string | number | boolean)
}
