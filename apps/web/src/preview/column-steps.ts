import type { JsonObject } from '@celeriac/core'
import { cellKindOf } from '../table/cells.ts'
import type { TableColumn } from '../table/table-source.ts'

/** A space comes after the marks that it often accompanies, as in "Oslo, Norway". */
const separators = [',', '，', ';', '|', ' - ', '/', '@', ' ', '-', '_', ':']

function guessSeparator(cells: readonly unknown[]): string {
  const counts = separators.map(
    (each) => cells.filter((cell) => typeof cell === 'string' && cell.trim().includes(each)).length,
  )
  return separators[counts.indexOf(Math.max(1, ...counts))] ?? ' '
}

/** The algorithms that a column's heading offers, each with its first parameters. */
export function listColumnSteps(
  { name: column, type }: TableColumn,
  cells: readonly unknown[],
): readonly (readonly [string, JsonObject])[] {
  const op = ['number', 'time'].includes(cellKindOf(type)) ? '>' : '='
  const separator = guessSeparator(cells)
  const forText: [string, JsonObject][] = [
    ['trim_text', { columns: [column] }],
    [
      'split_column',
      { column, ...(separator !== ' ' && { separator }), into: [`${column}_1`, `${column}_2`] },
    ],
  ]
  return [
    ['replace_values', { column, replacements: [{ from: '' }] }],
    ...(type === 'string' ? forText : []),
    ['filter', { conditions: [{ column, op }] }],
    ['flag_rows', { column, op, name: `${column}_flag` }],
    ['select_columns', { exclude: [column] }],
  ]
}
