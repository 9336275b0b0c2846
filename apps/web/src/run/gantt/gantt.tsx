import type { RunView } from '@celeriac/contracts/http'
import { useMemo, useState } from 'react'
import { useTranslation } from 'react-i18next'
import { useSearchState } from '../../app/search.ts'
import { Button } from '../../ui/button.tsx'
import { Select } from '../../ui/fields.tsx'
import { useFormats } from '../../ui/format.tsx'
import { useNow } from '../../ui/now.ts'
import { State, stateLook } from '../../ui/state.tsx'
import { isFinalRun } from '../run-changes.ts'
import styles from './gantt.module.css'
import {
  longestChain,
  spanOfRun,
  ticksOf,
  timelineOf,
  type Bar,
  type Span,
  type TimelineRow,
} from './timeline.ts'

export interface GanttProps {
  readonly run: RunView
  readonly titleOf: (id: string) => string
  readonly chosen: string
  readonly choose: (id: string) => void
}

const orders = {
  start: (a: TimelineRow, b: TimelineRow) => (a.span?.from ?? Infinity) - (b.span?.from ?? Infinity) || 0,
  duration: (a: TimelineRow, b: TimelineRow) => b.busyMs - a.busyMs,
} as const
const atOnce = 250

/** When each operator waited and worked: a table whose last column is drawn. */
export function Gantt({ run, titleOf, chosen, choose }: GanttProps) {
  const { t } = useTranslation(['runs', 'common'])
  const { duration, percent } = useFormats()
  const [order, setOrder] = useSearchState<keyof typeof orders>('order', 'start')
  const [most, setMost] = useState(atOnce)
  const now = useNow(!isFinalRun(run.state))
  const { span, rows, chain } = useMemo(() => {
    const span = spanOfRun(run, now)
    const rows = timelineOf(run.operators, { since: span.from, now: span.to })
    const upstream = new Map(run.operators.map(({ id, upstream }) => [id, upstream]))
    return { span, rows, chain: longestChain(rows, (id) => upstream.get(id) ?? [], span) }
  }, [run, now])
  const onChain = new Set(chain.ids)
  const sorted = rows.toSorted(orders[order])
  return (
    <div className={styles['gantt']}>
      <div className={styles['top']}>
        {chain.ids.length > 0 && (
          <p className={styles['chain']}>
            <span className={styles['mark']} aria-hidden />
            {t('gantt.chain', { took: duration(chain.ms), share: percent(chain.share) })}{' '}
            {chain.ids.map(titleOf).join(' → ')}
          </p>
        )}
        <Select
          label={t('gantt.order')}
          isLabelHidden
          value={order}
          onChange={setOrder}
          choices={[
            { value: 'start', label: t('gantt.byStart') },
            { value: 'duration', label: t('gantt.byDuration') },
          ]}
        />
      </div>
      <div className={styles['frame']}>
        <table aria-label={t('gantt.label')}>
          <thead>
            <tr>
              <th scope="col">{t('column.operator')}</th>
              <th scope="col" className={styles['took']}>
                {t('common:column.took')}
              </th>
              <th scope="col" className={styles['time']} aria-label={t('gantt.time')}>
                <Axis span={span} />
              </th>
            </tr>
          </thead>
          <tbody>
            {sorted.slice(0, most).map((row) => (
              <tr
                key={row.id}
                data-selected={row.id === chosen || undefined}
                data-chain={onChain.has(row.id) || undefined}
              >
                <th scope="row">
                  <State state={row.state} isShort />
                  <button
                    type="button"
                    className="bare-button ellipsis"
                    onClick={() => choose(row.id)}
                    title={row.id}
                  >
                    {titleOf(row.id)}
                  </button>
                </th>
                <td className={styles['took']}>{row.busyMs === 0 ? '–' : duration(row.busyMs)}</td>
                <td className={styles['time']}>
                  <div className={styles['bars']}>
                    {row.bars.map((bar) => (
                      <BarOf key={`${bar.kind}${bar.from}`} bar={bar} span={span} />
                    ))}
                  </div>
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {sorted.length > most && (
        <Button onPress={() => setMost(most + atOnce)}>
          {t('common:action.more')} ({sorted.length - most})
        </Button>
      )}
    </div>
  )
}

const share = (from: number, to: number, { from: first, to: last }: Span): string =>
  `${(Math.max(0, to - from) / (last - first)) * 100}%`

function BarOf({ bar, span }: { readonly bar: Bar; readonly span: Span }) {
  const { t } = useTranslation(['runs', 'common'])
  const { duration } = useFormats()
  const { kind, attempt, outcome } = bar
  const from = Math.max(bar.from, span.from)
  const took = duration(bar.to - bar.from)
  const state = t(`common:state.${outcome}`)
  const text = kind === 'wait' ? t('gantt.waited', { took }) : t('gantt.attempt', { attempt, state, took })
  return (
    <span
      role="img"
      aria-label={text}
      title={text}
      data-kind={kind}
      data-tone={stateLook[outcome].tone}
      style={{ left: share(span.from, from, span), width: share(from, bar.to, span) }}
    >
      {kind === 'attempt' && attempt > 1 && <b aria-hidden>{attempt}</b>}
    </span>
  )
}

function Axis({ span }: { readonly span: Span }) {
  const { duration } = useFormats()
  return (
    <div className={styles['axis']} aria-hidden>
      {ticksOf(span.to - span.from).map((tick) => (
        <span key={tick} style={{ left: share(0, tick, span) }}>
          {tick === 0 ? '0' : tick < (span.to - span.from) * 0.94 && duration(tick)}
        </span>
      ))}
    </div>
  )
}
