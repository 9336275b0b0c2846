import type { TrackingView } from '@celeriac/contracts/http'
import { memo } from 'react'
import { useTranslation } from 'react-i18next'
import { curveOption } from '../../report/chart-option.ts'
import { Chart } from '../../ui/chart.tsx'
import { useFormats } from '../../ui/format.tsx'
import { FirstFew } from './first-few.tsx'
import styles from './tracking.module.css'

export interface MetricLines {
  readonly title: string
  /** A line without points keeps its place, so that each run has one colour in all charts. */
  readonly lines: readonly {
    readonly name: string
    readonly curve: TrackingView['curves'][number] | undefined
  }[]
}

export const MetricCharts = ({ charts }: { readonly charts: readonly MetricLines[] }) => (
  <FirstFew of={charts} count={8}>
    {(shown) => (
      <div className={styles['figures']}>
        {shown.map((each) => (
          <StableChart key={each.title} {...each} />
        ))}
      </div>
    )}
  </FirstFew>
)

function MetricChart({ title, lines }: MetricLines) {
  const { t } = useTranslation('runs')
  const { number } = useFormats()
  const isAlone = lines.length === 1
  const ends = lines.flatMap(({ name, curve }) =>
    (curve?.points.slice(-1) ?? []).map(([step, value]) => {
      const end = t('tracking.last', { step, value: typeof value === 'number' ? number(value) : value })
      return isAlone ? end : `${name}: ${end}`
    }),
  )
  const option = {
    ...curveOption({ x: t('tracking.step'), y: '' }, [], (_group, name) => name),
    ...(isAlone && { legend: { show: false }, grid: { left: 56, right: 20, top: 12, bottom: 44 } }),
    series: lines.map(({ name, curve: { points = [] } = {} }) => ({
      type: 'line',
      name,
      // NaN and infinity leave a gap.
      data: points.map(([step, value]) => [step, typeof value === 'number' ? value : null]),
      showSymbol: points.length <= 20,
    })),
  }
  return (
    <figure>
      <figcaption>
        <b>{title}</b> {isAlone && <small>{ends}</small>}
      </figcaption>
      <Chart label={`${title}: ${ends.join(', ')}`} option={option} height={isAlone ? 200 : 280} />
    </figure>
  )
}

/** Drawing again would close the tooltip, so a chart waits until one of its curves has changed. */
const StableChart = memo(
  MetricChart,
  ({ lines: before }, { lines }) =>
    before.length === lines.length &&
    lines.every(({ name, curve }, index) => before[index]?.name === name && before[index].curve === curve),
)
