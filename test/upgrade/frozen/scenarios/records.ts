/** Records on which later runs, schedules and models depend. */
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect } from 'vitest'
import type { ApiClient } from '../../../support/api-client.ts'
import { until } from '../../../support/until.ts'
import { finish, get, post, postDocument, put, upload, type Scenario } from '../scenario.ts'

const read = { algo_name: 'read_file', params: { dataset: 'kept' } }
const documentOf = (name: string, operators: object, edges = {}) => ({
  name: `kept-${name}`,
  edition: 2027,
  dag: { operator_rels: edges, operator_details: operators },
})

async function fireFeed(api: ApiClient, count: number): Promise<string> {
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

/** A replaced data set, a last value, the history of an output, and a run that is doubtful because its input is unchanged. */
export const scheduledRuns: Scenario = {
  async leave({ api }) {
    for (const length of [50, 400])
      await upload(api, 'id=90&name=kept&replace=true', [
        'a,b',
        ...Array.from({ length }, (_, n) => `${n},${n * 2}`),
      ])
    const since = { algo_name: 'last_value', params: { operator: 'read', name: 'rows', default: 0 } }
    await postDocument(api, 'dags', { ...documentOf('feed', { read, since }), schedule: '0 0 1 1 *' })
    await fireFeed(api, 1)
    const doubtful = await fireFeed(api, 2)
    await requireDoubt(api, doubtful)
    return { doubtful }
  },
  async check({ api }, { doubtful }) {
    expect((await get(api, 'attention')).items.map((item) => item.run_id)).toContain(doubtful)
    const id = await fireFeed(api, 3)
    expect((await get(api, `runs/${id}/operators/since`)).values.result).toBe(400)
    await requireDoubt(api, id)
  },
}

const backfill = async (api: ApiClient, dag: string, from: string, to = from) => {
  const { items } = await post(api, `dags/kept-${dag}/backfill`, { from, to, reprocess: 'all' })
  for (const { run_id: id } of items) await finish(api, { id })
}
const countStale = async (api: ApiClient) =>
  (await get(api, 'attention')).items.find(({ kind }) => kind === 'stale_runs')?.count

/** Two years of a follower, the first of which is out of date. */
export const staleRun: Scenario = {
  async leave({ api: old }) {
    const yearly = { cron: '0 0 1 1 *' }
    await postDocument(old, 'dags', { ...documentOf('years', { read }), schedule: yearly })
    const schedule = { ...yearly, after: [{ dag: 'kept-years' }] }
    await postDocument(old, 'dags', { ...documentOf('sums', { read }), schedule })
    for (const dag of ['years', 'sums']) await backfill(old, dag, '2023-01-01', '2024-01-01')
    await backfill(old, 'years', '2023-01-01')
    expect(await countStale(old)).toBe(1)
    return {}
  },
  async check({ api: now }) {
    expect(await countStale(now)).toBe(1)
    await backfill(now, 'years', '2024-01-01')
    expect(await countStale(now)).toBe(2)
    for (const { new_run_id: id } of (await post(now, 'repairs')).items) await finish(now, { id })
    expect(await countStale(now)).toBeUndefined()
  },
}

const readHeldSince = async (api: ApiClient) =>
  (await get(api, 'schedules/kept-report')).waits_for?.held_since

export const heldFiring: Scenario = {
  async leave({ api }) {
    await postDocument(api, 'dags', { ...documentOf('source', { read }), schedule: '0 0 1 1 *' })
    const schedule = { every: 5, after: [{ dag: 'kept-source' }], catch_up: 'all' }
    await postDocument(api, 'dags', { ...documentOf('report', { read }), schedule })
    await until(async () => expect(await readHeldSince(api)).toBeDefined())
    return { heldSince: await readHeldSince(api) }
  },
  async check({ api }, { heldSince }) {
    expect(await readHeldSince(api)).toBe(heldSince)
    expect((await get(api, 'runs?dag=kept-report')).items).toEqual([])
  },
}

const monitor = { algo_name: 'monitor_model', params: { model: 'kept' } }
const measure = async (api: ApiClient, order: number) => {
  await post(api, 'models/kept/predict', { rows: [{ order, a: 1 }] })
  await post(api, 'models/kept/labels', { labels: [{ key: order, label: 2 }] })
  await finish(api, await postDocument(api, 'runs', documentOf('monitor', { monitor })))
}
const countLabels = async (api: ApiClient) =>
  (await get(api, 'models/kept/days')).days.reduce((sum, { labels }) => sum + labels, 0)

/** A doubtful version, whose only feature gives its label away, with a prediction log and a live error. */
export const loggedModel: Scenario = {
  async leave({ api: old, dataDir }) {
    const train = { algo_name: 'linear_regression', params: { target: 'b' } }
    const deploy = { algo_name: 'deploy', params: { name: 'kept', on_doubt: 'hold' } }
    const training = documentOf('training', { read, train, deploy }, { read: ['train'], train: ['deploy'] })
    await finish(old, await postDocument(old, 'runs', training))
    await old.json('PUT', '/api/v1/models/kept/log', '{"key":"order"}')
    await measure(old, 1)
    expect((await get(old, 'models/kept/versions/1')).doubts).not.toHaveLength(0)
    // A backup leaves the log out.
    const folder = join(dataDir, 'artifacts/predictions')
    const names = readdirSync(folder, { recursive: true }).filter((name) =>
      statSync(join(folder, name)).isFile(),
    )
    return { log: names.map((name) => [name, readFileSync(join(folder, name), 'base64')]) }
  },
  async check({ api, dataDir }, { log = [] }) {
    for (const [name, content] of log) {
      const file = join(dataDir, 'artifacts/predictions', name)
      mkdirSync(dirname(file), { recursive: true })
      writeFileSync(file, content, 'base64')
    }
    expect(await countLabels(api)).toBe(1)
    await measure(api, 2)
    expect(await countLabels(api)).toBe(log.length > 0 ? 2 : 1)
  },
}

const requireMeans = async (api: ApiClient) => {
  const rows = [{ a: 99 }, { a: 100 }, { a: 300 }]
  const { predictions } = await post(api, 'models/banded/predict?version=1', { rows })
  // The model answers with the mean of `b` in each band, which is near 100, 400 and 700.
  expect(predictions.map((each) => Math.round(each.predict_result / 100))).toEqual([1, 4, 7])
}

/** A model that is served with named bands, and its DAG, which takes a lock. */
export const bandedModel: Scenario = {
  async leave({ api: old }) {
    const operators = {
      read: { ...read, lock: 'kept' },
      bands: { algo_name: 'binning', params: { edges: { a: [99, 299] } } },
      encode: { algo_name: 'one_hot', params: { columns: ['a'] } },
      train: { algo_name: 'linear_regression', params: { target: 'b' } },
      deploy: { algo_name: 'deploy', params: { name: 'banded' } },
    }
    const edges = { read: ['bands'], bands: ['encode'], encode: ['train'], train: ['deploy'] }
    await postDocument(old, 'dags', documentOf('bands', operators, edges))
    await finish(old, await post(old, 'dags/kept-bands/runs'))
    await requireMeans(old)
    return {}
  },
  async check({ api }) {
    await requireMeans(api)
    await finish(api, await post(api, 'dags/kept-bands/runs'))
  },
}

export const pauses: Scenario = {
  async leave({ api }) {
    await post(api, 'worker-pauses', { kind: 'label', name: 'rack=7', reason: 'repairs' })
    await put(api, 'teams/sealed', { private: true })
    return {}
  },
  async check({ api }) {
    await post(api, 'worker-pauses/resume', { kind: 'label', name: 'rack=7' })
    expect((await get(api, 'worker-pauses')).items).toEqual([])
  },
}
