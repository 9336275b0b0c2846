/** Pages of other origins, as browsers ask for them. */
import { AppError } from '@celeriac/core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { originsSetting } from '../../src/http/cors.ts'
import { startApi, token, type Harness } from './api-harness.ts'
import { fakePredictions } from '../../../../packages/serving/test/gateway/fake-predictions.ts'

const page = 'http://localhost:3000'
const overload = new AppError('PREDICT_SHED', 'too many wait')
let api: Harness
beforeAll(async () => {
  api = await startApi({
    corsOrigins: [page, 'https://app.example'],
    predictions: { ...fakePredictions(), overload: (name) => (name === 'busy' ? overload : null) },
  })
})
afterAll(() => api.close())

const preflight = (origin: string, harness = api): Promise<Response> =>
  fetch(`${harness.url}/api/predict`, {
    method: 'OPTIONS',
    headers: {
      origin,
      'access-control-request-method': 'POST',
      'access-control-request-headers': 'authorization,content-type',
    },
  })
const allowed = 'access-control-allow-origin'

test('a page of an allowed origin may ask, without a token at first', async () => {
  const { status, headers } = await preflight(page)
  expect([status, headers.get(allowed)]).toEqual([204, page])
  expect(headers.get('access-control-allow-methods')).toContain('POST')
  expect(headers.get('access-control-allow-headers')).toBe('authorization,content-type')
  expect(headers.get('vary')).toContain('Origin')
})

test.each([
  ['an answer', '/api/v1/models/m/predict', token, 200],
  ['an error', '/api/v1/models/m/predict', null, 401],
  ['the refusal of an overloaded model', '/api/v1/models/busy/predict', token, 503],
])('the page may read %s', async (_what, path, given, status) => {
  const answer = await api.call('POST', path, {
    token: given,
    type: 'application/json',
    headers: { origin: page },
    body: '{"rows":[{"age":1}]}',
  })
  expect([answer.status, answer.headers.get(allowed)]).toEqual([status, page])
  expect(answer.headers.get('access-control-expose-headers')).toContain('X-Model-Version')
})

test('pages of other origins are told nothing, and those of none are answered as ever', async () => {
  for (const origin of ['http://localhost:3001', 'https://localhost:3000', 'null']) {
    const { status, headers } = await preflight(origin)
    expect([status, headers.get(allowed)]).toEqual([401, null])
  }
  expect((await api.call('GET', '/healthz')).headers.get(allowed)).toBeNull()
})

test('nobody is allowed unless a setting says so, and everybody if it says that', async () => {
  const [none, all] = await Promise.all([[], ['*']].map((corsOrigins) => startApi({ corsOrigins })))
  expect((await preflight(page, none)).status).toBe(401)
  expect((await preflight(page, all)).headers.get(allowed)).toBe('*')
  await Promise.all([none!.close(), all!.close()])
})

test.each([
  ['*', ['*']],
  ['', []],
  ['HTTP://LocalHost:3000/, https://app.example:443', ['http://localhost:3000', 'https://app.example']],
  [['http://[::1]:80'], ['http://[::1]']],
])('the setting %j is understood', (given, origins) => {
  expect(originsSetting().parse(given)).toEqual(origins)
})

test.each(['localhost:3000', 'https://app.example/page', 'https://*.example', 'null', 'ftp://a.example'])(
  'the setting %s is refused',
  (given) => {
    expect(originsSetting().safeParse(given).success).toBe(false)
  },
)
