/** Columns that a request leaves out or misspells, in every protocol, before a model that can fill in missing values. */
import type { Store } from '@celeriac/core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { startApi, type Harness } from '../api/api-harness.ts'
import { signatureOf } from '../../../../packages/serving/test/gateway/fake-predictions.ts'
import { oneModelGateway } from './one-model-gateway.ts'

let api: Harness
beforeAll(async () => {
  api = await startApi({ store: {} as Store, predictions: oneModelGateway(signatureOf('age', 'limit')) })
})
afterAll(() => api.close())

const ours = '/api/v1/models/model/predict'
const mlflow = '/api/v1/models/model/invocations'
const v2 = '/v2/models/model/infer'
const tensor = (name: string, value: number | null) => ({ name, shape: [1], datatype: 'FP64', data: [value] })

const tensors = (row: Readonly<Record<string, number | null>>): Form => [
  v2,
  { inputs: Object.entries(row).map(([name, value]) => tensor(name, value)) },
]

/** A path, and what is sent to it. */
type Form = readonly [path: string, body: unknown]

/** The same row in every form; `age` goes by the given name, or is left out. */
const forms = (age: string | null, value: number | null, others: Record<string, number> = {}): Form[] => {
  const row = { ...(age !== null && { [age]: value }), limit: 5, ...others }
  const [columns, cells] = [Object.keys(row), Object.values(row)]
  return [
    [ours, { rows: [row] }],
    [ours, { rows: [cells], columns }],
    [mlflow, { dataframe_split: { columns, data: [cells] } }],
    [mlflow, { dataframe_records: [row] }],
    [mlflow, { instances: [row] }],
    [mlflow, { inputs: row }],
    [mlflow, { inputs: Object.fromEntries(columns.map((name, at) => [name, [cells[at]]])) }],
    [mlflow, `${columns.join(',')}\n${cells.join(',')}\n`],
    // Tensors that the model does not have are refused.
    ...(Object.keys(others).length > 0 ? [] : [tensors(row)]),
  ]
}

const send = (path: string, body: unknown) =>
  api.call('POST', path, {
    type: typeof body === 'string' ? 'text/csv' : 'application/json',
    body: typeof body === 'string' ? body : JSON.stringify(body),
  })

test.each(forms('Age', 30))('%s says which column %j lacks, and which was meant', async (path, body) => {
  const answer = await send(path, body)
  expect(answer.status).toBe(422)
  expect(JSON.stringify(answer.body)).toMatch(/rename \\"Age\\" to \\"age\\"|did you mean \\"age\\"/)
})

test.each(forms('age', null))('%s takes a missing value: %j', async (path, body) => {
  expect((await send(path, body)).status).toBe(200)
})

test.each(forms('age', 30, { id: 7 }))(
  '%s leaves out a column that the model never saw: %j',
  async (path, body) => {
    expect((await send(path, body)).status).toBe(200)
  },
)

test.each(forms(null, null))('%s takes a row without a nullable column: %j', async (path, body) => {
  expect((await send(path, body)).status).toBe(200)
})

test.each<Form>([
  ...forms(null, null, { id: 7 }),
  [ours, { rows: [{ limit: 2 }, { id: 1 }] }],
  [v2, { inputs: [tensor('id', 1)] }],
])('%s refuses an absent column next to an unknown key: %j', async (path, body) => {
  expect((await send(path, body)).status).toBe(422)
})

test.each([
  [ours, '{"rows":[{"age":DEEP}]}'],
  [mlflow, '{"inputs":DEEP}'],
  [mlflow, '{"instances":[[NaN,1]],"params":{"a":DEEP}}'],
  [v2, '{"inputs":[{"name":"age","shape":[1],"datatype":"FP64","data":DEEP}]}'],
  ['/v2/repository/index', '{"ready":DEEP}'],
  ['/api/v1/models/model/batch-predict', '{"dataset":DEEP}'],
])('%s refuses deeply nested JSON: %s', async (path, template) => {
  for (const deep of [
    '['.repeat(6_000) + ']'.repeat(6_000),
    `${'{"a":'.repeat(6_000)}1${'}'.repeat(6_000)}`,
  ]) {
    const answer = await api.call('POST', path, {
      type: 'application/json',
      body: template.replace('DEEP', deep),
    })
    expect(answer.status).toBe(400)
    expect(JSON.stringify(answer.body)).toContain('nested more than 500 levels deep')
  }
})
