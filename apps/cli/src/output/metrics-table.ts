import type { OperatorTaskView, RunView } from '@celeriac/contracts'
import { baselineSentence } from './baseline-sentence.ts'
import { wrapped } from './legible.ts'
import { renderTable, type TableRoom } from './table.ts'
import { fit, widthOf } from './text-width.ts'

/** What people look at first, in this order; other metrics follow by name. */
const metricOrder = [
  'auc',
  'ks',
  'ap',
  'accuracy',
  'precision',
  'recall',
  'f1',
  'log_loss',
  'brier',
  'rmse',
  'mae',
  'r2',
]
const mostMetrics = 9
/** The table is read in logs and pasted into messages, so it stays narrow where there is more room. */
const widest = 80

const rank = (metric: string): number => {
  const index = metricOrder.indexOf(metric)
  return index < 0 ? metricOrder.length : index
}

/** Counts stay whole; everything else in a column has the same number of decimals. */
const numberText = (value: number | undefined, isCount: boolean): string => {
  if (value === undefined) return ''
  if (isCount) return String(value)
  const magnitude = Math.abs(value)
  return magnitude !== 0 && (magnitude >= 1e6 || magnitude < 1e-4) ? value.toExponential(3) : value.toFixed(4)
}

/** Operators with evaluation metrics beside each other, e.g. two models on the same test rows. '' when there is none. */
export function metricsTable(run: RunView, io: TableRoom): string {
  const measured = run.operators.filter((operator) => Object.keys(operator.metrics).length > 0)
  const evaluated = measured.filter((operator) => metricOrder.some((name) => name in operator.metrics))
  const operators = evaluated.length > 0 ? evaluated : measured
  // Users name the metrics of their own code, so none of those is a detail.
  const own = operators.filter((operator) => operator.algo_name === 'algo_local_python')
  const isShown = (name: string): boolean =>
    rank(name) < metricOrder.length || own.some((operator) => name in operator.metrics)
  const metrics = [...new Set(operators.flatMap((operator) => Object.keys(operator.metrics)))]
    .filter((name) => (evaluated.length === 0 && !name.startsWith('baseline_cv_')) || isShown(name))
    .toSorted((a, b) => rank(a) - rank(b) || a.localeCompare(b))
    .slice(0, mostMetrics)
    .map((name): Metric => ({ name, isCount: isCount(name, operators) }))
  const room = { paint: io.paint, columns: Math.min(io.columns, widest) }
  // Many operators have no room side by side: their table goes on below with the other metrics.
  const fitsOnItsSide = operators.length <= Math.floor((room.columns - 12) / 14)
  const table =
    widthByOperator(operators, metrics) > room.columns && fitsOnItsSide
      ? byMetric(operators, metrics, room)
      : byOperator(operators, metrics, room)
  const sentences = measured.flatMap((operator) => {
    const sentence = baselineSentence(operator.metrics, operator.values?.['baseline_label'])
    return sentence === null ? [] : wrapped(`${operator.id}: ${sentence}`, room)
  })
  return [table, ...sentences].join('\n')
}

/** The metrics that a person who has never seen them can act on. `--json` and the console have the others. */
export const metricMeanings: Readonly<Record<string, string>> = {
  auc: 'how well it ranks rows: 0.5 is chance, 1 is perfect',
  accuracy: 'share of right answers',
  precision: 'share of the predicted cases that are real',
  recall: 'share of the real cases that it finds',
  rmse: 'error that weighs large misses more',
  mae: 'average error, in the unit of the target',
  r2: 'share of the variance that it explains',
}

/** The evaluation of a training, with each metric explained. A training without one gets the usual table. */
export function trainingMetricsTable(run: RunView, io: TableRoom): string {
  const { metrics = {}, values } = run.operators.find(({ id }) => id === 'evaluate') ?? {}
  const table = renderTable<string>(
    [
      { title: 'metric', value: (name) => name },
      { title: 'score', align: 'right', value: (name) => numberText(metrics[name], false) },
      { title: '', value: (name) => metricMeanings[name] ?? '', isOptional: true },
    ],
    Object.keys(metricMeanings).filter((name) => name in metrics),
    io,
  )
  const sentence = baselineSentence(metrics, values?.['baseline_label'])
  return table === '' ? metricsTable(run, io) : [table, ...(sentence === null ? [] : [sentence])].join('\n')
}

interface Metric {
  readonly name: string
  readonly isCount: boolean
}

const isCount = (name: string, operators: readonly OperatorTaskView[]): boolean =>
  rank(name) === metricOrder.length &&
  operators.every((operator) => Number.isInteger(operator.metrics[name] ?? 0))

const valueOf = (operator: OperatorTaskView, metric: Metric): string =>
  numberText(operator.metrics[metric.name], metric.isCount)

const cellWidth = '0.0000'.length
const gap = 2

const widthByOperator = (operators: readonly OperatorTaskView[], metrics: readonly Metric[]): number =>
  Math.max('operator'.length, ...operators.map((operator) => widthOf(operator.id))) +
  metrics.reduce((sum, { name }) => sum + gap + Math.max(cellWidth, name.length), 0)

const byOperator = (
  operators: readonly OperatorTaskView[],
  metrics: readonly Metric[],
  io: TableRoom,
): string =>
  renderTable<OperatorTaskView>(
    [
      { title: 'operator', value: (operator) => operator.id, shrinksTo: Math.max(12, io.columns >> 1) },
      ...metrics.map((metric) => ({
        title: metric.name,
        align: 'right' as const,
        value: (operator: OperatorTaskView) => valueOf(operator, metric),
      })),
    ],
    operators,
    io,
  )

/** The same table on its side. */
function byMetric(operators: readonly OperatorTaskView[], metrics: readonly Metric[], io: TableRoom): string {
  return renderTable<Metric>(
    [
      { title: 'metric', value: (metric) => metric.name },
      ...operators.map((operator) => ({
        title: fit(operator.id, Math.max(12, Math.floor((io.columns - 12) / operators.length) - gap)),
        align: 'right' as const,
        value: (metric: Metric) => valueOf(operator, metric),
      })),
    ],
    metrics,
    io,
  )
}
