import type { TableChartView } from '@celeriac/contracts/http'
import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'
import { useTranslation } from 'react-i18next'
import { Chart } from '../ui/chart.tsx'
import { Note } from '../ui/fault.tsx'
import { Select } from '../ui/fields.tsx'
import { useFormats } from '../ui/format.tsx'
import { Loaded } from '../ui/loaded.tsx'
import { cellKindOf } from './cells.ts'
import { buildChartOption } from './quick-chart-option.ts'
import type { TableSource } from './table-source.ts'
import { useTypeName } from './type-names.ts'
import styles from './viewer.module.css'

interface Axes {
  readonly x: string
  /** Empty to count rows. */
  readonly y: string
}

interface QuickChartProps {
  readonly source: TableSource
  readonly filter: string | undefined
  readonly axes: Axes
  readonly onChange: (axes: Axes) => void
  readonly height: number
}

/** One or two columns of all rows that pass the filters. The server chooses the kind of chart by their types. */
export function QuickChart({ source, filter, axes: { x, y }, onChange, height }: QuickChartProps) {
  const { t } = useTranslation('table')
  const typeName = useTypeName()
  const query = { x, ...(y !== '' && { y }), ...(filter !== undefined && { filter }) }
  const chart = useQuery({
    queryKey: ['chart', source.key, query],
    queryFn: ({ signal }) => source.readChart(query, signal),
    staleTime: Infinity,
    retry: false,
  })
  const choices = source.columns.map(({ name, type }) => ({
    value: name,
    label: name,
    detail: typeName(type),
    type,
  }))
  const numeric = choices.filter(({ type }) => ['number', 'boolean'].includes(cellKindOf(type)))
  return (
    <>
      <div className={styles['axes']}>
        <Select
          label={t('chart.x')}
          value={x}
          choices={choices}
          onChange={(next) => onChange({ x: next, y })}
        />
        <Select
          label={t('chart.y')}
          value={y}
          choices={[{ value: '', label: t('chart.count') }, ...numeric]}
          onChange={(next) => onChange({ x, y: next })}
        />
      </div>
      <Loaded from={chart}>{(loaded) => <Figure chart={loaded} height={height} />}</Loaded>
    </>
  )
}

function Figure({ chart, height }: { readonly chart: TableChartView; readonly height: number }) {
  const { t } = useTranslation('table')
  const { number } = useFormats()
  const option = useMemo(() => buildChartOption(chart, number), [chart, number])
  const { kind, x, y, points, total, missing, other, period } = chart
  if (points.length === 0) return <Note>{t('chart.empty')}</Note>
  const title = t(`chart.${y === null ? 'counts' : kind === 'scatter' ? 'scatter' : 'means'}`, { x, y })
  const hasBars = kind === 'counts' || kind === 'means'
  const notes = [
    t('count', { count: total }),
    period !== null && t('chart.period', { period: t(`period.${period}`) }),
    chart.is_sample && t('chart.sample', { rows: points.length }),
    missing > 0 && t('chart.missing', { rows: missing }),
    other > 0 && t('chart.other', { rows: other }),
  ]
  return (
    <>
      <p className={styles['caption']} data-bars={hasBars || undefined}>
        <strong>{title}</strong> <span className="hint">{notes.filter(Boolean).join(' · ')}</span>
      </p>
      <Chart
        label={title}
        option={option}
        height={hasBars ? Math.min(height, 48 + 24 * points.length) : height}
      />
    </>
  )
}
