/** Training and serving on RabbitMQ and PostgreSQL. The full tier repeats the credit data in embedded mode. */
import { readFile } from 'node:fs/promises'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { finalStates, type RunView } from '../../support/api-client.ts'
import { uploadCredit } from '../../support/credit-data.ts'
import { Platform } from '../../support/platform.ts'
import { randomChains } from '../../support/random-chains.ts'
import { checkCanonicalRun, operatorOf } from './canonical-run.ts'
import {
  changeVersions,
  compareWithLibrary,
  deployModels,
  detectDrift,
  type ServedModels,
} from '../serving/credit-serving.ts'

let platform: Platform

beforeAll(async () => {
  platform = await (await Platform.create('distributed')).start()
  await uploadCredit(platform.api)
})
afterAll(() => platform?.destroy())

test('the canonical document runs verbatim, and its evaluation is what scikit-learn says of the same split', () =>
  checkCanonicalRun(platform))

async function succeeded(document: string): Promise<RunView> {
  const run = await platform.api.waitFor((await platform.api.submit(document)).id, finalStates)
  expect(run.state, JSON.stringify(run.operators.map(({ error }) => error))).toBe('succeeded')
  return run
}
const ask = (model: string, rows: readonly object[]): Promise<Response> =>
  platform.api.request('POST', `/api/v1/models/${model}/predict`, JSON.stringify({ rows }))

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

test('the document of the guide to preparing data gives a model that asks for the raw columns', async () => {
  const guide = await readFile(new URL('../../../docs/guide/preparing-data.md', import.meta.url), 'utf8')
  const run = await succeeded(/```yaml\n(.*?)```/s.exec(guide)![1]!)
  expect(operatorOf(run, 'algo_local_model_2c_eval').metrics['auc']).toBeGreaterThan(0.7)
  const row = { BILL_AMT1: 3913.5, LIMIT_BAL: 0, PAY_0: 2, PAY_AMT1: null }
  await expect.poll(async () => (await ask('credit-woe', [row])).status).toBe(200)
  expect((await ask('credit-woe', [{ used: 0.2, PAY_0: 2, PAY_AMT1: 0 }])).status).toBe(422)
})

describe('served models', () => {
  let served: ServedModels
  beforeAll(async () => {
    served = await deployModels(platform, 2_000)
  })

  test('1,000 rows, one by one over HTTP, get the probabilities that scikit-learn gives them', () =>
    compareWithLibrary(served))

  test('these scores are like those of the training; of rows from another world they are not', () =>
    detectDrift(served))

  test('a new version, a canary of 10 %, a promotion and a rollback cost no request', () =>
    changeVersions(served))
})
