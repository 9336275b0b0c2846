import { expect, test } from 'vitest'
import { collectMetrics } from '../../src/runs/experiment-columns.ts'

test('a doubt spares the sound model of its run', () => {
  const algorithms = new Map([
    ['plain', { outputs: [{ type: 'Table' }] }],
    ['gbdt', { outputs: [{ type: 'Model' }] }],
  ])
  const operators = [
    ['read', 'plain', []],
    ['bad', 'gbdt', [0]],
    ['good', 'gbdt', [0]],
    ['bad_test', 'plain', [1], ['leakage']],
    ['good_test', 'plain', [2], ['rows_without_label']],
  ].map(([id, algoName, upstream, warningCodes], ordinal) => ({
    operator: { id, ordinal, algoName, upstream, params: {} },
    metrics: { auc: 1 },
    warningCodes,
  }))
  const { rows } = collectMetrics([{ head: {}, operators }], algorithms, false)
  expect(rows[0].doubtful_metrics).toEqual(['bad.auc', 'bad_test.auc'])
})
