import { rejects } from 'node:assert/strict'
import { expect } from 'vitest'
import { ApiClient } from '../../../support/api-client.ts'
import { until } from '../../../support/until.ts'
import type { Scenario } from '../scenario.ts'

const documentOf = (name: string, operator: string): string => `
name: ${name}
description: Loads the orders.
owner: data-team
tags: [sales]
dag:
  operator_details:
    only: ${operator}
`
const sleep = '{ algo_name: algo_local_test_sleep, params: { seconds: 0 } }'
const failing =
  "{ algo_name: python, retries: 0, params: { outputs: [], code: 'def run(inputs, params): 1 / 0' } }"

async function addEditor(admin: ApiClient, team: string): Promise<string> {
  const username = `${team}-editor`
  const user = JSON.stringify({ username, password: 'a long dummy password' })
  await admin.json('PUT', `/api/v1/teams/${team}`)
  await admin.json('POST', '/api/v1/users', user)
  await admin.json('PUT', `/api/v1/teams/${team}/members/${username}`, '{"role":"editor"}')
  return (await admin.json<{ token: string }>('POST', '/api/v1/auth/login', user)).token
}

/** On a busy machine, a source of the list may not answer in time. The list then says so, and is read again. */
const findFailure = (api: ApiClient, id: string, query = '') =>
  until(async () => {
    const { items, unknown } = await api.json('GET', `/api/v1/attention${query}`)
    expect(unknown.filter(({ source }) => source === 'runs')).toEqual([])
    return items.find((item) => item.run_id === id)
  })

/** Two teams, a renamed and archived DAG of one of them, a dry run and an acknowledged failure. */
export const catalog: Scenario = {
  async leave({ api: old }) {
    const [ownerToken, otherToken] = [await addEditor(old, 'risk'), await addEditor(old, 'growth')]
    await old.json('POST', '/api/v1/dags?comment=First', documentOf('orders', sleep), 'application/yaml')
    await old.json(
      'POST',
      '/api/v1/teams/risk/moves',
      '{"objects":[{"kind":"dag","name":"orders"},{"kind":"queue","name":"risk"}]}',
    )
    await old.json('POST', '/api/v1/dags/orders/rename', '{"name":"sales"}')
    await old.json('POST', '/api/v1/dags/sales/archive', '{}')

    const dryRun = await old.json<{ id: string }>(
      'POST',
      '/api/v1/runs?dry_run=true&numbered=false',
      documentOf('tried', sleep),
      'application/yaml',
    )
    await old.waitFor(dryRun.id, ['succeeded'])
    const failed = await old.waitFor((await old.submit(documentOf('broken', failing))).id, ['failed'])
    const item = await until(async () => (await findFailure(old, failed.id)).id)
    await old.json('PUT', `/api/v1/attention/${item}/acknowledgement`, '{}')

    return { ownerToken, otherToken, failedId: failed.id }
  },
  async check({ api: now }, { ownerToken, otherToken, failedId }) {
    expect(await findFailure(now, failedId)).toBeUndefined()
    expect(await findFailure(now, failedId, '?acknowledged=true')).toHaveProperty('acknowledgement')
    const [owner, other] = [new ApiClient(now.url, ownerToken), new ApiClient(now.url, otherToken)]
    await rejects(owner.json('POST', '/api/v1/dags/sales/runs', '{}'), /archived/)
    await rejects(other.json('POST', '/api/v1/dags/sales/restore'), /belongs to the team risk/)
    await owner.json('POST', '/api/v1/dags/sales/restore')
    // The former name still finds the DAG.
    const { id } = await owner.json('POST', '/api/v1/dags/orders/runs', '{}')
    expect(await now.waitFor(id, ['succeeded'])).toMatchObject({ team: 'risk' })
    await now.json('PUT', '/api/v1/teams/risk', '{"private":true}')
    await rejects(other.json('GET', '/api/v1/dags/orders'), /private/)
    await owner.json('GET', '/api/v1/dags/orders')
    await now.json('PUT', '/api/v1/teams/risk', '{"private":false}')
  },
}
