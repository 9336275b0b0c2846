import { useTranslation } from 'react-i18next'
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
  const shown = (value: ColumnProfile['min']): string =>
    typeof value === 'number' ? number(value) : (value ?? '–')
  return (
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
              <span className={styles['type']}>{dtype}</span>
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
          cell: ({ distinct }) => (distinct === undefined ? '–' : number(distinct)),
        },
        {
          title: t('output.range'),
          cell: ({ min, max }) => (min === undefined ? '–' : `${shown(min)} … ${shown(max)}`),
        },
        {
          title: t('output.mean'),
          align: 'end',
          cell: ({ mean }) => (mean === undefined || mean === null ? '–' : number(mean)),
        },
      ]}
    />
  )
}

/** The most frequent values where they are few, else how numbers are spread. */
export function Values({ column, rows }: { readonly column: ColumnProfile; readonly rows: number }) {
  const { number, percent } = useFormats()
  const { top, histogram } = column
  if (top !== undefined && top.length > 0) {
    const whole = top.map(([value, count]) => `${String(value)}: ${number(count)}`).join('\n')
    return (
      <ul className={styles['top']} title={whole}>
        {top.slice(0, 3).map(([value, count]) => (
          <li key={String(value)}>
            <span style={{ width: `${(count / Math.max(1, rows)) * 100}%` }} />
            <b className="ellipsis">{String(value)}</b>
            <small className="ellipsis">{percent(count / Math.max(1, rows))}</small>
          </li>
        ))}
      </ul>
    )
  }
  if (histogram === undefined) return '–'
  const most = Math.max(1, ...histogram.counts)
  const width = (histogram.max - histogram.min) / histogram.counts.length
  const label = `${column.name}: ${number(histogram.min)} … ${number(histogram.max)}`
  return (
    <div className={styles['histogram']} role="img" aria-label={label}>
      {histogram.counts.map((count, index) => (
        <span
          key={index}
          title={`${number(histogram.min + index * width)} … ${number(histogram.min + (index + 1) * width)}: ${number(count)}`}
        >
          <i style={{ height: `${(count / most) * 100}%` }} />
        </span>
      ))}
    </div>
  )
}
