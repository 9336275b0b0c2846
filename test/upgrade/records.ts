/** Releases after 0.4.0 keep records on which later runs, schedules and models depend. */
import { expect } from 'vitest'
import type { ApiClient } from '../support/api-client.ts'
import { until } from '../support/until.ts'
import { hasLocks, type Version } from './version.ts'

type Check = (now: ApiClient) => Promise<void>

const get = (api: ApiClient, path: string) => api.json('GET', `/api/v1/${path}`)
const post = (api: ApiClient, path: string, body = {}) =>
  api.json('POST', `/api/v1/${path}`, JSON.stringify(body))
const postDocument = (api: ApiClient, path: string, document: object) =>
  api.json('POST', `/api/v1/${path}`, JSON.stringify(document), 'application/yaml')
const finish = (api: ApiClient, { id }) => api.waitFor(id, ['succeeded'])
const read = { algo_name: 'read_file', params: { dataset: 'kept' } }
const documentOf = (name: string, operators: object, edges = {}) => ({
  name: `kept-${name}`,
  edition: 2027,
  dag: { operator_rels: edges, operator_details: operators },
})

/** The returned function checks that this version shows the old release's records, and goes on from them. */
export async function leaveRecords(old: ApiClient, version: Version): Promise<Check> {
  for (const length of [50, 400]) {
    const rows = Array.from({ length }, (_, n) => `${n},${n * 2}\n`).join('')
    await old.json('POST', '/api/v1/datasets?id=90&name=kept&replace=true', `a,b\n${rows}`, 'text/csv')
  }
  const checks = [
    await leaveScheduledRuns(old),
    await leaveHeldFiring(old),
    await leaveStaleRun(old),
    await leaveLoggedModel(old),
    ...(hasLocks(version) ? [await leaveBandedModel(old)] : []),
  ]
  await post(old, 'worker-pauses', { kind: 'label', name: 'rack=7', reason: 'repairs' })
  await old.json('PUT', '/api/v1/teams/sealed', '{"private":true}')
  const readAll = async (api: ApiClient) => ({
    files: (await get(api, 'datasets/kept')).files,
    pauses: (await get(api, 'worker-pauses')).items,
    team: (await get(api, 'teams')).items.find(({ name }) => name === 'sealed'),
  })
  const written = await readAll(old)
  expect(written).toMatchObject({
    files: [{ rows: 400 }, { rows: 50 }],
    pauses: [{ reason: 'repairs' }],
    team: { private: true },
  })
  return async (now) => {
    expect(await readAll(now)).toMatchObject(written)
    await now.json('DELETE', '/api/v1/teams/sealed')
    for (const check of checks) await check(now)
  }
}

/** Leaves two years of a follower, the first of which the old release lists as out of date. */
async function leaveStaleRun(old: ApiClient): Promise<Check> {
  const yearly = { cron: '0 0 1 1 *' }
  await postDocument(old, 'dags', { ...documentOf('years', { read }), schedule: yearly })
  const schedule = { ...yearly, after: [{ dag: 'kept-years' }] }
  await postDocument(old, 'dags', { ...documentOf('sums', { read }), schedule })
  const backfill = async (api: ApiClient, dag: string, from: string, to = from) => {
    const { items } = await post(api, `dags/kept-${dag}/backfill`, { from, to, reprocess: 'all' })
    for (const { run_id: id } of items) await finish(api, { id })
  }
  const countStale = async (api: ApiClient) =>
    (await get(api, 'attention')).items.find(({ kind }) => kind === 'stale_runs')?.count
  for (const dag of ['years', 'sums']) await backfill(old, dag, '2023-01-01', '2024-01-01')
  await backfill(old, 'years', '2023-01-01')
  expect(await countStale(old)).toBe(1)
  return async (now) => {
    expect(await countStale(now)).toBe(1)
    await backfill(now, 'years', '2024-01-01')
    expect(await countStale(now)).toBe(2)
    for (const { new_run_id: id } of (await post(now, 'repairs')).items) await finish(now, { id })
    expect(await countStale(now)).toBeUndefined()
  }
}

/** Leaves a last value, the history of an output, and a run that is doubtful because its input has not changed. */
async function leaveScheduledRuns(old: ApiClient): Promise<Check> {
  const since = { algo_name: 'last_value', params: { operator: 'read', name: 'rows', default: 0 } }
  await postDocument(old, 'dags', { ...documentOf('feed', { read, since }), schedule: '0 0 1 1 *' })
  const fire = async (api: ApiClient, count: number) => {
    await api.json('POST', '/api/v1/schedules/kept-feed/trigger')
    const newest = await until(async () => {
      const { items } = await get(api, 'runs?dag=kept-feed')
      expect(items).toHaveLength(count)
      return items[0]
    })
    return (await finish(api, newest)).id
  }
  const requireDoubt = (api: ApiClient, id: string) =>
    until(async () => expect(JSON.stringify(await api.run(id))).toContain('input_unchanged'))
  await fire(old, 1)
  const doubtful = await fire(old, 2)
  await requireDoubt(old, doubtful)
  return async (now) => {
    expect(JSON.stringify(await get(now, 'attention'))).toContain(doubtful)
    const id = await fire(now, 3)
    expect((await get(now, `runs/${id}/operators/since`)).values.result).toBe(400)
    await requireDoubt(now, id)
  }
}

async function leaveHeldFiring(old: ApiClient): Promise<Check> {
  await postDocument(old, 'dags', { ...documentOf('source', { read }), schedule: '0 0 1 1 *' })
  const schedule = { every: 5, after: [{ dag: 'kept-source' }], catch_up: 'all' }
  await postDocument(old, 'dags', { ...documentOf('report', { read }), schedule })
  const readHeldSince = async (api: ApiClient) =>
    (await get(api, 'schedules/kept-report')).waits_for?.held_since
  await until(async () => expect(await readHeldSince(old)).toBeDefined())
  const heldSince = await readHeldSince(old)
  return async (now) => {
    expect(await readHeldSince(now)).toBe(heldSince)
    expect((await get(now, 'runs?dag=kept-report')).items).toEqual([])
    await now.json('PATCH', '/api/v1/schedules/kept-report', '{"enabled":false}')
  }
}

/** Leaves a doubtful version, whose only feature gives its label away, with a prediction log and a live error. */
async function leaveLoggedModel(old: ApiClient): Promise<Check> {
  const train = { algo_name: 'linear_regression', params: { target: 'b' } }
  const deploy = { algo_name: 'deploy', params: { name: 'kept', on_doubt: 'hold' } }
  const training = documentOf('training', { read, train, deploy }, { read: ['train'], train: ['deploy'] })
  await finish(old, await postDocument(old, 'runs', training))
  await old.json('PUT', '/api/v1/models/kept/log', '{"key":"order"}')
  const monitor = { algo_name: 'monitor_model', params: { model: 'kept' } }
  const measure = async (api: ApiClient, order: number) => {
    await post(api, 'models/kept/predict', { rows: [{ order, a: 1 }] })
    await post(api, 'models/kept/labels', { labels: [{ key: order, label: 2 }] })
    await finish(api, await postDocument(api, 'runs', documentOf('monitor', { monitor })))
  }
  const countLabels = async (api: ApiClient) =>
    (await get(api, 'models/kept/days')).days.reduce((sum, { labels }) => sum + labels, 0)
  await measure(old, 1)
  const { doubts } = await get(old, 'models/kept/versions/1')
  expect(doubts).not.toHaveLength(0)
  return async (now) => {
    expect(await get(now, 'models/kept/versions/1')).toMatchObject({ doubts })
    expect(await countLabels(now)).toBe(1)
    await measure(now, 2)
    expect(await countLabels(now)).toBe(2)
  }
}

/** Leaves a model that is served with named bands, and its DAG, which takes a lock. */
async function leaveBandedModel(old: ApiClient): Promise<Check> {
  const operators = {
    read: { ...read, lock: 'kept' },
    bands: { algo_name: 'binning', params: { edges: { a: [99, 299] } } },
    encode: { algo_name: 'one_hot', params: { columns: ['a'] } },
    train: { algo_name: 'linear_regression', params: { target: 'b' } },
    deploy: { algo_name: 'deploy', params: { name: 'banded' } },
  }
  const edges = { read: ['bands'], bands: ['encode'], encode: ['train'], train: ['deploy'] }
  await postDocument(old, 'dags', documentOf('bands', operators, edges))
  const train = async (api: ApiClient) => finish(api, await post(api, 'dags/kept-bands/runs'))
  const requireMeans = async (api: ApiClient) => {
    const rows = [{ a: 99 }, { a: 100 }, { a: 300 }]
    const { predictions } = await post(api, 'models/banded/predict?version=1', { rows })
    // The model answers with the mean of `b` in each band, which is near 100, 400 and 700.
    expect(predictions.map((each) => Math.round(each.predict_result / 100))).toEqual([1, 4, 7])
  }
  await train(old)
  await requireMeans(old)
  return async (now) => {
    await requireMeans(now)
    await train(now)
  }
}
