import { deepStrictEqual } from 'node:assert/strict'
import type { ApiClient } from '../support/api-client.ts'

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

const fanOut = `
name: fan-out
dag:
  operator_details:
    each: {algo_name: algo_local_test_sleep, params: {seconds: 0}, for_each: [1, 2, 3]}
`

export async function registerFanOut(api: ApiClient): Promise<void> {
  await api.json('POST', '/api/v1/dags', fanOut, 'application/yaml')
}

/** Returns the id of the run. */
export async function runFanOut(api: ApiClient): Promise<string> {
  const { id } = await api.json<{ id: string }>('POST', '/api/v1/dags/fan-out/runs', '{}')
  const { operators } = await api.waitFor(id, ['succeeded'])
  deepStrictEqual(operators[0].metrics['items'], 3)
  return id
}
