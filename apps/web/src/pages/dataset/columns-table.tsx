import type { DatasetView } from '@celeriac/contracts/http'
import { useTranslation } from 'react-i18next'
import { Small } from '../../ui/tag.tsx'
import { Values } from '../../run/output/columns-table.tsx'
import type { ColumnProfile } from '../../report/sidecar.ts'
import { useFormats } from '../../ui/format.tsx'
import { Table } from '../../ui/table.tsx'
import styles from './dataset.module.css'

export interface ColumnsTableProps {
  readonly dataset: DatasetView
  /** Empty until they are known. */
  readonly statistics: readonly ColumnProfile[]
  /** Rows that the statistics are of. */
  readonly sampled: number
}

export function ColumnsTable({ dataset, statistics, sampled }: ColumnsTableProps) {
  const { t } = useTranslation('data')
  const { t: common } = useTranslation()
  const { number, percent } = useFormats()
  const inFile = new Map(Object.entries(dataset.rename).map(([from, to]) => [to, from]))
  const byName = new Map(statistics.map((column) => [column.name, column]))
  const show = (value: number | string | null | undefined): string => {
    if (value === null || value === undefined) return '–'
    return typeof value === 'number' ? number(value) : value
  }
  const missing = (nulls: number | null): string => {
    if (nulls === null) return common('unknown')
    if (nulls === 0 || dataset.rows === null) return number(nulls)
    return `${number(nulls)} (${percent(nulls / dataset.rows)})`
  }
  return (
    <Table
      label={t('columns')}
      rows={dataset.columns}
      keyOf={({ name }) => name}
      columns={[
        {
          title: common('column.name'),
          cell: ({ name }) => (
            <>
              <strong>{name}</strong>{' '}
              {inFile.has(name) && <Small>{t('page.inFile', { name: inFile.get(name) })}</Small>}
            </>
          ),
        },
        {
          title: t('page.type'),
          cell: ({ type }) => <span className={styles['whole']}>{t(`type.${type}`)}</span>,
        },
        { title: t('page.missing'), cell: ({ nulls }) => missing(nulls), align: 'end' },
        ...(statistics.length === 0
          ? []
          : [
              {
                title: t('page.values'),
                width: '190px',
                cell: ({ name }: { readonly name: string }) => {
                  const column = byName.get(name)
                  return column === undefined ? '–' : <Values column={column} rows={sampled} />
                },
              },
              {
                title: t('page.distinct'),
                cell: ({ name }: { readonly name: string }) => show(byName.get(name)?.distinct),
                align: 'end' as const,
              },
              {
                title: t('page.range'),
                cell: ({ name }: { readonly name: string }) => {
                  const { min, max } = byName.get(name) ?? {}
                  if (min === null || min === undefined) return '–'
                  return (
                    <span className={styles['whole']}>
                      {show(min)} – {show(max)}
                    </span>
                  )
                },
              },
              {
                title: t('page.mean'),
                cell: ({ name }: { readonly name: string }) => show(byName.get(name)?.mean),
                align: 'end' as const,
              },
            ]),
      ]}
    />
  )
}
