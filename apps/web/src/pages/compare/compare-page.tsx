import { metricRank } from '@celeriac/core'
import { Link } from '@tanstack/react-router'
import { X } from 'lucide-react'
import { useMemo, useState, type ReactNode } from 'react'
import { useTranslation } from 'react-i18next'
import { useAlgorithms, useAlgorithmTitle } from '../../api/algorithms.ts'
import { Tag } from '../../ui/tag.tsx'
import { useSearchState } from '../../app/search.ts'
import {
  alignOperators,
  differingParameters,
  differingValues,
  hasDoubt,
  metricRows,
  type Step,
} from '../../run/compare/align.ts'
import { mostCompared } from '../../run/compare/compare-button.tsx'
import { curvesOver, type ComparedCurves } from '../../run/compare/curves.ts'
import { TrainingCurves } from '../../run/compare/training-curves.tsx'
import { useComparedRuns, type ComparedRun } from '../../run/compare/use-compared-runs.ts'
import { curveOption } from '../../report/chart-option.ts'
import { useChartWords } from '../../report/chart-words.ts'
import { valueText } from '../../run/parameters.ts'
import { RunMarks } from '../../run/run-marks.tsx'
import { spellValues } from '../../run/start/run-values.ts'
import { IconButton } from '../../ui/button.tsx'
import { Chart } from '../../ui/chart.tsx'
import { Fault, Note } from '../../ui/fault.tsx'
import { Checkbox } from '../../ui/fields.tsx'
import { Took, useFormats, When } from '../../ui/format.tsx'
import { Card, Page } from '../../ui/page.tsx'
import { State } from '../../ui/state.tsx'
import { SideBySide } from './side-by-side.tsx'
import styles from './compare.module.css'

export function ComparePage() {
  const { t } = useTranslation(['runs', 'common'])
  const [given, setGiven] = useSearchState<string>('runs', '')
  const ids = [...new Set(given.split('.').filter((id) => id !== ''))].slice(0, mostCompared)
  const { compared, error, isLoading } = useComparedRuns(ids)
  return (
    <Page title={t('compare.title')}>
      <Fault error={error} />
      {ids.length < 2 && (
        <Note>
          {t('list.howMany')} <Link to="/runs">{t('title')}</Link>
        </Note>
      )}
      {isLoading && <p role="status">{t('common:loading')}</p>}
      {compared.length > 0 && (
        <Comparison
          compared={compared}
          leaveOut={(id) => setGiven(ids.filter((each) => each !== id).join('.'))}
        />
      )}
    </Page>
  )
}

interface ComparisonProps {
  readonly compared: readonly ComparedRun[]
  readonly leaveOut: (id: string) => void
}

function Comparison({ compared, leaveOut }: ComparisonProps) {
  const { t } = useTranslation('runs')
  const steps = alignOperators(compared.map(({ operators }) => operators))
  const heads = compared.map((each) => <Head key={each.run.id} {...each} leaveOut={leaveOut} />)
  const curves = curvesOver(compared)
  const given = differingValues(compared.map(({ run }) => spellValues(run.context)))
  return (
    <>
      <Measures steps={steps} heads={heads} />
      <TrainingCurves compared={compared} steps={steps} />
      {curves.length > 0 && (
        <Card title={t('compare.curves')}>
          <div className={styles['curves']}>
            {curves.map((each) => (
              <Curves key={each.name} {...each} />
            ))}
          </div>
        </Card>
      )}
      <Card title={t('compare.parameters')}>
        <SideBySide
          label={t('compare.parameters')}
          heads={heads}
          empty={t('compare.sameParameters')}
          rows={[...given, ...differingParameters(steps)].map(({ step, name, values }) => ({
            step,
            name,
            cells: values.map((value) => <code key="value">{valueText(value)}</code>),
          }))}
        />
      </Card>
    </>
  )
}

/** By itself, so that the charts stay as they are when more measures are shown. */
function Measures({
  steps,
  heads,
}: {
  readonly steps: readonly Step[]
  readonly heads: readonly ReactNode[]
}) {
  const { t } = useTranslation(['runs', 'models'])
  const { number } = useFormats()
  const [showsAll, setShowsAll] = useState(false)
  const metrics = metricRows(steps)
  const scores = metrics.filter(({ name }) => metricRank(name) === 0)
  // A run without scores would have an empty column, as if it had no metrics at all.
  const lacksScores = (run: number): boolean => scores.every(({ values }) => values[run] === undefined)
  const shown = metrics.filter(
    (row) =>
      showsAll ||
      scores.includes(row) ||
      row.values.some((value, run) => value !== undefined && lacksScores(run)),
  )
  return (
    <Card
      title={t('compare.metrics')}
      actions={<Checkbox label={t('compare.all')} isSelected={showsAll} onChange={setShowsAll} />}
    >
      <SideBySide
        label={t('compare.metrics')}
        heads={heads}
        empty={t('compare.noMetrics')}
        rows={shown.map(({ step, name, label, values, isBest }) => ({
          step,
          name: label === undefined ? name : `${name} ${t('models:positive.of', { label })}`,
          cells: values.map((value) => (value === undefined ? '–' : number(value))),
          isBest,
        }))}
      />
    </Card>
  )
}

function Head({ run, label, operators, leaveOut }: ComparedRun & Pick<ComparisonProps, 'leaveOut'>) {
  const { t } = useTranslation(['runs', 'models'])
  const algorithms = useAlgorithms()
  const titleOf = useAlgorithmTitle()
  const trainers = operators
    .filter(({ algo_name: name }) => algorithms.get(name)?.category === 'train')
    .map(({ algo_name: name, params, values }) => {
      // A comparison and a search are named after the trainer of their model.
      const inner = values?.['best_algorithm'] ?? params['algorithm']
      return titleOf(typeof inner === 'string' && algorithms.get(inner) !== undefined ? inner : name)
    })
  return (
    <div className={styles['head']}>
      <span>
        <b>{label}</b>
        <State state={run.state} isShort />
        <IconButton icon={X} label={t('compare.leaveOut', { label })} onPress={() => leaveOut(run.id)} />
      </span>
      <Link to="/runs/$run" params={{ run: run.id }}>
        {run.dag_name}
      </Link>
      {trainers.length > 0 && <span>{[...new Set(trainers)].join(', ')}</span>}
      <small>
        <RunMarks run={run} />
        {operators.some(hasDoubt) && <Tag tone="wait">{t('models:doubt.mark')}</Tag>}
      </small>
      <small>
        <When at={run.created_at} /> · <Took from={run.started_at} to={run.finished_at} />
      </small>
    </div>
  )
}

function Curves({ name, chart, lines }: ComparedCurves) {
  const words = useChartWords()
  const title = words('chart', name, chart.title)
  const option = useMemo(() => curveOption(chart, lines, words), [chart, lines, words])
  return (
    <section aria-label={title}>
      <h3>{title}</h3>
      <Chart label={`${title}: ${lines.map((line) => line.name).join(', ')}`} option={option} height={320} />
    </section>
  )
}
