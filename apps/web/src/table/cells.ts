/** How the cells of each type are shown and filtered. */
import type { TableFilter } from '@celeriac/contracts/http'
import { valueText } from '../run/parameters.ts'

export type Condition = Exclude<TableFilter, { op: 'in' }>
export type CellKind = 'number' | 'time' | 'boolean' | 'text'

/** Takes the type names of both data sets and outputs. */
export function cellKindOf(type = ''): CellKind {
  if (/^(u?int\d|integer|number|float|decimal)/.test(type)) return 'number'
  if (type.startsWith('date')) return 'time'
  return type === 'boolean' ? 'boolean' : 'text'
}

const ordered = ['eq', 'ne', 'gt', 'ge', 'lt', 'le', 'is_null', 'not_null'] as const
export const testsByKind = {
  number: ordered,
  time: ordered,
  boolean: ['eq', 'is_null', 'not_null'],
  text: ['contains', 'not_contains', 'eq', 'ne', 'starts_with', 'is_null', 'not_null'],
} as const

/** Rounds only the long fractions that arithmetic leaves. Ids, amounts and coordinates keep their digits. */
export function formatCell(value: unknown): string {
  if (typeof value !== 'number' || !/\.\d{10}/.test(String(value))) return valueText(value)
  return Math.abs(value) < 1 ? value.toPrecision(6) : value.toFixed(6)
}
