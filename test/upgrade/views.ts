import { deepStrictEqual } from 'node:assert/strict'
import type { ApiClient } from '../support/api-client.ts'

/** With it, a worker commits a view wherever it is allowed to. */
export const eagerViews = { CELERIAC_LARGE_TABLE_ROWS: '1' }

const document = `
name: views
dag:
  operator_rels: { read: [scale], scale: [describe] }
  operator_details:
    read: { algo_name: read_file, params: { data_id: 7 } }
    scale: { algo_name: standardize, params: { columns: [a] } }
    describe: { algo_name: describe }
`

/** Runs a preparation step on a new worker just after an old one has stopped. The old one reads views, so it must not hold them back. */
export async function runWithViews(api: ApiClient): Promise<string> {
  const { id } = await api.waitFor((await api.submit(document)).id, ['succeeded'])
  for (const operator of ['read', 'scale']) {
    const output = await api.json('GET', `/api/v1/runs/${id}/operators/${operator}/outputs/0`)
    deepStrictEqual(output.is_view, true, `${operator} has committed a view`)
  }
  return id
}
