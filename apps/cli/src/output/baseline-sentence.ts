import { compareWithBaseline } from '@celeriac/core'
import { oneLine } from './legible.ts'

const openings = {
  better: 'The model beats the baseline',
  no_better: 'The model does not clearly beat the baseline',
  undecided: 'The model cannot be judged on rows that all have one label',
}
const metricNames = { accuracy: 'accuracy', balanced_accuracy: 'balanced accuracy', rmse: 'error (RMSE)' }

const round = (value: number): number => (value >= 100 ? Math.round(value) : Number(value.toPrecision(3)))

/** Says whether a model beats its baseline, which always answers `label`. Null for metrics without a baseline. */
export function baselineSentence(metrics: Readonly<Record<string, unknown>>, label?: unknown): string | null {
  const comparison = compareWithBaseline(metrics)
  if (comparison === null) return null
  const { outcome, metric, score, baseline } = comparison
  const commonest = typeof label === 'string' ? `"${oneLine(label)}"` : 'the commonest label'
  const answer = metric === 'rmse' ? 'the mean' : commonest
  return `${openings[outcome]}: its ${metricNames[metric]} is ${round(score)}, and always answering ${answer} gives ${round(baseline)}.`
}
