import { deepStrictEqual } from 'node:assert/strict'
import type { ApiClient } from '../support/api-client.ts'
import { hasTeams, type Version } from './version.ts'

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

/** Releases before 0.4.0 serve the only version of a model although it is held. Returns the check for after the upgrade. */
export async function leaveHeldModel(
  old: ApiClient,
  version: Version,
): Promise<(now: ApiClient) => Promise<string[]>> {
  const first = await deployInDraft(old, 'served')
  const served = hasTeams(version) ? undefined : 1
  deepStrictEqual(await findServedVersion(old, 'served'), served)
  return async (now) => {
    const later = [await deployInDraft(now, 'served'), await deployInDraft(now, 'tried')]
    deepStrictEqual(await findServedVersion(now, 'served'), served, 'the upgrade keeps what is served')
    deepStrictEqual(await findServedVersion(now, 'tried'), undefined, 'a new held version does not serve')
    return [first, ...later]
  }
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

/** The old release records no doubts, so its version counts as sound. Returns the check for after the upgrade. */
export async function leaveSoundModel(old: ApiClient): Promise<(now: ApiClient) => Promise<string[]>> {
  const first = await old.waitFor((await old.submit(documentOf('sound'))).id, ['succeeded'])
  return async (now) => {
    const second = await now.waitFor((await now.submit(leaking)).id, ['succeeded'])
    deepStrictEqual(await findServedVersion(now, 'sound'), 1, 'a doubtful version does not displace it')
    const { against_serving: finding } = await now.json<{ against_serving?: { message: string } }>(
      'GET',
      '/api/v1/models/sound/versions/2',
    )
    deepStrictEqual(finding?.message, 'v2 predicts "c", but v1 predicts "b"')
    return [first.id, second.id]
  }
}
