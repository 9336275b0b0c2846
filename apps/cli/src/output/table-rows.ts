import type { TableChartView, TableRowsView } from '@celeriac/contracts/http'
import type { Io } from '../io.ts'
import { cellText } from './cell-text.ts'
import { renderTable } from './table.ts'

const barWidth = 30

export const rowTable = ({ columns, rows }: Pick<TableRowsView, 'columns' | 'rows'>, io: Io): string =>
  renderTable<readonly unknown[]>(
    columns.map((title, position) => ({
      title,
      // Numbers as they are: what is looked for here may be in the last digit.
      value: (row) => (typeof row[position] === 'number' ? String(row[position]) : cellText(row[position])),
      shrinksTo: 4,
    })),
    rows,
    io,
  )

export function renderPage(page: TableRowsView, isFiltered: boolean, io: Io): string {
  const { rows, offset, total } = page
  if (rows.length > 0)
    return `rows ${offset + 1} to ${offset + rows.length} of ${total}\n\n${rowTable(page, io)}`
  if (isFiltered && total === 0) return 'no rows match'
  return `no rows at this offset: ${isFiltered ? 'the filter matches' : 'the table has'} ${total}`
}

export function renderChart(chart: TableChartView, io: Io): string {
  const { kind, points, total, missing, other, period } = chart
  const notes = [
    `${total} rows`,
    period !== null && `by ${period}`,
    missing > 0 && `${missing} without a value`,
    other > 0 && `${other} in other categories`,
    chart.is_sample && `showing a sample of ${points.length}`,
  ]
  const longest = Math.max(...points.map(({ y }) => Math.abs(y))) || 1
  const rows = points.map(({ x, x_end: end, y }) => [
    end === undefined ? x : `${x} to ${end}`,
    y,
    (y < 0 ? '-' : '#').repeat(Math.ceil((Math.abs(y) / longest) * barWidth)),
  ])
  const heights =
    kind === 'scatter' ? [chart.y ?? ''] : [chart.y === null ? 'rows' : `mean of ${chart.y}`, '']
  return `${notes.filter(Boolean).join(', ')}\n\n${rowTable({ columns: [chart.x, ...heights], rows }, io)}`.trimEnd()
}
