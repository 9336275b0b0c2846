import { afterAll, beforeAll, expect, test } from 'vitest'
import { finalStates } from '../../support/api-client.ts'
import { uploadCredit } from '../../support/credit-data.ts'
import { features, scikitLearn, tableOf } from '../../support/credit-evaluation.ts'
import { Platform } from '../../support/platform.ts'

/** Split by ID % 5, standardize, both models, their evaluations: the golden numbers of scikit-learn 1.9.1 and 1.6.1. */
const golden = `
name: credit-golden
dag:
  operator_list: [read, split, std, std_test, lr, gbdt, lr_predict, gbdt_predict, lr_eval, gbdt_eval]
  operator_rels:
    read: [{target: split, source_index: 0, target_index: 0}]
    split:
      - {target: std, source_index: 0, target_index: 0}
      - {target: std_test, source_index: 1, target_index: 0}
      - {target: gbdt, source_index: 0, target_index: 0}
      - {target: gbdt_predict, source_index: 1, target_index: 0}
    std:
      - {target: lr, source_index: 0, target_index: 0}
      - {target: std_test, source_index: 1, target_index: 1}
    std_test: [{target: lr_predict, source_index: 0, target_index: 0}]
    lr: [{target: lr_predict, source_index: 0, target_index: 1}]
    gbdt: [{target: gbdt_predict, source_index: 0, target_index: 1}]
    lr_predict: [{target: lr_eval, source_index: 0, target_index: 0}]
    gbdt_predict: [{target: gbdt_eval, source_index: 0, target_index: 0}]
  operator_details:
    read: {algo_name: algo_local_read_file, params: {data_id: 40}}
    split: {algo_name: algo_local_split_data, params: {split_type: 3, ext1: ID, ext2: 5}}
    std: {algo_name: algo_local_standardize, params: {columns: [${features}]}}
    std_test: {algo_name: algo_local_standardize, params: {columns: [${features}]}}
    lr: {algo_name: algo_local_model_2c_l, params: {x_cols: [${features}], y_col: next_month, pre_value: 1, penalty: l2, C: 1, solver: liblinear}}
    gbdt: {algo_name: algo_local_model_gbdt, params: {x_cols: [${features}], y_col: next_month, pre_value: 1, n_estimators: 100, max_depth: 3, random_state: 0}}
    lr_predict: {algo_name: algo_local_model_predict, params: {x_cols: [${features}]}}
    gbdt_predict: {algo_name: algo_local_model_predict, params: {x_cols: [${features}]}}
    lr_eval: {algo_name: algo_local_model_2c_eval, params: {y_col: next_month, pre_col: predict_result, pre_value: 1}}
    gbdt_eval: {algo_name: algo_local_model_2c_eval, params: {y_col: next_month, pre_col: predict_result, pre_value: 1}}
`

let platform: Platform

beforeAll(async () => {
  platform = await (await Platform.create('embedded')).start()
  await uploadCredit(platform.api)
})
afterAll(() => platform?.destroy())

// canonical.e2e.ts has the other mode.
test('the golden numbers hold through the platform', async () => {
  const { id } = await platform.api.submit(golden)
  const run = await platform.api.waitFor(id, finalStates)
  expect(run.state, JSON.stringify(run.operators, null, 1)).toBe('succeeded')
  const byId = Object.fromEntries(run.operators.map((operator) => [operator.id, operator.metrics]))
  expect(byId['lr_eval']).toMatchObject({
    auc: expect.closeTo(0.72877, 4),
    ks: expect.closeTo(0.388599, 4),
    ap: expect.closeTo(0.52264, 4),
    accuracy: expect.closeTo(0.810167, 4),
    precision: expect.closeTo(0.734375, 4),
    recall: expect.closeTo(0.243884, 4),
    f1: expect.closeTo(0.366166, 4),
    log_loss: expect.closeTo(0.464375, 4),
  })
  // Ties between equal splits depend on the library's random numbers: within ±0.002.
  expect(Math.abs(byId['gbdt_eval']!['auc']! - 0.788793)).toBeLessThan(0.002)
  expect(Math.abs(byId['gbdt_eval']!['ks']! - 0.444491)).toBeLessThan(0.005)
  const split = run.operators.find(({ id: op }) => op === 'split')!
  const expected = await scikitLearn(tableOf(split, '0'), tableOf(split, '1'), 'gbdt')
  expect(byId['gbdt_eval']!['auc']).toBeCloseTo(expected['auc']!, 9)
})
