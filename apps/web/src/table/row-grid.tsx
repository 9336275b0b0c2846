import { ChevronFirst, ChevronLast, ChevronLeft, ChevronRight, type LucideIcon } from 'lucide-react'
import { useContext, useEffect, useRef } from 'react'
import { useTranslation } from 'react-i18next'
import { valueText } from '../run/parameters.ts'
import { IconButton } from '../ui/button.tsx'
import { Fault } from '../ui/fault.tsx'
import { Table } from '../ui/table.tsx'
import { cellKindOf, formatCell } from './cells.ts'
import { ColumnToolsContext, putLeadingFirst } from './column-tools.ts'
import { putScoresFirst } from './scores-first.ts'
import type { TableSource } from './table-source.ts'
import { useTypeName } from './type-names.ts'
import { pageRows, type TableRows } from './use-table-rows.ts'
import styles from './viewer.module.css'

interface RowGridProps {
  readonly source: TableSource
  readonly rows: TableRows
}

export function RowGrid({ source, rows }: RowGridProps) {
  const { t } = useTranslation('table')
  const { page, sort, change } = rows
  const frame = useRef<HTMLDivElement>(null)
  useEffect(() => {
    frame.current?.firstElementChild?.scrollTo({ top: 0 })
  }, [rows.offset, sort, rows.filters])
  const typeName = useTypeName()
  const tools = useContext(ColumnToolsContext)?.(source.port ?? 0)
  const types = new Map(source.columns.map(({ name, type }) => [name, type]))
  const columns = (page?.columns ?? []).map((name, index) => ({
    name,
    title: <span title={typeName(types.get(name) ?? '')}>{name}</span>,
    tools: tools?.render(
      { name, type: types.get(name) ?? '' },
      page?.rows.map((cells) => cells[index]) ?? [],
    ),
    sortKey: name,
    ...(cellKindOf(types.get(name)) === 'number' && { align: 'end' as const }),
    cell: (cells: readonly unknown[]) =>
      cells[index] === null ? (
        <i className="muted">null</i>
      ) : (
        <span title={valueText(cells[index])}>{formatCell(cells[index])}</span>
      ),
  }))
  const cycleSort = (column: string): void =>
    change({
      sort: sort?.column !== column ? { column } : sort.descending ? null : { column, descending: true },
    })
  return (
    <>
      <Fault error={rows.error} onRetry={rows.retry} />
      <Pager source={source} rows={rows} />
      {page !== undefined && (
        <div ref={frame} className={styles['grid']} aria-busy={rows.isLoading}>
          <Table
            label={t('rows')}
            rows={page.rows}
            empty={t(source.total === 0 ? 'noRows' : 'noMatches')}
            columns={putLeadingFirst(putScoresFirst(columns, page.rows), tools)}
            sort={sort && { key: sort.column, isDescending: sort.descending === true }}
            onSort={({ key }) => cycleSort(key)}
          />
        </div>
      )}
    </>
  )
}

function Pager({ source, rows: { page, offset, trail, filters, isLoading, change } }: RowGridProps) {
  const { t } = useTranslation(['table', 'common'])
  const [count, total] = [page?.rows.length ?? 0, page?.total ?? 0]
  const [isFirst, isLast] = [offset === 0, offset + count >= total]
  // The server sends fewer rows where they are very long.
  const size = isLast ? pageRows : count
  const range = { from: offset + 1, to: offset + count, total }
  function describe(): string {
    if (isLoading) return t('common:loading')
    if (page === undefined) return ''
    if (filters.length === 0 || source.total === null)
      return count < total ? t('page.range', range) : t('count', { count })
    const matching = t('matching', { matching: total, count: source.total })
    return count < total ? `${matching} · ${t('page.shown', range)}` : matching
  }
  const button = (
    name: 'first' | 'previous' | 'next' | 'last',
    icon: LucideIcon,
    isOff: boolean,
    to: number,
  ) => (
    <IconButton
      icon={icon}
      label={t(`page.${name}`)}
      isDisabled={isOff}
      onPress={() =>
        !isLoading &&
        change({ offset: to, trail: (name === 'last' ? [] : [...trail, offset]).filter((each) => each < to) })
      }
    />
  )
  return (
    <div className={styles['line']}>
      <span role="status">{describe()}</span>
      {!(isFirst && isLast) && (
        <>
          {button('first', ChevronFirst, isFirst, 0)}
          {button('previous', ChevronLeft, isFirst, trail.at(-1) ?? Math.max(0, offset - size))}
          {button('next', ChevronRight, isLast, offset + count)}
          {button('last', ChevronLast, isLast, Math.floor((total - 1) / size) * size)}
        </>
      )}
    </div>
  )
}
