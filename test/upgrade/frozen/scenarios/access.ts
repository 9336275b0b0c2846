import { deepStrictEqual, ok } from 'node:assert/strict'
import { ApiClient } from '../../../support/api-client.ts'
import { until } from '../../../support/until.ts'
import { finish, get, post, type Scenario } from '../scenario.ts'

const secret = 'fetched-at-run-time'
// The document holds the secret only in reverse, because viewers can read documents.
const sensitiveDocument = `
name: sensitive
dag:
  operator_details:
    login:
      algo_name: python
      sensitive: true
      params:
        outputs: []
        code: 'def run(inputs, params, ctx): ctx.value("ticket", "emit-nur-ta-dehctef"[::-1])'
`

async function createToken(admin: ApiClient, wish: object): Promise<string> {
  return (await admin.json<{ secret: string }>('POST', '/api/v1/tokens', JSON.stringify(wish))).secret
}

async function fetchStatus(api: ApiClient, method: string, path: string): Promise<number> {
  const response = await api.request(
    method,
    path,
    ['POST', 'PUT', 'PATCH'].includes(method) ? '{}' : undefined,
  )
  await response.body?.cancel()
  return response.status
}

const account = { username: 'analyst', password: 'a long enough phrase' }

export const tokens: Scenario = {
  async leave({ api }) {
    await post(api, 'users', { ...account, role: 'editor' })
    const secrets = [
      await createToken(api, { name: 'reader', scopes: ['read'] }),
      await createToken(api, { name: 'runner', scopes: ['read', 'run'] }),
      await createToken(api, { name: 'manager', scopes: ['read', 'run', 'admin'] }),
      (await post(api, 'auth/login', account)).token,
    ]
    return { secrets }
  },
  async check({ api: admin }, { secrets }) {
    const statuses = secrets.map((token) => {
      const api = new ApiClient(admin.url, token)
      return Promise.all([
        fetchStatus(api, 'GET', '/api/v1/runs'),
        fetchStatus(api, 'POST', '/api/v1/dags/missing/runs'),
        fetchStatus(api, 'GET', '/api/v1/users'),
      ])
    })
    deepStrictEqual(await Promise.all(statuses), [
      [200, 403, 403],
      [200, 404, 403],
      [200, 404, 200],
      [200, 404, 403],
    ])
    await post(admin, 'auth/login', account)
  },
}

export const predictionToken: Scenario = {
  leave: async ({ api }) => ({ token: await createToken(api, { name: 'shop', models: ['upgrade-own'] }) }),
  async check({ api }, { token }) {
    const shop = new ApiClient(api.url, token)
    await until(() => post(shop, 'models/upgrade-own/predict', { rows: [{ age: 20 }] }))
    deepStrictEqual(await fetchStatus(shop, 'POST', '/api/v1/models/served/predict'), 403)
    deepStrictEqual(await fetchStatus(shop, 'GET', '/api/v1/runs'), 403)
  },
}

export const sensitiveRun: Scenario = {
  async leave({ api }) {
    const { id } = await finish(api, await api.submit(sensitiveDocument))
    return { id, token: await createToken(api, { name: 'viewer', role: 'viewer', scopes: ['read'] }) }
  },
  async check({ api }, { id, token }) {
    const path = `runs/${id}/operators/login`
    deepStrictEqual((await get(api, path)).values, { ticket: secret })
    const shown = await get(new ApiClient(api.url, token), path)
    ok(shown.values_hidden === true && !JSON.stringify(shown).includes(secret), 'a viewer sees the value')
  },
}
