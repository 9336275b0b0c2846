import { useMemo } from 'react'
import { Chart } from '../ui/chart.tsx'
import { useFormats } from '../ui/format.tsx'
import { histogramOption, scatterOption, type Scatter } from './chart-options.ts'
import type { Bin } from '../datasets/histogram.ts'

export interface HistogramProps {
  readonly label: string
  readonly bins: readonly Bin[]
  readonly height?: number
}

export function Histogram({ label, bins, height = 170 }: HistogramProps) {
  const { number } = useFormats()
  const option = useMemo(() => histogramOption(bins, number), [bins, number])
  return <Chart label={label} option={option} height={height} />
}

export interface ScatterProps extends Scatter {
  readonly label: string
  readonly height?: number
}

export function ScatterChart({ label, height = 380, x, y, colour, points }: ScatterProps) {
  const option = useMemo(() => scatterOption({ x, y, colour, points }), [x, y, colour, points])
  return <Chart label={label} option={option} height={height} />
}
