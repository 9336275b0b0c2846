import { Table } from '../ui/table.tsx'
import { textOf } from './signature.ts'

export interface RowsTableProps {
  readonly label: string
  readonly columns: readonly string[]
  readonly rows: readonly (readonly unknown[])[]
  /** Predictions stand behind the columns that were kept: here they come first. */
  readonly isEndFirst?: boolean
}

/** Cells as they are, but for digits that nobody reads; nothing is `–`. */
const shown = (value: unknown): string => {
  if (value === null || value === undefined) return '–'
  return typeof value === 'number' && !Number.isInteger(value)
    ? String(Number(value.toPrecision(6)))
    : textOf(value)
}

export function RowsTable({ label, columns, rows, isEndFirst = false }: RowsTableProps) {
  const places = columns.map((_, index) => index)
  const first = columns.findIndex((name) => name.startsWith('predict_') || name === 'cluster')
  const order = isEndFirst && first > 0 ? [...places.slice(first), ...places.slice(0, first)] : places
  return (
    <Table
      label={label}
      rows={rows}
      columns={[
        { title: '#', cell: (_, index) => index + 1, align: 'end' },
        ...order.map((place) => ({
          title: columns[place],
          cell: (cells: readonly unknown[]) => shown(cells[place]),
          ...(rows.some((cells) => typeof cells[place] === 'number') && { align: 'end' as const }),
        })),
      ]}
    />
  )
}
