import { creditDocument, dataSet } from '@celeriac/testkit'
import { readFile } from 'node:fs/promises'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { finalStates, type OperatorView, type RunView } from '../support/api-client.ts'
import { scikitLearn, tableOf } from '../support/credit-evaluation.ts'
import { Platform, type Mode } from '../support/platform.ts'
import { randomChains } from '../support/random-chains.ts'

const operatorOf = (run: RunView, algorithm: string): OperatorView =>
  run.operators.find(({ algo_name }) => algo_name === algorithm)!

describe.each<Mode>(['embedded', 'distributed'])('%s', (mode) => {
  let platform: Platform

  beforeAll(async () => {
    platform = await (await Platform.create(mode)).start()
    await platform.api.uploadFile(
      'id=40&name=credit&rename=default.payment.next.month:next_month',
      dataSet('UCI_Credit_Card'),
    )
  })
  afterAll(() => platform?.destroy())

  test('the canonical document runs verbatim, and its evaluation is what scikit-learn says of the same split', async () => {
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
  })

  async function succeeded(document: string): Promise<RunView> {
    const run = await platform.api.waitFor((await platform.api.submit(document)).id, finalStates)
    expect(run.state, JSON.stringify(run.operators.map(({ error }) => error))).toBe('succeeded')
    return run
  }
  const ask = (model: string, rows: readonly object[]): Promise<Response> =>
    platform.api.request('POST', `/api/v1/models/${model}/predict`, JSON.stringify({ rows }))

  // What operators compute does not depend on the mode, so each mode takes one of these.
  if (mode === 'distributed')
    test('models behind random chains answer raw rows as pandas and scikit-learn do', async () => {
      const { id, csv, chains } = await randomChains(0, 1, 2)
      await platform.api.json('POST', `/api/v1/datasets?id=${id}&name=chains`, csv, 'text/csv')
      for (const { name, document, rows, expected } of chains) {
        await succeeded(JSON.stringify(document))
        await expect.poll(async () => (await ask(name, rows)).status).toBe(200)
        expect(await (await ask(name, rows)).json(), name).toMatchObject({
          predictions: expected.map((chance) => ({
            predict_probability: expect.closeTo(chance, 9) as number,
          })),
        })
      }
    })
  else
    test('the document of the guide to preparing data gives a model that asks for the raw columns', async () => {
      const guide = await readFile(new URL('../../docs/guide/preparing-data.md', import.meta.url), 'utf8')
      const run = await succeeded(/```yaml\n(.*?)```/s.exec(guide)![1]!)
      expect(operatorOf(run, 'algo_local_model_2c_eval').metrics['auc']).toBeGreaterThan(0.7)
      const row = { BILL_AMT1: 3913.5, LIMIT_BAL: 0, PAY_0: 2, PAY_AMT1: null }
      await expect.poll(async () => (await ask('credit-woe', [row])).status).toBe(200)
      expect((await ask('credit-woe', [{ used: 0.2, PAY_0: 2, PAY_AMT1: 0 }])).status).toBe(422)
    })
})
