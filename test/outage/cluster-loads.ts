import { chord, type Celeriac } from '@celeriac/tasks'
import { expect } from 'vitest'
import { finalStates, type ApiClient } from '../support/api-client.ts'
import type { Platform } from '../support/platform.ts'
import { until } from '../support/until.ts'
import type { Work } from './open-load.ts'

export const patience = { timeout: 150 }

const documentWith = (settings: string) => `
name: cluster
dag:
  operator_list: [first]
  operator_rels: {}
  operator_details:
    first: {algo_name: algo_local_read_file, params: {data_id: 7}${settings}}
`

const call =
  (app: Celeriac, options = {}): Work =>
  async () => {
    const result = await app.sendTask('tasks.add', [2, 3], {}, options)
    return async () => expect(await result.get(patience)).toBe(5)
  }

const run =
  (api: ApiClient, document: string): Work =>
  async () => {
    const { id } = await api.submit(document)
    return async () => {
      expect(await (await api.request('GET', `/api/v1/runs/${id}/events`)).text()).toContain('event: end')
      const { state, operators } = await api.waitFor(id, finalStates)
      expect(state, JSON.stringify(operators)).toBe('succeeded')
    }
  }

const predict = (at: ApiClient) =>
  at.json(
    'POST',
    '/api/v1/models/iris-kmeans/predict?timeout=2',
    '{"rows": [{"sepal_len": 5, "sepal_width": 3, "petal_len": 1, "petal_width": 1}]}',
  )

/** Returns each kind of work that passes through the broker. `stored` keeps its results in PostgreSQL, and `rpc` does not store them. */
export async function prepareWork(
  platform: Platform,
  stored: Celeriac,
  rpc: Celeriac,
): Promise<Record<string, Work>> {
  const { api } = platform
  await api.json('POST', '/api/v1/datasets?id=7&name=numbers', 'a,b\n1,2\n', 'text/csv')
  await api.json('POST', '/api/train', '{"cluster_number": 3}')
  const add = stored.signature('tasks.add', { args: [1, 2] }).immutable()
  const { celeryQueue } = platform.topology
  let heardAt = 0
  await rpc.events({ handlers: { 'worker-heartbeat': () => void (heardAt = performance.now()) } })
  return {
    runs: run(api, documentWith('')),
    'placed runs': run(api, documentWith(', resources: {cpu: 1}')),
    tasks: call(stored),
    'rpc results': call(rpc),
    delays: call(rpc, { countdown: 1 }),
    'relayed delays': call(stored, { countdown: 1, exchange: celeryQueue, routingKey: celeryQueue }),
    chords: async () => {
      const result = await stored.apply(chord([add, add], add as never))
      return async () => expect(await result.get(patience)).toBe(3)
    },
    predictions: async () => void (await predict(api)),
    control: async () =>
      expect(await stored.control.ping()).toEqual(expect.arrayContaining(['all@test', 'rpc@test'])),
    events: async () => {
      const since = performance.now()
      await until(() => expect(heardAt).toBeGreaterThan(since), { timeoutMs: 5_000, intervalMs: 100 })
    },
  }
}
