import { expect, test } from 'vitest'
import { baselineSentence } from '../../src/output/baseline-sentence.ts'
import { metricsTable } from '../../src/output/metrics-table.ts'
import { valueLines } from '../../src/output/wait-lines.ts'

const scores = { accuracy: 0.758, baseline_accuracy: 0.766, baseline_balanced_accuracy: 0.5 }
const folds = { cv_rmse: 1234.4, baseline_cv_rmse: 2000, cv_beats_baseline: 1 }

test.each([
  [
    { ...scores, balanced_accuracy: 0.7, beats_baseline: 1 },
    /beats .* balanced accuracy is 0.7, .* gives 0.5/,
  ],
  [{ ...scores, accuracy: 0.767, balanced_accuracy: 0.56, beats_baseline: 1 }, /balanced accuracy is 0.56/],
  [folds, /beats .* is 1234, and always answering the mean gives 2000/],
  [{ ...folds, rmse: 3, baseline_rmse: 2, beats_baseline: 0 }, /does not clearly beat .* is 3, /],
  [{ accuracy: 1, baseline_accuracy: 1 }, /cannot be judged/],
])('the sentence for %j quotes figures that agree with its verdict', (metrics, sentence) => {
  expect(baselineSentence(metrics)).toMatch(sentence)
})

test('the table of metrics ends with a sentence for each operator that has a baseline', () => {
  const operators = [
    { id: 'test', metrics: { ...scores, beats_baseline: 0 }, values: { baseline_label: 'on time' } },
    { id: 'own', metrics: { accuracy: 0.9 }, values: { baseline_label: 'late' } },
  ]
  expect(
    metricsTable({ operators }, { columns: 80, paint: (_, text) => text })
      .split('\n')
      .slice(-2)
      .join('\n'),
  ).toBe(
    'test: The model does not clearly beat the baseline: its accuracy is 0.758, and\n  always answering "on time" gives 0.766.',
  )
  expect(valueLines({ operators }, { columns: 80 })).toEqual(['own.baseline_label = "late"'])
})

test('a ranking of models is a table, and any other value of that name stays JSON', () => {
  const entries = [{ algorithm: 'knn', score: 0.9, margin: 0.01, standing: 'best' }]
  const operators = [
    {
      id: 'compare',
      metrics: {},
      values: { ranking: { metric: 'auc', folds: 5, entries, important_columns: [] } },
    },
    { id: 'own', metrics: {}, values: { ranking: [2, 1] } },
  ]
  expect(valueLines({ operators }, { columns: 80, paint: (_, text) => text })).toEqual([
    'compare: ranking on 5 folds of the training rows:',
    expect.stringMatching(/^algorithm +auc/),
    expect.stringMatching(/^knn +0.9000 +0.0100 +best/),
    'own.ranking = [2,1]',
  ])
})
