import type { ReactNode } from 'react'
import styles from './table.module.css'

export interface Column<Row> {
  readonly title: ReactNode
  readonly cell: (row: Row, place: number) => ReactNode
  readonly align?: 'end'
  /** CSS width; the others share what is left. */
  readonly width?: string
  /** Cut off at the end of the column, whole on hover. */
  readonly isCut?: boolean
}

export interface TableProps<Row> {
  /** Read aloud; what the table is a table of. */
  readonly label: string
  readonly columns: readonly Column<Row>[]
  readonly rows: readonly Row[]
  /** Default: the row's place. */
  readonly keyOf?: (row: Row) => string
  /** Said in place of the rows when there are none. */
  readonly empty?: ReactNode
  readonly isSelected?: (row: Row) => boolean
}

/** Rows as they come: the server sorts and pages. */
export function Table<Row>({ label, columns, rows, keyOf, empty, isSelected }: TableProps<Row>) {
  if (rows.length === 0 && empty !== undefined) return <div className={styles['empty']}>{empty}</div>
  return (
    <div className={styles['frame']} tabIndex={0} role="region" aria-label={label}>
      <table className={styles['table']}>
        <thead>
          <tr>
            {columns.map(({ title, align, width }, index) => (
              <th key={index} scope="col" data-align={align} style={{ width }}>
                {title}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row, place) => (
            <tr key={keyOf?.(row) ?? place} data-selected={isSelected?.(row) || undefined}>
              {columns.map(({ cell, align, isCut }, index) => {
                const content = cell(row, place)
                const whole = isCut === true && typeof content === 'string' ? content : undefined
                return (
                  <td key={index} data-align={align} data-cut={isCut || undefined} title={whole}>
                    {content}
                  </td>
                )
              })}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}
