import Table from 'cli-table3'
import type { Io } from '../io.ts'
import { legible } from './legible.ts'
import { fit, widthOf } from './text-width.ts'

/** What a table has to know of where it is shown. */
export type TableRoom = Pick<Io, 'columns' | 'paint'>

export interface Column<T> {
  readonly title: string
  readonly value: (row: T) => string
  readonly align?: 'left' | 'right'
  /** Gives up width first, down to this many cells; columns without it are never cut. */
  readonly shrinksTo?: number
  /** Is cut as far as it may be before any other column is. */
  readonly shrinksFirst?: boolean
  /** Left out where the terminal has no room for all columns; a command that shows more has it too. */
  readonly isOptional?: boolean
  /** Colours the cell after it was cut and measured. */
  readonly paint?: (text: string, row: T) => string
}

const gap = 2
const noBorders = Object.fromEntries(
  [
    'top,top-mid,top-left,top-right,bottom,bottom-mid,bottom-left,bottom-right',
    'left,left-mid,mid,mid-mid,right,right-mid',
  ]
    .join(',')
    .split(',')
    .map((name) => [name, '']),
)

/**
 * Rows as aligned columns without borders, no wider than the terminal. '' when there are no rows. Columns that have no room
 * even when all are cut come below, beside the first column again.
 */
export function renderTable<T>(columns: readonly Column<T>[], rows: readonly T[], io: TableRoom): string {
  if (rows.length === 0) return ''
  const shown = columns.map((column) => ({
    ...column,
    title: legible(column.title),
    value: (row: T) => legible(column.value(row)),
  }))
  return blocksOf(shown, rows, io.columns)
    .map((block) => renderBlock(block, rows, io))
    .join('\n\n')
}

function blocksOf<T>(
  columns: readonly Column<T>[],
  rows: readonly T[],
  available: number,
): (readonly Column<T>[])[] {
  const least = new Map(columns.map((column) => [column, leastWidth(column, rows)]))
  const widthFor = (some: readonly Column<T>[]): number =>
    some.reduce((sum, column) => sum + (least.get(column) ?? 0) + gap, -gap)
  let left = columns
  while (widthFor(left) > available) {
    const dropped = left.findLast((column) => column.isOptional === true)
    if (dropped === undefined) break
    left = left.filter((column) => column !== dropped)
  }
  const [first, ...others] = left
  if (first === undefined) return []
  const blocks: Column<T>[][] = [[first]]
  for (const column of others) {
    const block = blocks.at(-1) ?? []
    // A column that is too wide by itself stands beside the first one all the same.
    if (block.length > 1 && widthFor([...block, column]) > available) blocks.push([first, column])
    else block.push(column)
  }
  return blocks
}

/** What a column needs at least: its title, and its cells as far as they may not be cut. */
function leastWidth<T>({ title, value, shrinksTo }: Column<T>, rows: readonly T[]): number {
  const widest = rows.reduce((width, row) => Math.max(width, widthOf(value(row))), 0)
  return Math.max(widthOf(title), Math.min(widest, shrinksTo ?? widest))
}

function renderBlock<T>(columns: readonly Column<T>[], rows: readonly T[], io: TableRoom): string {
  const cells = rows.map((row) => columns.map((column) => column.value(row)))
  const widths = fitWidths(columns, cells, io.columns)
  const table = new Table({
    chars: { ...noBorders, middle: ' '.repeat(gap) },
    style: { 'padding-left': 0, 'padding-right': 0, head: [], border: [] },
    colAligns: columns.map((column) => column.align ?? 'left'),
  })
  table.push(columns.map(({ title }) => io.paint('dim', title)))
  for (const [index, row] of rows.entries())
    table.push(
      columns.map((column, position) => {
        const text = fit(cells[index]?.[position] ?? '', widths[position] ?? 0)
        return column.paint?.(text, row) ?? text
      }),
    )
  return table
    .toString()
    .split('\n')
    .map((line) => line.trimEnd())
    .join('\n')
}

function fitWidths<T>(
  columns: readonly Column<T>[],
  cells: readonly (readonly string[])[],
  available: number,
): number[] {
  const widths = columns.map(({ title }, position) =>
    cells.reduce((width, row) => Math.max(width, widthOf(row[position] ?? '')), widthOf(title)),
  )
  let excess = widths.reduce((sum, width) => sum + width + gap, -gap) - available
  // The widest shrinkable column gives way first, so that columns end up about equally cut.
  while (excess > 0) {
    const rankOf = (position: number): number =>
      (widths[position] ?? 0) + (columns[position]?.shrinksFirst ? available + excess : 0)
    const widest = widths.reduce((best, width, position) => {
      const { shrinksTo, title = '' } = columns[position] ?? {}
      if (shrinksTo === undefined || width <= Math.max(shrinksTo, widthOf(title))) return best
      return best === -1 || rankOf(position) > rankOf(best) ? position : best
    }, -1)
    if (widest === -1) break
    widths[widest] = (widths[widest] ?? 1) - 1
    excess--
  }
  return widths
}
