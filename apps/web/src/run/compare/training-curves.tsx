import { itemId } from '@celeriac/core'
import { useQueries } from '@tanstack/react-query'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { readQuery } from '../../api/queries.ts'
import { useMay } from '../../api/session.ts'
import { Button } from '../../ui/button.tsx'
import { Fault } from '../../ui/fault.tsx'
import { Card } from '../../ui/page.tsx'
import { MetricCharts, type MetricLines } from '../tracking/metric-charts.tsx'
import { canRecord, runsPython, trackingQuery } from '../tracking/tracking-query.ts'
import type { Step } from './align.ts'
import type { ComparedRun } from './use-compared-runs.ts'

interface TrainingCurvesProps {
  readonly compared: readonly ComparedRun[]
  readonly steps: readonly Step[]
}

/** Each item costs two requests, and a list may have thousands. */
const itemsAtOnce = 4

/** One chart for each metric of each step and item, with a line for each run. */
export function TrainingCurves({ compared, steps }: TrainingCurvesProps) {
  const { t } = useTranslation('runs')
  const isAdmin = useMay('admin')
  const [shownItems, setShownItems] = useState(itemsAtOnce)
  const lists = compared.flatMap(({ run }) =>
    run.operators.flatMap(({ id, algo_name: name, items }) =>
      items?.total && runsPython(name) ? { runId: run.id, id, total: items.total } : [],
    ),
  )
  const places = Array.from({ length: shownItems }, (_, place) => place)
  const asked = lists.flatMap(({ runId, id, total }) =>
    places.slice(0, total).map((place) => ({ runId, id: itemId(id, place) })),
  )
  const items = useQueries({
    queries: asked.map(({ runId, id }) => readQuery(requests.getOperator(runId, id))),
  })
  const sources = compared.flatMap(({ run }) =>
    [
      ...run.operators,
      ...items.flatMap(({ data }, index) => (asked[index]?.runId === run.id ? (data ?? []) : [])),
    ]
      .filter((operator) => canRecord(operator) && (isAdmin || operator.sensitive !== 'all'))
      .map((operator) => ({ key: `${run.id}/${operator.id}`, query: trackingQuery(run.id, operator) })),
  )
  const answers = useQueries({ queries: sources.map(({ query }) => query) })
  const curves = new Map(sources.map(({ key }, index) => [key, answers[index]?.data?.curves]))
  const rows = steps.flatMap(({ key, operators }) => {
    const ids = operators.map((operator) => operator?.id ?? '')
    return [
      { key, ids },
      ...places.map((place) => ({ key: itemId(key, place), ids: ids.map((id) => itemId(id, place)) })),
    ]
  })
  const charts = rows.flatMap(({ key, ids }): MetricLines[] => {
    const byRun = compared.map(({ run }, index) => curves.get(`${run.id}/${ids[index]}`) ?? [])
    return [...new Set(byRun.flat().map(({ name }) => name))].map((metric) => ({
      title: `${key} · ${metric}`,
      lines: compared.map(({ label }, index) => ({
        name: label,
        curve: byRun[index]?.find(({ name }) => name === metric),
      })),
    }))
  })
  const error = [...items, ...answers].find((each) => each.error !== null)?.error ?? null
  const hasMoreItems = lists.some(({ total }) => total > shownItems)
  if (charts.length === 0 && error === null && !hasMoreItems) return null
  return (
    <Card title={t('tracking.compared')}>
      <Fault error={error} />
      <MetricCharts charts={charts} />
      {hasMoreItems && (
        <div>
          <Button onPress={() => setShownItems(2 * shownItems)}>{t('tracking.moreItems')}</Button>
        </div>
      )}
    </Card>
  )
}
