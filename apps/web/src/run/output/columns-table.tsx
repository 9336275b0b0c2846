import { useTranslation } from 'react-i18next'
import { Small } from '../../ui/tag.tsx'
import { useTypeName } from '../../table/type-names.ts'
import { useFormats } from '../../ui/format.tsx'
import { Table } from '../../ui/table.tsx'
import styles from './output.module.css'
import type { ColumnProfile } from '../../report/sidecar.ts'

/** Columns with what is known of their values, one line each: 25 columns are read at a glance. */
export function ColumnsTable({
  columns,
  rows,
}: {
  readonly columns: readonly ColumnProfile[]
  readonly rows: number
}) {
  const { t } = useTranslation('runs')
  const { number, percent } = useFormats()
  const typeName = useTypeName()
  const shown = (value: ColumnProfile['min']): string =>
    typeof value === 'number' ? number(value) : (value ?? '–')
  const table = (
    <Table
      label={t('output.columns')}
      rows={columns}
      keyOf={({ name }) => name}
      columns={[
        {
          title: t('column.name'),
          cell: ({ name, dtype }) => (
            <>
              <strong className={styles['name']} title={name}>
                {name}
              </strong>
              <span className={styles['type']} title={dtype}>
                {typeName(dtype)}
              </span>
            </>
          ),
        },
        {
          title: t('output.values'),
          width: '170px',
          cell: (column) => <Values column={column} rows={rows} />,
        },
        {
          title: t('output.nulls'),
          align: 'end',
          cell: ({ nulls = 0 }) =>
            nulls === 0 ? '0' : <strong title={number(nulls)}>{percent(nulls / Math.max(1, rows))}</strong>,
        },
        {
          title: t('output.distinct'),
          align: 'end',
          cell: (column) =>
            column.distinct === undefined ? '–' : markEstimate(column, 'distinct') + number(column.distinct),
        },
        {
          title: t('output.range'),
          cell: (column) =>
            column.min === undefined
              ? '–'
              : `${markEstimate(column, 'min')}${shown(column.min)} … ${shown(column.max)}` +
                (column.infinite
                  ? ` (${markEstimate(column, 'infinite')}${number(column.infinite)} × ±∞)`
                  : ''),
        },
        {
          title: t('output.mean'),
          align: 'end',
          cell: (column) =>
            typeof column.mean === 'number' ? markEstimate(column, 'mean') + number(column.mean) : '–',
        },
      ]}
    />
  )
  const hasEstimates = columns.some(({ approximate = [] }) => approximate.length > 0)
  return (
    <>
      {table}
      {hasEstimates && <Small>{t('output.estimated')}</Small>}
    </>
  )
}

/** The sign that precedes a figure which is estimated from a sample. */
const markEstimate = ({ approximate = [] }: ColumnProfile, figure: keyof ColumnProfile): string =>
  approximate.includes(figure) ? '≈ ' : ''

/** The most frequent values where they are few, else how numbers are spread. */
export function Values({ column, rows }: { readonly column: ColumnProfile; readonly rows: number }) {
  const { number, percent } = useFormats()
  const { top, histogram } = column
  if (top !== undefined && top.length > 0) {
    const mark = markEstimate(column, 'top')
    const whole = top.map(([value, count]) => `${String(value)}: ${mark}${number(count)}`).join('\n')
    return (
      <ul className={styles['top']} title={whole}>
        {top.slice(0, 3).map(([value, count]) => (
          <li key={String(value)}>
            <span style={{ width: `${(count / Math.max(1, rows)) * 100}%` }} />
            <b className="ellipsis">{String(value)}</b>
            <small className="ellipsis">{mark + percent(count / Math.max(1, rows))}</small>
          </li>
        ))}
      </ul>
    )
  }
  if (histogram === undefined) return '–'
  const most = Math.max(1, ...histogram.counts)
  const width = (histogram.max - histogram.min) / histogram.counts.length
  const mark = markEstimate(column, 'histogram')
  const label = `${column.name}: ${mark}${number(histogram.min)} … ${number(histogram.max)}`
  return (
    <div className={styles['histogram']} role="img" aria-label={label}>
      {mark !== '' && <small>{mark}</small>}
      {histogram.counts.map((count, index) => (
        <span
          key={index}
          title={`${number(histogram.min + index * width)} … ${number(histogram.min + (index + 1) * width)}: ${mark}${number(count)}`}
        >
          <i style={{ height: `${(count / most) * 100}%` }} />
        </span>
      ))}
    </div>
  )
}
