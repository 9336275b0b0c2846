import { deepStrictEqual } from 'node:assert/strict'
import type { ApiClient } from '../support/api-client.ts'
import { hasTeams, type Version } from './version.ts'

const document = `
name: upgrade-values
dag:
  operator_details:
    show:
      algo_name: python
      params:
        outputs: []
        params: { shares: [1.0, 2] }
        code: 'def run(inputs, params, ctx): ctx.value("seen", repr(params["shares"]))'
`

async function readSeen(api: ApiClient, { id }: { readonly id: string }): Promise<string> {
  await api.waitFor(id, ['succeeded'])
  return (await api.json('GET', `/api/v1/runs/${id}/operators/show`)).values.seen
}

/** The returned function checks that the stored version still runs, and that the same text published again keeps 1.0. */
export async function leaveFloats(
  old: ApiClient,
  version: Version,
): Promise<(now: ApiClient) => Promise<string[]>> {
  await old.json('POST', '/api/v1/dags', document, 'application/yaml')
  return async (now) => {
    const stored = await now.json('POST', '/api/v1/dags/upgrade-values/runs', '{}')
    deepStrictEqual(await readSeen(now, stored), hasTeams(version) ? '[1.0, 2]' : '[1, 2]')
    const published = await now.submit(document)
    deepStrictEqual(await readSeen(now, published), '[1.0, 2]')
    return [stored.id, published.id]
  }
}
