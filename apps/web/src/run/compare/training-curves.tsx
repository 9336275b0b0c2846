import { useQueries } from '@tanstack/react-query'
import { useTranslation } from 'react-i18next'
import { useMay } from '../../api/session.ts'
import { Fault } from '../../ui/fault.tsx'
import { Card } from '../../ui/page.tsx'
import { MetricCharts, type MetricLines } from '../tracking/metric-charts.tsx'
import { canRecord, trackingQuery } from '../tracking/tracking-query.ts'
import type { Step } from './align.ts'
import type { ComparedRun } from './use-compared-runs.ts'

interface TrainingCurvesProps {
  readonly compared: readonly ComparedRun[]
  readonly steps: readonly Step[]
}

/** One chart for each metric of each step, with a line for each run. */
export function TrainingCurves({ compared, steps }: TrainingCurvesProps) {
  const { t } = useTranslation('runs')
  const isAdmin = useMay('admin')
  const sources = compared.flatMap(({ run }) =>
    run.operators
      .filter((operator) => canRecord(operator) && (isAdmin || operator.sensitive !== 'all'))
      .map((operator) => ({ key: `${run.id}/${operator.id}`, query: trackingQuery(run.id, operator) })),
  )
  const answers = useQueries({ queries: sources.map(({ query }) => query) })
  const curves = new Map(sources.map(({ key }, index) => [key, answers[index]?.data?.curves]))
  const charts = steps.flatMap(({ key, operators }): MetricLines[] => {
    const byRun = compared.map(
      ({ run }, index) => curves.get(`${run.id}/${operators[index]?.id ?? ''}`) ?? [],
    )
    return [...new Set(byRun.flat().map(({ name }) => name))].map((metric) => ({
      title: `${key} · ${metric}`,
      lines: compared.map(({ label }, index) => ({
        name: label,
        curve: byRun[index]?.find(({ name }) => name === metric),
      })),
    }))
  })
  const error = answers.find((each) => each.error !== null)?.error ?? null
  if (charts.length === 0 && error === null) return null
  return (
    <Card title={t('tracking.compared')}>
      <Fault error={error} />
      <MetricCharts charts={charts} />
    </Card>
  )
}
