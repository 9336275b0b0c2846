import { deepStrictEqual } from 'node:assert/strict'
import type { ApiClient } from '../../../support/api-client.ts'
import type { Scenario } from '../scenario.ts'

const documentOf = (model: string): string => `
name: tries-${model}
dag:
  operator_rels: { read: [train], train: [deploy] }
  operator_details:
    read: { algo_name: read_file, params: { data_id: 7 } }
    train: { algo_name: linear_regression, params: { target: b } }
    deploy: { algo_name: deploy, params: { name: ${model} } }
`

async function deployInDraft(api: ApiClient, model: string): Promise<string> {
  const { id } = await api.json<{ id: string }>(
    'POST',
    '/api/v1/runs?draft=true',
    documentOf(model),
    'application/yaml',
  )
  await api.waitFor(id, ['succeeded'])
  return id
}

async function findServedVersion(api: ApiClient, model: string): Promise<number | undefined> {
  const { primary } = await api.json<{ primary: { version: number } | null }>(
    'GET',
    `/api/v1/models/${model}/route`,
  )
  return primary?.version
}

/** Release 0.3.0 serves the only version of a model although it is held, and later ones do not. */
export const heldModel: Scenario = {
  async leave({ api }) {
    await deployInDraft(api, 'served')
    return { served: await findServedVersion(api, 'served') }
  },
  async check({ api }, { served }) {
    for (const model of ['served', 'tried']) await deployInDraft(api, model)
    deepStrictEqual(await findServedVersion(api, 'served'), served, 'the upgrade keeps what is served')
    deepStrictEqual(await findServedVersion(api, 'tried'), undefined, 'a new held version does not serve')
  },
}

const leaking = `
name: tries-sound
dag:
  operator_rels: { read: [label], label: [train], train: [deploy] }
  operator_details:
    read: { algo_name: read_file, params: { data_id: 7 } }
    label: { algo_name: derive, params: { expressions: [{ name: c, expression: a * 2 }] } }
    train: { algo_name: linear_regression, params: { target: c } }
    deploy: { algo_name: deploy, params: { name: sound, on_doubt: hold } }
`

/** A version without recorded doubts counts as sound. */
export const soundModel: Scenario = {
  async leave({ api }) {
    await api.waitFor((await api.submit(documentOf('sound'))).id, ['succeeded'])
    return {}
  },
  async check({ api: now }) {
    await now.waitFor((await now.submit(leaking)).id, ['succeeded'])
    deepStrictEqual(await findServedVersion(now, 'sound'), 1, 'a doubtful version does not displace it')
    const { against_serving: finding } = await now.json<{ against_serving?: { message: string } }>(
      'GET',
      '/api/v1/models/sound/versions/2',
    )
    deepStrictEqual(finding?.message, 'v2 should not serve: it predicts "c", but v1 predicts "b"')
  },
}
