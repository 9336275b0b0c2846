import { rejects } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { expect } from 'vitest'
import type { ApiClient } from '../support/api-client.ts'
import { root } from '../support/processes.ts'
import { until } from '../support/until.ts'

const name = 'upgrade-replay'
const document = `
name: ${name}
dag:
  operator_rels:
    read: [{ target: fill, source_index: 0, target_index: 0 }]
    fill: [{ target: encode, source_index: 0, target_index: 0 }]
    encode: [{ target: train, source_index: 0, target_index: 0 }]
    train: [{ target: deploy, source_index: 0, target_index: 0 }]
  operator_details:
    read: { algo_name: algo_local_read_file, params: { data_id: 81 } }
    fill: { algo_name: algo_local_fill_missing, params: { columns: [size] } }
    encode: { algo_name: algo_local_one_hot }
    train: { algo_name: algo_local_model_2c_l, params: { y_col: late } }
    deploy: { algo_name: algo_local_model_deploy, params: { name: ${name}, sample_rows: 2 } }
`
const lines = Array.from(
  { length: 60 },
  (_, n) => `${['Oslo', 'Lima', 'Pune'][n % 3]},${n % 7},${Number(n % 3 === 0 || n % 7 > 4)}`,
)

interface Request {
  readonly path: string
  readonly headers: Record<string, string>
  /** One character per byte. */
  readonly body: string
}
export interface Exchange extends Request {
  readonly status: number
  readonly predictions: unknown
}

async function send({ url, token }: Pick<ApiClient, 'url' | 'token'>, request: Request): Promise<Exchange> {
  const response = await fetch(url + request.path, {
    method: 'POST',
    headers: { ...request.headers, authorization: `Bearer ${token}` },
    body: Buffer.from(request.body, 'latin1'),
  })
  const { status, headers } = response
  const bytes = Buffer.from(await response.arrayBuffer())
  const jsonBytes = Number(headers.get('inference-header-content-length') ?? bytes.length)
  const body = JSON.parse(bytes.toString('utf8', 0, jsonBytes))
  if (status !== 200) return { ...request, status, predictions: null }
  // MLflow's callers hand the whole body to pandas, so it must not gain a key.
  const scored = request.path.endsWith('invocations') ? body : (body.predictions ?? body.outputs)
  return { ...request, status, predictions: JSON.stringify(scored) + bytes.toString('hex', jsonBytes) }
}

/** Has the old release deploy a model, and records its answers to clean and messy requests in every protocol. */
export async function recordPredictions(old: ApiClient): Promise<readonly Exchange[]> {
  await old.json(
    'POST',
    `/api/v1/datasets?id=81&name=${name}`,
    `city,size,late\n${lines.join('\n')}\n`,
    'text/csv',
  )
  await old.waitFor((await old.submit(document)).id, ['succeeded'])
  await until(() => old.json('POST', `/api/v1/models/${name}/predict`, '{"rows":[{"city":"Oslo","size":1}]}'))
  const python = process.env['CELERIAC_PYTHON'] ?? join(root, '.venv/bin/python')
  const printed = execFileSync(python, [join(import.meta.dirname, 'prediction_requests.py'), name], {
    encoding: 'utf8',
  })
  const exchanges: Exchange[] = []
  for (const request of JSON.parse(printed)) exchanges.push(await send(old, request))
  expect(exchanges.map(({ status }) => status)).toEqual(expect.arrayContaining([200, 422]))
  return exchanges
}

export async function replayPredictions(
  now: Pick<ApiClient, 'url' | 'token'>,
  exchanges: readonly Exchange[],
): Promise<void> {
  for (const exchange of exchanges) expect(await send(now, exchange)).toEqual(exchange)
}

/** The old release's model gets a log and a live error. Once a private team owns it, no other team's run reads the log. */
export async function logOldModel(now: ApiClient): Promise<void> {
  const path = `/api/v1/models/${name}`
  const submit = (algorithm: string) =>
    now.submit(`
name: upgrade-log
dag:
  operator_details:
    log: { algo_name: ${algorithm}, params: { model: ${name} } }
`)
  await now.json('PUT', `${path}/log`, '{"key":"order"}')
  // The gateway logs from the moment at which it has heard of the setting.
  await until(async () => {
    await now.json('POST', `${path}/predict`, '{"rows":[{"order":7,"city":"Oslo","size":1}]}')
    const receipt = await now.json('POST', `${path}/labels`, '{"labels":[{"key":7,"label":1}]}')
    expect(receipt.unknown).not.toBe(1)
  })
  await now.waitFor((await submit('monitor_model')).id, ['succeeded'])
  // The prediction may have been sent more than once, and the label matches only the last.
  expect(await now.json('GET', `${path}/days`)).toMatchObject({ days: [{ labels: 1 }] })

  await now.json('PUT', '/api/v1/teams/vault', '{"private":true}')
  await now.json('POST', '/api/v1/teams/vault/moves', JSON.stringify({ objects: [{ kind: 'model', name }] }))
  for (const algorithm of ['read_predictions', 'monitor_model']) await rejects(submit(algorithm), /private/)
  await now.json('PUT', '/api/v1/teams/vault', '{"private":false}')
}
