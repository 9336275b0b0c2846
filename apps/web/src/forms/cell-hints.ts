/** Hints for the fields that hold a value of a column. `x-cell-of` names it, or is true for the parameter `column`. */
import type { JsonObject } from '@celeriac/core'
import { objectIn } from '../document/json.ts'
import type { FormScope } from './form-scope.ts'
import { showValue } from './param-kind.ts'
import { shapeOf } from './value-shape.ts'

/** Recognizes the fields of conditions and replacements by their names. */
export function hintField(name: string, record: JsonObject): JsonObject {
  if (name === 'column') return { 'x-columns': true }
  if (name === 'op') return { 'x-choices': 'op' }
  if (name === 'value' && 'op' in record) return { 'x-cell-of': record['column'] ?? '' }
  return name === 'from' || name === 'to' ? { 'x-cell-of': true, 'x-may-be-missing': name === 'to' } : {}
}

/** Suggests the values of the sample. For a text column, 007 and 1.50 stay as they are typed. */
export function withCellHints(schema: JsonObject, { params, columns, sample }: FormScope): JsonObject {
  const name = schema['x-cell-of'] === true ? params['column'] : schema['x-cell-of']
  if (name === undefined) return schema
  const isText = columns?.find((column) => column.name === name)?.type === 'string'
  if (shapeOf(schema) === 'scalars')
    return isText ? { ...schema, items: { ...objectIn(schema['items']), type: 'string' } } : schema
  const at = sample?.columns?.findIndex((column) => column.name === name) ?? -1
  const cells =
    sample?.columns?.[at]?.values ??
    sample?.rows.flatMap((row) => (row[at] == null ? [] : showValue(row[at])))
  return { ...schema, ...(isText && { type: 'string' }), examples: [...new Set(cells)].toSorted() }
}
