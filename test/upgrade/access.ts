import { deepStrictEqual, ok } from 'node:assert/strict'
import { ApiClient } from '../support/api-client.ts'
import { until } from '../support/until.ts'
import { hasTeams, type Version } from './version.ts'
import { checkRefusal } from './workflows.ts'

interface OpenApi {
  readonly paths: Record<string, Record<string, { readonly 'x-least-role'?: string }>>
}

const secret = 'fetched-at-run-time'
// The document holds the secret only in reverse, because viewers can read documents.
const sensitiveDocument = `
name: upgrade-sensitive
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

/** Has the old release issue a token of each scope. The returned function checks what they may do on a scheduler. */
export async function leaveTokens(old: ApiClient): Promise<(scheduler: ApiClient) => Promise<void>> {
  const tokens = [
    await createToken(old, { name: 'reader', scopes: ['read'] }),
    await createToken(old, { name: 'runner', scopes: ['read', 'run'] }),
    await createToken(old, { name: 'manager', scopes: ['read', 'run', 'admin'] }),
  ]
  const check = async ({ url }: ApiClient): Promise<void> => {
    const statuses = tokens.map((token) => {
      const api = new ApiClient(url, token)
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
    ])
  }
  await check(old)
  return check
}

/** Has the old release issue a token for one model. The returned function checks that a scheduler keeps it to that. */
export async function leavePredictionToken(old: ApiClient): Promise<(scheduler: ApiClient) => Promise<void>> {
  const token = await createToken(old, { name: 'shop', models: ['upgrade-own'] })
  return async ({ url }) => {
    const shop = new ApiClient(url, token)
    await until(() => shop.json('POST', '/api/v1/models/upgrade-own/predict', '{"rows":[{"age":20}]}'))
    deepStrictEqual(await fetchStatus(shop, 'POST', '/api/v1/models/served/predict'), 403)
    deepStrictEqual(await fetchStatus(shop, 'GET', '/api/v1/runs'), 403)
  }
}

/** A scheduler before 0.4.0 cannot limit a token to models, so it must refuse the token on every route that needs a role. */
export async function refusePredictionToken(old: ApiClient, now: ApiClient): Promise<void> {
  const token = await createToken(now, { name: 'shop', models: ['served'] })
  deepStrictEqual(await fetchStatus(new ApiClient(now.url, token), 'GET', '/api/v1/auth/me'), 200)
  const { paths } = await old.json<OpenApi>('GET', '/api/openapi.json')
  const routes = Object.entries(paths).flatMap(([path, operations]) =>
    Object.entries(operations)
      .filter(([, operation]) => operation['x-least-role'] !== undefined)
      .map(([method]) => [method.toUpperCase(), path.replaceAll(/\{\w+\}/g, 'served')] as const),
  )
  ok(routes.length > 50, `the old scheduler lists only ${routes.length} routes`)
  const shop = new ApiClient(old.url, token)
  for (const [method, path] of routes)
    deepStrictEqual(await fetchStatus(shop, method, path), 403, `${method} ${path} is not forbidden`)
}

export async function registerSensitiveDag(now: ApiClient): Promise<void> {
  await now.json('POST', '/api/v1/dags', sensitiveDocument, 'application/yaml')
}

/**
 * Starts that DAG while the old scheduler owns every partition. A scheduler before 0.4.0 must set the run aside. The returned
 * function checks that the run has ended and that a new scheduler hides its value, and returns the run's id.
 */
export async function leaveSensitiveRun(
  old: ApiClient,
  version: Version,
  output: () => string,
): Promise<(now: ApiClient) => Promise<string>> {
  const viewerToken = await createToken(old, { name: 'viewer', role: 'viewer', scopes: ['read'] })
  const { id } = await old.json<{ id: string }>('POST', '/api/v1/dags/upgrade-sensitive/runs', '{}')
  if (hasTeams(version)) await old.waitFor(id, ['succeeded'])
  else {
    await checkRefusal(old, id, output)
    deepStrictEqual((await old.run(id)).operators[0]?.attempt, 0)
  }
  return async (now) => {
    await now.waitFor(id, ['succeeded'])
    const read = (api: ApiClient) =>
      api.json<{ values?: object; values_hidden?: true }>('GET', `/api/v1/runs/${id}/operators/login`)
    deepStrictEqual((await read(now)).values, { ticket: secret })
    const shown = await read(new ApiClient(now.url, viewerToken))
    ok(shown.values_hidden === true && !JSON.stringify(shown).includes(secret), 'a viewer sees the value')
    return id
  }
}
