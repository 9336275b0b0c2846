import { describe, expect, it } from 'vitest'
import { alignOperators, differingParameters, metricRows } from '../../src/run/compare/align.ts'
import { curvesOver } from '../../src/run/compare/curves.ts'

const operator = (id: string, algo: string, given: object = {}) => ({
  id,
  algo_name: algo,
  metrics: {},
  params: {},
  ...given,
})

describe('a comparison of runs', () => {
  it('matches operators by id, else by their algorithm', () => {
    const steps = alignOperators([
      [operator('train', 'gbdt'), operator('read_1', 'read'), operator('read_2', 'read')],
      [operator('train', 'forest'), operator('read_9', 'read')],
    ])
    expect(steps.map(({ key, operators }) => [key, operators.map((each) => each?.id)])).toEqual([
      ['train', ['train', 'train']],
      ['read_1 / read_9', ['read_1', 'read_9']],
      ['read_2', ['read_2', undefined]],
    ])
  })

  it('lines up the metrics of two runs of one DAG and a run of another', () => {
    const run = (id: string, algorithm: string, auc: number) => [
      operator(id, algorithm, { metrics: { auc } }),
    ]
    for (const algorithm of ['eval', 'own']) {
      const steps = alignOperators([
        run('e', 'eval', 0.7),
        run('e', 'eval', 0.8),
        run('score', algorithm, 0.9),
      ])
      expect(metricRows(steps).map(({ values }) => values)).toEqual([[0.7, 0.8, 0.9]])
    }
  })

  it('marks the best measure, the lowest where less is better, and none of mere numbers', () => {
    const steps = alignOperators([
      [operator('e', 'eval', { metrics: { auc: 0.8, log_loss: 0.4, rows: 1_000, f1: 0.5 } })],
      [operator('e', 'eval', { metrics: { auc: 0.7, log_loss: 0.3, rows: 2_000, f1: 0.5 } })],
    ])
    const best = new Map(metricRows(steps).map(({ name, isBest }) => [name, isBest]))
    expect(best.get('auc')).toEqual([true, false])
    expect(best.get('log_loss')).toEqual([false, true])
    expect(best.get('rows')).toEqual([false, false])
    expect(best.get('f1')).toEqual([false, false])
  })

  it('shows measures on unseen rows before those on learned ones', () => {
    const metrics = { rows: 1, train_seconds: 1, train_accuracy: 1, accuracy: 1 }
    const rows = metricRows(alignOperators([[operator('e', 'eval', { metrics })]]))
    expect(rows.map(({ name }) => name)).toEqual(['accuracy', 'train_accuracy', 'train_seconds', 'rows'])
  })

  it('names only the parameters that differ, and the algorithm', () => {
    const steps = alignOperators([
      [operator('t', 'gbdt', { params: { depth: 3, seed: 1, columns: ['a'] } })],
      [operator('t', 'forest', { params: { depth: 5, seed: 1, columns: ['a'] } })],
    ])
    expect(differingParameters(steps).map(({ name, values }) => [name, values])).toEqual([
      ['algo_name', ['gbdt', 'forest']],
      ['depth', [3, 5]],
    ])
  })

  it('lays the curves of one kind over each other, one line per run', () => {
    const series = ['model', 'chance'].map((name) => ({ name, points: [[0, 0] as const, [1, 1] as const] }))
    const roc = { kind: 'curve' as const, name: 'roc', title: 'ROC', x: 'x', y: 'y', series }
    const curves = curvesOver([
      { label: 'A', charts: [roc] },
      { label: 'B', charts: [] },
      { label: 'C', charts: [roc] },
    ])
    expect(curves.map(({ name, lines }) => [name, lines.map((line) => line.name)])).toEqual([
      ['roc', ['A', 'C']],
    ])
  })
})

it('never marks a doubtful model as the best', () => {
  const run = (auc: number, ...codes: string[]) => [
    {
      id: 'train',
      algo_name: 'gbdt',
      params: {},
      metrics: {},
      warnings: codes.map((code) => ({ code, message: '' })),
    },
    { id: 'evaluate', algo_name: 'evaluate', params: {}, metrics: { auc }, upstream: ['train'] },
  ]
  const [row] = metricRows(
    alignOperators([run(1, 'leaking_feature'), run(0.8, 'rows_without_label'), run(0.7)]),
  )
  expect(row?.isBest).toEqual([false, true, false])
})

it.each([
  [1_000, [0.75, 0.737], [false, false]],
  [1_000, [0.75, 0.737, 0.6], [true, true, false]],
  [100_000, [0.75, 0.737], [true, false]],
])('on %i rows, marks only a lead beyond noise among %j', (rows, scores, marks) => {
  const runs = scores.map((auc) => [operator('e', 'eval', { metrics: { auc, rows, positives: rows / 4 } })])
  expect(metricRows(alignOperators(runs))[0]?.isBest).toEqual(marks)
})

it('marks the sound model of a run that also has a doubtful one', () => {
  const trainer = { upstream: ['read'], outputs: { 0: { type: 'Model' } } }
  const run = (auc, warnings) => [
    operator('read', 'read'),
    operator('bad', 'gbdt', trainer),
    operator('good', 'forest', trainer),
    operator('bad_test', 'evaluate', { upstream: ['bad'], metrics: { auc }, warnings }),
    operator('bad_train', 'evaluate', { upstream: ['bad'], metrics: { auc } }),
    operator('good_test', 'evaluate', { upstream: ['good'], metrics: { auc } }),
  ]
  const rows = metricRows(alignOperators([run(0.9, [{ code: 'leakage' }]), run(0.7, [])]))
  expect(rows.filter(({ isBest }) => isBest[0]).map(({ step }) => step)).toEqual(['good_test'])
})
