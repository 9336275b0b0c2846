import type { TaskStatsView } from '@celeriac/contracts/http'
import type { EChartsCoreOption } from 'echarts/core'
import { useMemo } from 'react'
import { useTranslation } from 'react-i18next'
import { Chart } from '../../ui/chart.tsx'
import { useFormats } from '../../ui/format.tsx'
import { Card, Grid } from '../../ui/page.tsx'
import {
  countAll,
  countFailed,
  countSucceeded,
  planIntervals,
  splitByInterval,
  sumOf,
  type StatsItem,
} from './stats-series.ts'
import { toLocalText } from './zoned-time.ts'

const chartedTasks = 5
const symbols = ['circle', 'triangle', 'rect', 'diamond', 'roundRect']

export interface StatsChartsProps {
  /** One item for each task, over the whole period. */
  readonly totals: TaskStatsView
  readonly intervals: readonly StatsItem[]
}

export function StatsCharts({ totals, intervals }: StatsChartsProps) {
  const { t } = useTranslation('tasks')
  const { zone, duration, number } = useFormats()
  const { throughput, latency, intervalS } = useMemo(() => {
    const { starts, intervalS: seconds } = planIntervals(totals)
    const slots = splitByInterval(intervals, starts)
    const times = starts.map((start) => toLocalText(Date.parse(start), zone).slice(5).replace('T', ' '))
    const frame = (
      format: (value: number) => string,
      series: readonly object[],
      axis = {},
    ): EChartsCoreOption => ({
      grid: { left: 8, right: 14, top: 14, bottom: 36, containLabel: true },
      legend: {
        bottom: 0,
        type: 'scroll',
        itemWidth: 14,
        itemHeight: 10,
        pageIconColor: 'var(--text)',
        pageIconInactiveColor: 'var(--line)',
        pageTextStyle: { color: 'var(--muted)' },
      },
      tooltip: {
        renderMode: 'richText',
        confine: true,
        trigger: 'axis',
        valueFormatter: (value: unknown) => (typeof value === 'number' ? format(value) : '–'),
      },
      xAxis: {
        type: 'category',
        data: times,
        axisTick: { show: false },
        axisLabel: {
          hideOverlap: true,
          formatter: (text: string) => (seconds < 3_600 ? text.slice(6) : text),
        },
      },
      yAxis: {
        type: 'value',
        splitNumber: 4,
        minInterval: 1,
        // The console's chart theme does not cover logarithmic axes.
        axisLabel: { formatter: format, color: 'var(--muted)' },
        splitLine: { lineStyle: { color: 'var(--line)' } },
        ...axis,
      },
      series,
    })
    const bar = (name: string, colour: string, count: (item: StatsItem) => number) => ({
      type: 'bar',
      stack: 'calls',
      name,
      color: `var(${colour})`,
      // ECharts cannot lighten a CSS variable on hover.
      emphasis: { disabled: true },
      data: slots.map((items) => sumOf(items, count)),
    })
    const line = (
      name: string,
      task: string | null,
      read: (item: StatsItem) => number | null | undefined,
    ) => ({
      name,
      data: slots.map((items) => items.filter((item) => item.name === task).map(read)[0] ?? null),
    })
    const timed = totals.items.filter((item) => item.runtime_ms !== null)
    const busiest = timed.toSorted((a, b) => countAll(b) - countAll(a)).slice(0, chartedTasks)
    const lines = busiest.flatMap(({ name }) =>
      timed.length > 1
        ? [line(name ?? '–', name, (item) => item.runtime_ms?.p95)]
        : [
            line(t('stats.p50'), name, (item) => item.runtime_ms?.p50),
            line(t('stats.p95'), name, (item) => item.runtime_ms?.p95),
            line(t('stats.wait'), name, (item) => item.mean_wait_ms),
          ],
    )
    // The run times of different tasks can differ by orders of magnitude.
    const axis = timed.length > 1 ? { type: 'log', logBase: 10 } : {}
    return {
      intervalS: seconds,
      throughput: frame(number, [
        bar(t('stats.failed'), '--bad', countFailed),
        bar(t('stats.succeeded'), '--accent', countSucceeded),
        bar(
          t('stats.other'),
          '--line-strong',
          (item) => countAll(item) - countFailed(item) - countSucceeded(item),
        ),
      ]),
      latency: frame(
        duration,
        lines.map(({ name, data }, index) => ({
          type: 'line',
          name,
          symbol: symbols[index],
          symbolSize: 5,
          showAllSymbol: true,
          data: data.map((ms) => (ms === null ? null : Math.max(ms, 1))),
        })),
        axis,
      ),
    }
  }, [totals, intervals, zone, duration, number, t])
  const callsTitle = t('stats.throughput', { interval: duration(intervalS * 1_000) })
  const isOfMany = totals.items.filter((item) => item.runtime_ms !== null).length > 1
  const timesTitle = t(isOfMany ? 'stats.latencyOfMany' : 'stats.latency')
  return (
    <Grid>
      <Card title={callsTitle}>
        <Chart label={callsTitle} option={throughput} height={220} />
      </Card>
      <Card title={timesTitle}>
        <Chart label={timesTitle} option={latency} height={220} />
      </Card>
    </Grid>
  )
}
