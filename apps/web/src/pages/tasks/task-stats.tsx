import type { TaskStatsView } from '@celeriac/contracts/http'
import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { RefreshCw } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { api } from '../../api/client.ts'
import { useSearchState } from '../../app/search.ts'
import { resolveFilter, type CallFilter } from '../../calls/call-filter.ts'
import { isHistoryOff } from '../../calls/use-live-calls.ts'
import { Button } from '../../ui/button.tsx'
import { Note } from '../../ui/fault.tsx'
import { useFormats } from '../../ui/format.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { StatTiles } from '../../ui/page.tsx'
import { Table, type Column } from '../../ui/table.tsx'
import { StatsCharts } from './stats-charts.tsx'
import {
  countAll,
  countFailed,
  countSucceeded,
  countUnfinished,
  failureRate,
  planIntervals,
  sumOf,
  type StatsItem,
} from './stats-series.ts'
import styles from './tasks.module.css'

/** Statistics read every call of the period, so they are never polled. */
const onRequest = { staleTime: 60_000, refetchOnWindowFocus: false, refetchOnReconnect: false }

export function TaskStats({ filter }: { readonly filter: CallFilter }) {
  const { t } = useTranslation('tasks')
  const { instant, number, percent } = useFormats()
  const { name, queue, worker } = filter
  const totals = useQuery({
    ...onRequest,
    queryKey: ['task-totals', filter],
    queryFn({ signal }) {
      const { since, until } = resolveFilter(filter)
      return api.getTaskStats({ name, queue, worker, since, until }, { signal })
    },
  })
  // Percentiles cannot be added up, so the charts need a request of their own.
  const plan = totals.data?.items.length ? planIntervals(totals.data) : null
  const query = {
    name,
    queue,
    worker,
    since: plan?.starts[0],
    until: totals.data?.until,
    interval_s: plan?.intervalS,
  }
  const intervals = useQuery({
    ...onRequest,
    queryKey: ['task-intervals', query],
    queryFn: ({ signal }) => api.getTaskStats(query, { signal }),
    enabled: plan !== null,
    staleTime: Infinity,
  })
  if (isHistoryOff(totals.error)) return <Note tone="warn">{t('historyOff')}</Note>
  return (
    <Loaded from={totals}>
      {(stats) => {
        const { items, since, until } = stats
        const [failed, rate] = [sumOf(items, countFailed), failureRate(items)]
        const minutes = (Date.parse(until) - Date.parse(since)) / 60_000
        return (
          <>
            <div className={styles['asOf']}>
              <span className="muted">
                {t('stats.period', { since: instant(since), until: instant(until) })}
              </span>
              <Button icon={RefreshCw} onPress={() => void totals.refetch({ cancelRefetch: false })}>
                {t(totals.isFetching ? 'stats.refreshing' : 'stats.refresh')}
              </Button>
            </div>
            <StatTiles
              stats={[
                { name: t('stats.calls'), value: number(sumOf(items, countAll)) },
                { name: t('stats.perMinute'), value: number(sumOf(items, countAll) / minutes, 3) },
                { name: t('stats.succeeded'), value: number(sumOf(items, countSucceeded)) },
                { name: t('stats.failed'), value: number(failed), tone: failed > 0 ? 'bad' : undefined },
                { name: t('stats.rate'), value: rate === null ? '–' : percent(rate) },
                { name: t('stats.unfinished'), value: number(sumOf(items, countUnfinished)) },
              ]}
            />
            {plan !== null && (
              <div className={styles['charts']}>
                <Loaded from={intervals}>
                  {(data) => <StatsCharts totals={stats} intervals={data.items} />}
                </Loaded>
              </div>
            )}
            <StatsTable stats={stats} filter={filter} />
            <p className="hint">{t('stats.note')}</p>
          </>
        )
      }}
    </Loaded>
  )
}

const measures = {
  calls: countAll,
  failed: countFailed,
  rate: (item: StatsItem) => failureRate([item]),
  unfinished: countUnfinished,
  p50: (item: StatsItem) => item.runtime_ms?.p50 ?? null,
  p95: (item: StatsItem) => item.runtime_ms?.p95 ?? null,
  max: (item: StatsItem) => item.runtime_ms?.max ?? null,
  wait: (item: StatsItem) => item.mean_wait_ms,
}
type Measure = keyof typeof measures

function StatsTable({ stats, filter }: { readonly stats: TaskStatsView; readonly filter: CallFilter }) {
  const { t } = useTranslation('tasks')
  const { number, percent, duration } = useFormats()
  const [order, setOrder] = useSearchState<string>('sort', '-calls')
  const sort = { key: order.replace(/^-/, ''), isDescending: order.startsWith('-') }
  const measure = Object.hasOwn(measures, sort.key) ? measures[sort.key as Measure] : null
  const compare = (a: StatsItem, b: StatsItem): number =>
    measure === null ? (a.name ?? '').localeCompare(b.name ?? '') : (measure(a) ?? -1) - (measure(b) ?? -1)
  const rows = stats.items.toSorted((a, b) => (sort.isDescending ? compare(b, a) : compare(a, b)))

  const column = (
    key: Measure,
    format: (value: number) => string,
    state?: string | null,
  ): Column<StatsItem> => ({
    title: t(`stats.${key}`),
    sortKey: key,
    align: 'end',
    isOptional: key !== 'calls' && key !== 'failed' && key !== 'p95',
    cell(item) {
      const value = measures[key](item)
      if (value === null) return '–'
      if (state === undefined || value === 0 || item.name === null) return format(value)
      const age = filter.age ?? ((filter.since ?? filter.until) ? undefined : '24h')
      return (
        <Link to="/tasks" search={{ ...filter, age, name: item.name, state: state ?? undefined }}>
          {format(value)}
        </Link>
      )
    },
  })
  const nameCell = ({ name }: StatsItem) =>
    name === null ? (
      t('stats.unnamed')
    ) : (
      <Link to="/tasks" search={{ ...filter, tab: 'stats', name }} className={styles['name']}>
        {name}
      </Link>
    )
  return (
    <Table
      label={t('tab.stats')}
      rows={rows}
      keyOf={({ name }) => name ?? ''}
      empty={t('stats.none')}
      sort={sort}
      onSort={({ key, isDescending }) => setOrder(isDescending ? `-${key}` : key)}
      columns={[
        { title: t('field.task'), sortKey: 'name', cell: nameCell },
        column('calls', number, null),
        column('failed', number, 'failed,rejected'),
        column('rate', percent),
        column('unfinished', number, 'waiting,running,retrying,replaced'),
        ...(['p50', 'p95', 'max', 'wait'] as const).map((key) => column(key, duration)),
      ]}
    />
  )
}
