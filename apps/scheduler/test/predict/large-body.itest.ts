/** Bodies whose reading would hold up everybody else are read by whoever does that beside the event loop. */
import type { Store } from '@celeriac/core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { readRows, type BodyFormat } from '../../../../packages/serving/src/rows/read-rows.ts'
import { fakePredictions, signatureOf } from '../../../../packages/serving/test/gateway/fake-predictions.ts'
import { startApi, type Harness } from '../api/api-harness.ts'

const signature = signatureOf('age')
const read: BodyFormat[] = []
const service = fakePredictions()
let api: Harness
beforeAll(async () => {
  const rowReader = {
    read: (job: Parameters<typeof readRows>[0]) => {
      read.push(job.format)
      return Promise.resolve(readRows(job))
    },
  }
  const predict: typeof service.predict = async (query) => {
    const given = await query.rowsFor?.(signature)
    const rows = given?.texts.map((text) => JSON.parse(text) as number[]) ?? query.rows
    return service.predict({ ...query, rows })
  }
  api = await startApi({ store: {} as Store, predictions: { ...service, rowReader, predict } })
})
afterAll(() => api.close())

/** A thousand rows of one number with so many digits, in every form. */
function bodies(digits: number): [BodyFormat, path: string, type: string, body: string][] {
  const cells = Array<string>(1_000).fill(`0.${'3'.repeat(digits)}`)
  const listed = cells.join(',')
  return [
    ['rows', '/api/v1/models/m/predict', 'application/json', `{"rows":[{"age":${cells.join('},{"age":')}}]}`],
    ['invocation', '/invocations?model=m', 'application/json', `{"inputs":{"age":[${listed}]}}`],
    ['csv', '/invocations?model=m', 'text/csv', `age\n${cells.join('\n')}\n`],
    [
      'tensors',
      '/v2/models/m/infer',
      'application/json',
      `{"inputs":[{"name":"age","shape":[1000],"datatype":"FP64","data":[${listed}]}]}`,
    ],
  ]
}

test.each(bodies(80))('%s of a large body are read beside the rest', async (format, path, type, body) => {
  read.length = 0
  expect((await api.call('POST', path, { type, body })).status).toBe(200)
  expect(read).toEqual([format])
  expect(service.asked.at(-1)!.rows).toEqual(Array(1_000).fill([1 / 3]))
})

test.each(bodies(8))('%s of a small body are read at once', async (_format, path, type, body) => {
  read.length = 0
  expect((await api.call('POST', path, { type, body })).status).toBe(200)
  expect([read, service.asked.at(-1)!.rows.length]).toEqual([[], 1_000])
})
