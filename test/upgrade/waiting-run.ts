import { deepStrictEqual } from 'node:assert/strict'
import { expect } from 'vitest'
import { ApiClient } from '../support/api-client.ts'
import { until } from '../support/until.ts'
import { leaveFrame } from './frames.ts'
import { leaveFloats } from './values.ts'
import type { Version } from './version.ts'

const child = `
name: upgrade-child
schedule: { after: [{ dataset: 7 }] }
dag:
  operator_details:
    ask: { wait: { approval: { message: 'Go on?' } } }
`

const parent = `
name: upgrade-parent
pool: research
timeout: 1d
dag:
  operator_rels: { read: [keep, scale], scale: [describe] }
  operator_details:
    read: { algo_name: read_file, params: { data_id: 7 }, cache: true }
    keep: { algo_name: write_dataset, params: { id: 8, name: written } }
    scale: { algo_name: standardize }
    describe: { algo_name: describe }
    each: { algo_name: algo_local_test_sleep, params: { seconds: 0 }, for_each: [1, 2] }
    child: { run: upgrade-child }
    last: { algo_name: algo_local_test_sleep, params: { seconds: 0, lines: '\${{ operators.read.rows }}' }, depends_on: child }
`

/**
 * Has a user leave an annotated run whose child waits for approval, beside items, a written data set, a pool and a schedule
 * on an event. The returned function checks that another version shows all this, finishes both runs and returns their ids.
 */
export async function leaveWaitingRun(
  old: ApiClient,
  version: Version,
): Promise<(now: ApiClient) => Promise<string[]>> {
  const account = { username: 'analyst', password: 'a long enough phrase' }
  await old.json('POST', '/api/v1/users', JSON.stringify({ ...account, role: 'editor' }))
  await old.json('PATCH', '/api/v1/pools/research', '{"weight":2}')
  const { token } = await old.json('POST', '/api/v1/auth/login', JSON.stringify(account))
  const user = new ApiClient(old.url, token)
  await user.json('POST', '/api/v1/dags', child, 'application/yaml')
  const { id } = await user.submit(parent)
  await user.json('PATCH', `/api/v1/runs/${id}/annotations`, '{"add_tags":["baseline"],"note":"Keep it."}')
  const childId = await until(async () => {
    const open = (await user.run(id)).operators.filter(({ state }) => state !== 'succeeded')
    deepStrictEqual(
      open.map((operator) => operator.id),
      ['child', 'last'],
      JSON.stringify(open),
    )
    return (await user.json('GET', '/api/v1/approvals')).items[0].run_id
  })
  const checkFrame = await leaveFrame(old, version)
  const paths = [
    'approvals',
    'datasets/8/preview',
    'schedules/upgrade-child',
    `runs/${id}/annotations`,
    `runs/${id}/operators/each/items`,
  ]
  const read = (api: ApiClient) => Promise.all(paths.map((path) => api.json('GET', `/api/v1/${path}`)))
  const written = await read(user)
  const checkFloats = await leaveFloats(old, version)

  return async ({ url }) => {
    const now = new ApiClient(url, token)
    expect(await read(now)).toMatchObject(written)
    // The old worker may have committed this table as a view, which nobody has read yet.
    const { rows } = await until(() =>
      now.json('GET', `/api/v1/runs/${id}/operators/scale/outputs/0/rows?limit=3`),
    )
    deepStrictEqual(rows.length, 3)
    const findItem = async () =>
      (await now.json('GET', '/api/v1/attention')).items.find((item) => item.run_id === childId)
    await now.json('PUT', `/api/v1/attention/${(await findItem()).id}/acknowledgement`, '{}')
    expect(await findItem()).toBeUndefined()
    await now.json('POST', `/api/v1/runs/${childId}/operators/ask/approve`, '{}')
    await now.waitFor(id, ['succeeded'])
    return [id, childId, await checkFrame(now), ...(await checkFloats(now))]
  }
}
