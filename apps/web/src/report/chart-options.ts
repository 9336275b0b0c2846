/** Charts as data: what ECharts is given. */
import type { ModelDriftView } from '@celeriac/contracts/http'
import type { EChartsCoreOption } from 'echarts/core'
import type { Bin } from '../datasets/histogram.ts'

/** Room for the labels of the axes and nothing else. */
const grid = { left: 8, right: 14, top: 14, bottom: 8, containLabel: true }

export function histogramOption(bins: readonly Bin[], number: (value: number) => string): EChartsCoreOption {
  return {
    grid,
    tooltip: { renderMode: 'richText', confine: true, trigger: 'axis', axisPointer: { type: 'shadow' } },
    xAxis: {
      type: 'category',
      data: bins.map(({ from, to }) => (from === to ? number(from) : `${number(from)} – ${number(to)}`)),
      axisTick: { show: false },
      axisLabel: {
        // The beginning of the bin is enough below the bar.
        formatter: (text: string) => text.split(' – ')[0] ?? text,
        hideOverlap: true,
      },
    },
    yAxis: { type: 'value', minInterval: 1, splitNumber: 3 },
    series: [{ type: 'bar', barCategoryGap: '8%', data: bins.map(({ count }) => count) }],
  }
}

/** Two numbers and what the point is coloured by. */
export type Point = readonly [x: number, y: number, colour: string | number | null]

export interface Scatter {
  readonly x: string
  readonly y: string
  /** Name of the column that colours; null: one colour. */
  readonly colour: string | null
  readonly points: readonly Point[]
}

/** 700,000 → 700K: the name of the axis stands beside its labels. */
const compact = (value: number): string =>
  Intl.NumberFormat('en', { notation: 'compact', maximumSignificantDigits: 4 }).format(value)

/** Beside the colour a shape, for those who do not see the difference. */
const shapes = ['circle', 'triangle', 'rect', 'diamond', 'pin', 'roundRect'] as const
/** With more labels than this a legend says nothing. */
const mostLabels = 10

export function scatterOption({ x, y, colour, points }: Scatter): EChartsCoreOption {
  const axis = { type: 'value', nameLocation: 'middle', scale: true, axisLabel: { formatter: compact } }
  const axes = { xAxis: { ...axis, name: x, nameGap: 28 }, yAxis: { ...axis, name: y, nameGap: 44 } }
  const tooltip = { renderMode: 'richText', confine: true, trigger: 'item' }
  const labels = [...new Set(points.map(([, , label]) => label))]
  const isScale = labels.length > mostLabels && labels.every((label) => typeof label === 'number')
  const room = { left: 32, right: 20, top: 36, bottom: 24, containLabel: true }
  if (colour === null || isScale || labels.length > mostLabels) {
    const values = labels.filter((label) => typeof label === 'number')
    return {
      ...axes,
      tooltip,
      grid: isScale ? { ...room, top: 16, right: 84 } : { ...room, top: 16 },
      series: [{ type: 'scatter', symbolSize: 7, itemStyle: { opacity: 0.7 }, data: points }],
      ...(isScale && {
        visualMap: {
          min: values.reduce((least, value) => Math.min(least, value), Infinity),
          max: values.reduce((greatest, value) => Math.max(greatest, value), -Infinity),
          dimension: 2,
          right: 0,
          top: 'middle',
          itemWidth: 12,
          text: [colour, ''],
          inRange: { color: ['#4477aa', '#66ccee', '#ccbb44', '#ee6677'] },
        },
      }),
    }
  }
  const sorted = labels.toSorted((a, b) => String(a).localeCompare(String(b), undefined, { numeric: true }))
  return {
    ...axes,
    tooltip,
    grid: room,
    legend: { top: 0, type: 'scroll', itemWidth: 14 },
    series: sorted.map((label, index) => ({
      type: 'scatter',
      name: label === null ? '–' : String(label),
      symbol: shapes[index % shapes.length],
      symbolSize: points.length > 300 ? 6 : 9,
      itemStyle: { opacity: 0.75 },
      data: points.filter(([, , each]) => each === label),
    })),
  }
}

/** Shares of the scores by bin, of the training beside those that were served. */
export const driftOption = (
  bins: ModelDriftView['bins'],
  names: { readonly expected: string; readonly served: string },
  number: (value: number, digits?: number) => string,
): EChartsCoreOption => ({
  tooltip: { renderMode: 'richText', confine: true, trigger: 'axis', axisPointer: { type: 'shadow' } },
  legend: { top: 0 },
  grid: { left: 8, right: 14, top: 34, bottom: 8, containLabel: true },
  xAxis: {
    type: 'category',
    data: bins.map(({ from, to, label }) =>
      label === null ? '…' : (label ?? `${number(from, 3)} – ${number(to, 3)}`),
    ),
  },
  yAxis: { type: 'value', name: '%' },
  series: [
    { type: 'bar', name: names.expected, data: bins.map(({ expected }) => percent(expected)) },
    {
      type: 'bar',
      name: names.served,
      data: bins.map(({ served }) => (served === null ? null : percent(served))),
    },
  ],
})

const percent = (share: number): number => Math.round(share * 1_000) / 10
