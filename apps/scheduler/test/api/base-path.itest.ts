import { createClient } from '@celeriac/client'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { chainDocument, startApi, token, type Harness } from './api-harness.ts'
import { finishRun } from './finish-run.ts'

const basePath = '/ml/prod'
let api: Harness
beforeAll(async () => {
  api = await startApi({ basePath, isBehindProxy: true })
  await api.engine.start()
})
afterAll(() => api.close())

test.each([basePath, ''])(
  'URLs in answers have the base path, if the proxy passes on "%s"',
  async (prefix) => {
    const options = { type: 'application/yaml', body: chainDocument(['a']) }
    const { headers, body } = await api.call('POST', `${prefix}/api/v1/runs`, options)
    expect(headers.get('location')).toBe(`${basePath}/api/v1/runs/${body.id}`)
    expect((await api.call('GET', `${prefix}/api/openapi.json`)).body.servers[0].url).toBe(basePath)
    const callback = await api.call('GET', `${prefix}/api/sso/callback`)
    expect(callback.headers.get('location')).toBe(`${basePath}/sign-in#sso=`)
  },
)

test("the client works under the base path, and a task's output URL leads to the output", async () => {
  const id = await finishRun(api)
  const task = await createClient({ server: `${api.url}${basePath}/`, token }).getTask(id)
  const { url } = task.result.outputs[0]
  expect([url.startsWith(`${basePath}/api/v1/`), (await api.call('GET', url)).status]).toEqual([true, 200])
})

test('a path that only starts like the base path is not below it', async () => {
  const { status, body } = await api.call('GET', `${basePath}uction/api/v1/runs`)
  expect([status, body.detail]).toEqual([404, expect.stringContaining(`must end in ${basePath}`)])
  expect((await api.call('GET', `${basePath}${basePath}/api/v1/runs`)).status).toBe(404)
})

test.each([basePath, ''])(
  'probes need no token at "%s", but metrics do, even from loopback',
  async (prefix) => {
    const statusOf = async (path: string) => (await api.call('GET', prefix + path, { token: null })).status
    for (const path of ['/healthz', '/readyz']) expect(await statusOf(path)).toBe(200)
    for (const path of ['/metrics', '/metrics/', '/Metrics']) expect(await statusOf(path)).toBe(401)
    expect((await api.call('GET', `${prefix}/metrics`)).status).toBe(200)
  },
)

test('the cookie is limited to the base path, and that of another installation is ignored', async () => {
  const { headers } = await api.call('POST', `${basePath}/api/v1/auth/session`, {
    token: null,
    type: 'application/json',
    body: JSON.stringify({ token }),
    headers: { 'x-celeriac-console': '1', 'sec-fetch-site': 'same-origin', 'x-forwarded-proto': 'https' },
  })
  const given = headers.get('set-cookie')!
  expect(given).toMatch(/^__Secure-celeriac_session_\d+_ml_prod=[\w-]+; Path=\/ml\/prod; .*; Secure$/)
  const cookie = `__Host-celeriac_session_${new URL(api.url).port}=other; ${given.split(';')[0]}`
  expect((await api.call('GET', '/api/v1/auth/me', { token: null, headers: { cookie } })).status).toBe(200)
})
