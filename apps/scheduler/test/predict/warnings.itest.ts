/** Warnings, declared rules, lists and the log's key, in every protocol and for small and large bodies. */
import type { SignatureColumn } from '@celeriac/contracts'
import type { Store } from '@celeriac/core'
import { createMetrics } from '@celeriac/runtime'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import type { WatchedSignature } from '../../../../packages/serving/src/drift/input-histograms.ts'
import { createGatewayMetrics } from '../../../../packages/serving/src/gateway/metrics.ts'
import { readRows } from '../../../../packages/serving/src/rows/read-rows.ts'
import { startApi, type Harness } from '../api/api-harness.ts'
import { oneModelGateway } from './one-model-gateway.ts'

const tier: SignatureColumn = { name: '等级, tier', type: 'string', nullable: true }
const age: SignatureColumn = { name: 'age', type: 'number', nullable: true }
const stored: WatchedSignature = {
  inputs: [tier, age],
  outputs: [{ name: 'predict_result', type: 'number' }],
  histograms: [
    { name: tier.name, rows: 100, shares: [0.9, 0.1, 0], categories: ['Plus'], rare: ['Max'] },
    {
      name: 'age',
      rows: 100,
      shares: [0.5, 0.5, 0, 0],
      cuts: [40],
      range: { min: 1, max: 80, mean: 40, std: 20, grows: false },
    },
  ],
}
const taking = (...inputs: SignatureColumn[]): WatchedSignature => ({ inputs, outputs: stored.outputs })

const metrics = createMetrics({ processMetrics: false })
let api: Harness
let signature = stored
let changed: string[] | undefined
let scored: unknown[] = []
let logged: unknown[] = []
beforeAll(async () => {
  const predictions = oneModelGateway(
    stored,
    async ({ rows, texts }) => {
      scored = texts?.map((text) => JSON.parse(text)) ?? [...rows]
      const answers = scored.map(() => ({ predict_result: 1 }))
      return { predictions: answers, computeMs: 0, messageRows: 1, ...(changed && { changed }) }
    },
    {
      signatures: { of: () => signature },
      metrics: createGatewayMetrics(metrics),
      rowReader: { read: async (job) => structuredClone(readRows(structuredClone(job))) },
      log: { keyOf: () => 'order', append: ({ keys, requestId }) => void logged.push(keys, requestId) },
    },
  )
  api = await startApi({ store: {} as Store, predictions })
})
beforeEach(() => void ([signature, changed, scored, logged] = [stored, undefined, [], []]))
afterAll(() => api.close())

type Row = Record<string, unknown>
const ours = '/api/v1/models/model/predict'
const mlflow = '/api/v1/models/model/invocations'
const v2 = '/v2/models/model/infer'
const tensor = ([name, value]: [string, unknown]) => ({
  name,
  shape: Array.isArray(value) ? [1, value.length] : [1],
  datatype: typeof value === 'string' ? 'BYTES' : 'FP64',
  data: [value],
})
const csvLine = (cells: unknown[]) =>
  cells.map((cell) => `"${typeof cell === 'string' ? cell : JSON.stringify(cell)}"`).join(',')
const forms: [string, string, (row: Row) => unknown][] = [
  ['rows', ours, (row) => ({ rows: [row] })],
  ['records', mlflow, (row) => ({ dataframe_records: [row] })],
  [
    'columns',
    mlflow,
    (row) => ({ inputs: Object.fromEntries(Object.entries(row).map(([k, v]) => [k, [v]])) }),
  ],
  ['CSV', mlflow, (row) => `${csvLine(Object.keys(row))}\n${csvLine(Object.values(row))}\n`],
  ['tensors', v2, (row) => ({ inputs: Object.entries(row).map(tensor) })],
]
const post = (path: string, body: unknown, padding = 0) =>
  api.call('POST', path, {
    type: typeof body === 'string' ? 'text/csv' : 'application/json',
    body: (typeof body === 'string' ? body : JSON.stringify(body)) + '\n'.repeat(padding),
  })

test('a far number is reported as out_of_range', async () => {
  const { body } = await api.call('POST', ours, {
    type: 'application/json',
    body: JSON.stringify({ rows: [{ [tier.name]: 'Plus', age: 900 }] }),
  })
  expect(body).toMatchObject({
    warnings: [{ code: 'out_of_range', message: expect.stringContaining('range of 1 to 80') }],
  })
})

describe.each(
  forms.flatMap(([name, ...form]) => [0, 66_000].map((bytes) => [name, bytes, ...form] as const)),
)('%s with %i bytes of padding', (_name, padding, path, bodyOf) => {
  const send = (row: Row, query = '') => post(path + query, bodyOf(row), padding)

  test('a rare category gets no warning', async () => {
    const { status, headers, body } = await send({ [tier.name]: 'Max', age: 3 }, '?strict=true')
    expect([status, headers.get('x-prediction-warnings')]).toEqual([200, null])
    expect(JSON.stringify(body)).not.toContain('warnings')
  })

  test('an answer names an unknown category, a missing input and a changed version', async () => {
    changed = ['tzdata is 2, not 1']
    const { headers, body } = await send({ [tier.name]: 'plus ' })
    expect(headers.get('x-prediction-warnings')).toBe(
      'version_changed, unknown_category;input=%E7%AD%89%E7%BA%A7%2C%20tier, missing_input;input=age',
    )
    const warnings = [
      { code: 'version_changed', message: expect.stringContaining('tzdata is 2') },
      { input: tier.name, rows: [0], values: ['plus '], message: expect.stringContaining('mean "Plus"') },
      { code: 'missing_input', input: 'age', rows: [0] },
    ]
    const found = path === v2 ? JSON.parse(body.parameters.warnings) : body.warnings
    expect({ found }).toMatchObject({ found: path === mlflow ? undefined : warnings })
    expect(await metrics.expose()).toMatch(
      /prediction_warnings_total\{model="model",version="1",code="missing_input"/,
    )
  })

  test('a strict request or model refuses instead', async () => {
    const refused = await send({ [tier.name]: 'plus', age: 3 }, '?strict=true')
    expect([refused.status, scored]).toEqual([422, []])
    expect(JSON.stringify(refused.body)).toMatch(/rows\[0\]\.等级.*plus/)
    signature = { ...stored, strict: true }
    expect((await send({ age: 3 }, '?strict=false')).status).toBe(422)
    changed = ['tzdata is 2, not 1']
    expect([(await send({ [tier.name]: 'Plus', age: 3 })).status, logged]).toEqual([422, []])
  })

  test('a far number is named, and only a declared bound refuses it', async () => {
    const row = { [tier.name]: 'Plus', age: 900 }
    signature = { ...stored, strict: true }
    const { status, headers } = await send(row, '?strict=true')
    expect([status, headers.get('x-prediction-warnings')]).toEqual([200, 'out_of_range;input=age'])
    signature = { ...stored, inputs: [tier, { ...age, min: 0, max: 900 }] }
    expect((await send(row)).headers.get('x-prediction-warnings')).toBeNull()
    expect(JSON.stringify((await send({ ...row, age: 901 })).body)).toContain('at most 900')
    expect((await send({ ...row, age: -1 })).status).toBe(422)
  })

  test('declared rules are enforced', async () => {
    signature = taking({ ...tier, categories: ['Plus'] }, { ...age, required: true })
    expect((await send({ [tier.name]: 'Plus' })).status).toBe(422)
    expect((await send({ [tier.name]: 'Max', age: 3 })).status).toBe(422)
    expect((await send({ [tier.name]: 'Plus', age: null })).status).toBe(200)
  })

  test('lists reach the model', async () => {
    signature = taking({ ...age, list: 2 }, { ...age, name: 'lags', list: true })
    await send({ age: [1, 2], lags: [3] })
    expect(scored).toEqual([[[1, 2], [3]]])
    await send({ age: [4, 5] })
    expect(scored).toEqual([[[4, 5], null]])
    expect((await send({ age: [1, 2, 3], lags: [3] })).status).toBe(422)
  })

  test('the key of the log is not an unknown column', async () => {
    const { status, headers } = await send({ order: '007', age: 3 })
    expect([status, scored]).toEqual([200, [[null, 3]]])
    expect(logged).toEqual([['007'], headers.get('x-request-id')])
  })
})

test('a matrix is one vector per row for a model whose only input is a list', async () => {
  signature = taking({ ...age, list: 2 })
  for (const [path, body] of [
    [mlflow, { instances: [[1, 2]] }],
    [mlflow, { inputs: [[[1, 2]]] }],
    [v2, { inputs: [tensor(['x', [1, 2]])] }],
  ] as const)
    expect([(await post(path, body)).status, scored]).toEqual([200, [[[1, 2]]]])
})

test('a key may come beside the tensor of all inputs, and a long key keeps its digits', async () => {
  signature = taking(age, { ...age, name: 'fee' })
  await post(v2, { inputs: [tensor(['order', 'a']), tensor(['x', [1, 2]])] })
  expect([scored, logged[0]]).toEqual([[[1, 2]], ['a']])
  await api.call('POST', ours, { type: 'application/json', body: '{"rows":[{"order":9007199254740993}]}' })
  expect(logged[2]).toEqual(['9007199254740993'])
})
