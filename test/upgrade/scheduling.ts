import { deepStrictEqual } from 'node:assert/strict'
import type { ApiClient } from '../support/api-client.ts'
import { readNumber, thisVersion, type Version } from './version.ts'

const document = `
name: upgrade-scheduling
pool: production
priority: 60
parameters: {data: {type: integer, default: 7}}
dag:
  operator_list: [read, pass]
  operator_rels:
    read: [{target: pass, source_index: 0, target_index: 0}]
  operator_details:
    read: {algo_name: algo_local_read_file, params: {data_id: '\${{ parameters.data }}'}, cache: true}
    pass: {algo_name: algo_local_pass_through}
`

/** Runs a document with a pool, a priority, a parameter and the cache on the data set 7, and gives the id of the run. */
export async function runWithScheduling(api: ApiClient): Promise<string> {
  await api.json('PATCH', '/api/v1/pools/production', '{"weight":3}')
  const { id } = await api.submit(document)
  await api.waitFor(id, ['succeeded'])
  return id
}

/** A data set that the old version stored has a key in the cache like any other. */
export async function cacheOldData(api: ApiClient, old: Version): Promise<void> {
  const first = await runWithScheduling(api)
  const second = await runWithScheduling(api)
  const readReuse = async (id: string) => (await api.json('GET', `/api/v1/runs/${id}`)).operators[0].reuse
  // An old entry is valid until the Python package changes, as it does with each version number. A miss can name a run too.
  const { kind, run } = await readReuse(first)
  const isOldEntry = kind === 'hit' && readNumber(old) === readNumber(thisVersion)
  deepStrictEqual(await readReuse(second), { kind: 'hit', run: isOldEntry ? run : first })
}
