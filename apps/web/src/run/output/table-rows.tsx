import type { OutputView, TableRowsView } from '@celeriac/contracts/http'
import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { ChevronFirst, ChevronLast, ChevronLeft, ChevronRight, type LucideIcon } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api } from '../../api/client.ts'
import { IconButton } from '../../ui/button.tsx'
import { useFormats } from '../../ui/format.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { Table } from '../../ui/table.tsx'
import { valueText } from '../parameters.ts'
import styles from './output.module.css'

const limit = 50

/** All rows of a table, a page at a time. */
export function TableRows({ run, output }: { readonly run: string; readonly output: OutputView }) {
  const { t } = useTranslation('runs')
  const [offset, setOffset] = useState(0)
  // An artifact never changes, and a new attempt writes another one.
  const page = useQuery({
    queryKey: ['rows', output.uri, offset],
    queryFn: ({ signal }) =>
      api.getOutputRows(run, output.operator_id, output.port, { offset, limit }, { signal }),
    placeholderData: keepPreviousData,
    staleTime: Infinity,
  })
  if (page.isPending && output.is_view === true) return <p role="status">{t('output.preparing')}</p>
  return (
    <Loaded from={page}>
      {(loaded) => (
        <>
          {loaded.rows.length < loaded.total && (
            <Pager page={loaded} isBusy={page.isFetching} goTo={setOffset} />
          )}
          <Cells page={loaded} />
        </>
      )}
    </Loaded>
  )
}

interface PagerProps {
  readonly page: TableRowsView
  readonly isBusy: boolean
  readonly goTo: (offset: number) => void
}

function Pager({ page: { offset, rows, total, next_offset: next }, isBusy, goTo }: PagerProps) {
  const { t } = useTranslation(['runs', 'common'])
  const { number } = useFormats()
  // The server sends fewer rows where they are very long.
  const size = next === null ? limit : rows.length
  const [isFirst, isLast] = [offset === 0, next === null]
  const range = { from: number(offset + 1), to: number(offset + rows.length), total: number(total) }
  const button = (
    name: 'first' | 'previous' | 'next' | 'last',
    icon: LucideIcon,
    isOff: boolean,
    to: number,
  ) => <IconButton icon={icon} label={t(`output.page.${name}`)} isDisabled={isOff} onPress={() => goTo(to)} />
  return (
    <div className={styles['pager']}>
      <span role="status">{isBusy ? t('common:loading') : t('output.page.range', range)}</span>
      {button('first', ChevronFirst, isFirst, 0)}
      {button('previous', ChevronLeft, isFirst, Math.max(0, offset - size))}
      {button('next', ChevronRight, isLast, next ?? offset)}
      {button('last', ChevronLast, isLast, Math.floor((total - 1) / size) * size)}
    </div>
  )
}

function Cells({ page }: { readonly page: TableRowsView }) {
  const { t } = useTranslation('runs')
  return (
    <Table
      label={t('output.rows')}
      rows={page.rows}
      empty={t('output.noRows')}
      columns={page.columns.map((name, index) => ({
        title: name,
        ...(page.rows.some((cells) => typeof cells[index] === 'number') && { align: 'end' as const }),
        cell: (cells: readonly unknown[]) =>
          cells[index] === null ? <i className="muted">null</i> : valueText(cells[index]),
      }))}
    />
  )
}
