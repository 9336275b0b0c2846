import { creditDocument } from '@celeriac/testkit'
import { expect } from 'vitest'
import { finalStates, type OperatorView, type RunView } from '../../support/api-client.ts'
import { scikitLearn, tableOf } from '../../support/credit-evaluation.ts'
import type { Platform } from '../../support/platform.ts'

export const operatorOf = (run: RunView, algorithm: string): OperatorView =>
  run.operators.find(({ algo_name }) => algo_name === algorithm)!

/** Data set 40 must have all rows of the credit data. */
export async function checkCanonicalRun(platform: Platform): Promise<void> {
  const { id } = await platform.api.submit(creditDocument())
  const run = await platform.api.waitFor(id, finalStates)
  expect(run.state, JSON.stringify(run.operators, null, 1)).toBe('succeeded')
  const split = operatorOf(run, 'algo_local_split_data')
  expect([split.outputs['0']!.rows, split.outputs['1']!.rows]).toEqual([24_000, 6_000])
  // Logistic regression, fitted on the 80 %, is evaluated on the 20 % that the GBDT model stands for.
  const expected = await scikitLearn(tableOf(split, '0'), tableOf(split, '1'), 'lr')
  const { metrics } = operatorOf(run, 'algo_local_model_2c_eval')
  for (const key of ['auc', 'ks', 'ap', 'accuracy', 'precision', 'recall', 'f1', 'log_loss', 'brier'])
    expect(metrics[key], key).toBeCloseTo(expected[key]!, 9)
  // The 2018 parameters that today's scikit-learn does not take are recorded, not dropped in silence.
  const mapped = operatorOf(run, 'algo_local_model_gbdt').compat.map(({ param }) => param)
  expect(mapped).toEqual(expect.arrayContaining(['loss', 'presort', 'criterion']))
}
