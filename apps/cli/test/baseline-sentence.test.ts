import { expect, test } from 'vitest'
import { baselineSentence } from '../src/output/baseline-sentence.ts'
import { metricsTable } from '../src/output/metrics-table.ts'

const scores = { accuracy: 0.758, baseline_accuracy: 0.766, baseline_balanced_accuracy: 0.5 }
const folds = { cv_rmse: 1234.4, baseline_cv_rmse: 2000, cv_beats_baseline: 1 }

test.each([
  [
    { ...scores, balanced_accuracy: 0.7, beats_baseline: 1 },
    /beats .* balanced accuracy is 0.7, .* gives 0.5/,
  ],
  [folds, /beats .* is 1234, and always answering the mean gives 2000/],
  [{ ...folds, rmse: 3, baseline_rmse: 2, beats_baseline: 0 }, /does not clearly beat .* is 3, /],
  [{ accuracy: 1, baseline_accuracy: 1 }, /cannot be judged/],
])('the sentence for %j quotes figures that agree with its verdict', (metrics, sentence) => {
  expect(baselineSentence(metrics)).toMatch(sentence)
})

test('the table of metrics ends with a sentence for each operator that has a baseline', () => {
  const operators = [
    { id: 'test', metrics: { ...scores, beats_baseline: 0 }, values: { baseline_label: 'on time' } },
    { id: 'own', metrics: { accuracy: 0.9 } },
  ]
  expect(metricsTable({ operators }, { columns: 80, paint: (_, text) => text }).split('\n\n')[1]).toBe(
    'test: The model does not clearly beat the baseline: its accuracy is 0.758, and\n  always answering "on time" gives 0.766.',
  )
})
