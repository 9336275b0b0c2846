import { expect, test } from 'vitest'
import { findBest, sortRuns } from '../../src/pages/experiments/experiment-rows.ts'
import { metricRows } from '../../src/run/compare/align.ts'

const scores = [
  ['good', 0.9],
  ['bad', 0.4],
  ['good', 0.5],
  ['bad', 0.6],
]

test('experiments are ranked only against those with the same positive label', () => {
  const runs = scores.map(([label, f1]) => ({ metrics: { f1 }, positive_labels: { f1: label } }))
  const column = { id: 'metrics.f1', kind: 'metrics', key: 'f1', name: 'f1', better: 'higher' }
  expect(['good', 'bad'].map((label) => [...findBest(runs, column, label)])).toEqual([[0.9], [0.6]])
  const sorted = sortRuns(runs, [column], { key: column.id, isDescending: true })
  expect(sorted.map(({ metrics }) => metrics.f1)).toEqual([0.6, 0.4, 0.9, 0.5])
})

test('a comparison has a row for each positive label, and the usual order of metrics', () => {
  const operators = scores.map(([label, f1]) => ({
    metrics: { f1, accuracy: f1 },
    values: { positive_label: label },
  }))
  const rows = metricRows([{ key: 'evaluate', operators }])
  expect(rows.map(({ name, label, isBest }) => [name, label, isBest.indexOf(true)])).toEqual([
    ['accuracy', undefined, 0],
    ['f1', 'bad', 3],
    ['f1', 'good', 0],
  ])
})

test('a run without a recorded label stays comparable while the known labels agree', () => {
  const runs = [{ metrics: { f1: 0.2 }, positive_labels: { f1: 'bad' } }, { metrics: { f1: 0.9 } }]
  const column = { id: 'metrics.f1', kind: 'metrics', key: 'f1', name: 'f1', better: 'higher' }
  expect(findBest(runs, column, 'bad')).toEqual(new Set([0.9]))
  expect(sortRuns(runs, [column], { key: column.id, isDescending: true })).toEqual(runs.toReversed())
})
