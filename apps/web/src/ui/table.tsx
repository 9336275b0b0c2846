import { ArrowDown, ArrowUp, ChevronsUpDown } from 'lucide-react'
import type { ReactNode } from 'react'
import { useTranslation } from 'react-i18next'
import { usePointedRow, useSteadyRows } from './steady-rows.ts'
import styles from './table.module.css'

export interface Column<Row> {
  readonly title: ReactNode
  /** Buttons beside the title. */
  readonly tools?: ReactNode
  readonly cell: (row: Row, place: number) => ReactNode
  readonly align?: 'end'
  /** CSS width; the others share what is left. */
  readonly width?: string
  /** Cut off at the end of the column, whole on hover. */
  readonly isCut?: boolean
  /** Makes the title a button that sorts by this key. */
  readonly sortKey?: string
  /** Hidden on a phone. */
  readonly isOptional?: boolean
}

export interface Sort {
  readonly key: string
  readonly isDescending: boolean
}

export interface Selection<Row> {
  /** The table's `keyOf` of the selected rows. */
  readonly keys: ReadonlySet<string>
  readonly onChange: (keys: ReadonlySet<string>) => void
  /** Names the row's checkbox. */
  readonly nameOf: (row: Row) => string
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
  readonly sort?: Sort | null
  readonly onSort?: (sort: Sort) => void
  /** Adds a checkbox to each row, and one for all rows shown. */
  readonly selection?: Selection<Row>
  /** For a live list with one-click actions: rows keep their places while the pointer is over them. Needs `keyOf`. */
  readonly isSteady?: boolean
}

/** Rows as they come: the server sorts and pages. */
export function Table<Row>(props: TableProps<Row>) {
  const { label, columns, rows, keyOf, empty, isSelected, sort, onSort, selection } = props
  const { t } = useTranslation()
  const keyAt = (row: Row, place: number): string => keyOf?.(row) ?? String(place)
  const [pointed, handlers] = usePointedRow()
  const placed = useSteadyRows(rows, keyAt, pointed)
  if (placed.length === 0 && empty !== undefined) return <div className={styles['empty']}>{empty}</div>
  return (
    <div className={styles['frame']} tabIndex={0} role="region" aria-label={label}>
      <table className={styles['table']}>
        <thead>
          <tr>
            {selection !== undefined && (
              <th scope="col" data-select>
                <SelectBox label={t('table.selectAll')} keys={rows.map(keyAt)} selection={selection} />
              </th>
            )}
            {columns.map((column, index) => (
              <Heading key={index} column={column} sort={sort ?? null} onSort={onSort} />
            ))}
          </tr>
        </thead>
        <tbody {...(props.isSteady ? handlers : {})}>
          {placed.map(({ key, row, isGone }, place) => (
            <tr
              key={key}
              aria-disabled={isGone || undefined}
              data-selected={isSelected?.(row) || selection?.keys.has(key) || undefined}
            >
              {selection !== undefined && (
                <td data-select>
                  <SelectBox
                    label={t('table.select', { name: selection.nameOf(row) })}
                    keys={[key]}
                    selection={selection}
                  />
                </td>
              )}
              {columns.map(({ cell, align, isCut, isOptional }, index) => {
                const content = cell(row, place)
                const whole = isCut === true && typeof content === 'string' ? content : undefined
                return (
                  <td
                    key={index}
                    data-align={align}
                    data-cut={isCut || undefined}
                    data-optional={isOptional || undefined}
                    title={whole}
                  >
                    {isGone ? <div inert>{content}</div> : content}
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

interface HeadingProps<Row> {
  readonly column: Column<Row>
  readonly sort: Sort | null
  readonly onSort: ((sort: Sort) => void) | undefined
}

function Heading<Row>({
  column: { title, tools, align, width, sortKey, isOptional },
  sort,
  onSort,
}: HeadingProps<Row>) {
  const order =
    sort === null || sort.key !== sortKey ? undefined : sort.isDescending ? 'descending' : 'ascending'
  const Icon = order === undefined ? ChevronsUpDown : order === 'descending' ? ArrowDown : ArrowUp
  return (
    <th
      scope="col"
      data-align={align}
      data-optional={isOptional || undefined}
      aria-sort={order}
      style={{ width }}
    >
      {sortKey === undefined || onSort === undefined ? (
        title
      ) : (
        <button
          type="button"
          className={styles['sort']}
          onClick={() => onSort({ key: sortKey, isDescending: order !== 'descending' })}
        >
          {title}
          <Icon size={13} aria-hidden />
        </button>
      )}
      {tools}
    </th>
  )
}

interface SelectBoxProps {
  readonly label: string
  /** The rows that this box selects. */
  readonly keys: readonly string[]
  readonly selection: Pick<Selection<never>, 'keys' | 'onChange'>
}

function SelectBox({ label, keys, selection }: SelectBoxProps) {
  const count = keys.filter((key) => selection.keys.has(key)).length
  const isAll = count > 0 && count === keys.length
  const toggle = (): void => {
    const next = new Set(selection.keys)
    for (const key of keys) next[isAll ? 'delete' : 'add'](key)
    selection.onChange(next)
  }
  return (
    <label>
      <input
        type="checkbox"
        aria-label={label}
        checked={isAll}
        onChange={toggle}
        ref={(box) => {
          if (box !== null) box.indeterminate = count > 0 && !isAll
        }}
      />
    </label>
  )
}
