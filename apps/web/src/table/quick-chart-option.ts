import type { TableChartView } from '@celeriac/contracts/http'
import type { EChartsCoreOption } from 'echarts/core'
import { histogramOption, scatterOption } from '../report/chart-options.ts'

export function buildChartOption(
  { kind, x, y, points }: TableChartView,
  number: (value: number) => string,
): EChartsCoreOption {
  if (kind === 'scatter')
    return scatterOption({
      x,
      y: y ?? '',
      colour: null,
      points: points.map((each) => [Number(each.x), each.y, null]),
    })
  if (kind === 'histogram')
    return histogramOption(
      points.map((each) => ({ from: Number(each.x), to: Number(each.x_end ?? each.x), count: each.y })),
      number,
    )
  const values = { type: 'value', axisLabel: { hideOverlap: true }, ...(y === null && { minInterval: 1 }) }
  const frame = {
    grid: { left: 8, right: 24, top: 14, bottom: 8, containLabel: true },
    tooltip: {
      renderMode: 'richText',
      confine: true,
      trigger: 'axis',
      valueFormatter: (value: number) => number(value),
    },
  }
  if (kind === 'time')
    return {
      ...frame,
      useUTC: true,
      xAxis: { type: 'time', axisLabel: { hideOverlap: true } },
      yAxis: values,
      // A line of counts would pass over the periods that have no rows.
      series: [
        {
          type: y === null ? 'bar' : 'line',
          showSymbol: points.length < 40,
          data: points.map((each) => [parseUtc(String(each.x)), each.y]),
        },
      ],
    }
  // Horizontal bars leave room for their labels in a narrow panel.
  return {
    ...frame,
    xAxis: values,
    yAxis: {
      type: 'category',
      inverse: true,
      data: points.map((each) => String(each.x)),
      axisLabel: { interval: 0, width: 130, overflow: 'truncate' },
    },
    series: [{ type: 'bar', barMaxWidth: 36, data: points.map((each) => each.y) }],
  }
}

/** JavaScript reads a time without a zone as local. */
const parseUtc = (text: string): number => Date.parse(text.replace(/[T ]([\d:.]+)$/, 'T$1Z'))
