/** Drift of inputs through the real gateway, routes and store, with several schedulers counting. */
import { pathOf } from '@celeriac/artifacts'
import { modelDriftSchema } from '@celeriac/contracts'
import type { ModelVersionRecord } from '@celeriac/core'
import { createMetrics, systemClock } from '@celeriac/runtime'
import { ScoreWatch } from '@celeriac/serving'
import { mkdir, writeFile } from 'node:fs/promises'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { DriftSaver, type DriftStore } from '../../../../packages/serving/src/drift/drift-saver.ts'
import { reportScores } from '../../../../packages/serving/src/drift/score-metrics.ts'
import { createGatewayMetrics } from '../../../../packages/serving/src/gateway/metrics.ts'
import { PredictGateway } from '../../../../packages/serving/src/gateway/predict-gateway.ts'
import { Signatures } from '../../../../packages/serving/src/gateway/signatures.ts'
import { readRows } from '../../../../packages/serving/src/rows/read-rows.ts'
import { chainDocument, startApi, type Harness } from '../api/api-harness.ts'

const inputs = [
  { name: 'age', type: 'number', nullable: true },
  { name: 'city', type: 'string', nullable: true },
]
const histograms = [
  { name: 'age', rows: 400, cuts: [40], shares: [0.5, 0.5, 0, 0] },
  {
    name: 'city',
    rows: 400,
    categories: ['Oslo'],
    rare: ['Bern'],
    null_tokens: ['NA'],
    trim: true,
    shares: [0.9, 0.1, 0],
  },
]
const scoreHistogram = {
  score: 'predict_result',
  edges: [0, 0.5, 1],
  shares: [0.5, 0.5],
  rows: 120,
  source: 'held_out',
}

let registry: Harness
let model: ModelVersionRecord
beforeAll(async () => {
  registry = await startApi()
  const uri = `${registry.deps.artifacts.root}/deployed`
  await mkdir(pathOf(uri), { recursive: true })
  await writeFile(`${pathOf(uri)}/sidecar.json`, JSON.stringify({ input_histograms: histograms }))
  await registry.engine.start()
  const { body } = await registry.call('POST', '/api/v1/runs', {
    type: 'application/yaml',
    body: chainDocument(['a']),
  })
  await vi.waitUntil(
    async () => (await registry.call('GET', `/api/v1/runs/${body.id}`)).body.state === 'running',
    30_000,
  )
  const facts = { signature: { inputs, outputs: [] }, score_histogram: scoreHistogram, watched_inputs: 2 }
  await registry.engine.succeed(body.id, 0, { deployment: { name: 'm', model_uri: uri, ...facts } })
  model = (await registry.store.findModelVersion({ name: 'm' }))!
})
afterAll(() => registry.close())

async function startScheduler(store: DriftStore = registry.store) {
  const scores = new ScoreWatch(systemClock)
  const metrics = createMetrics({ processMetrics: false })
  reportScores(metrics, scores)
  const route = { name: 'm', revision: 1, primary: model, canary: null, shadow: null }
  const predictions = new PredictGateway({
    routes: { known: () => route, routeOf: async () => route, versionOf: async () => model },
    signatures: new Signatures(registry.deps.artifacts),
    client: {
      call: async ({ rows, texts }) => ({
        predictions: Array.from(texts ?? rows, (_, row) => ({ predict_result: row % 2 })),
        computeMs: 0,
        messageRows: 1,
      }),
    },
    rowReader: { read: async (job) => structuredClone(readRows(structuredClone(job))) },
    shadow: { ask: () => undefined },
    metrics: createGatewayMetrics(metrics),
    scores,
    clock: systemClock,
    random: () => 0.5,
  })
  const api = await startApi({
    store: registry.store,
    artifacts: registry.deps.artifacts,
    predictions,
    scores,
  })
  const saver = new DriftSaver({
    watch: scores,
    store,
    clock: systemClock,
    logger: { debug: () => undefined },
  })
  const predict = (row: (index: number) => object) =>
    api.call('POST', '/api/v1/models/m/predict', {
      type: 'application/json',
      body: JSON.stringify({ rows: Array.from({ length: 100 }, (_, index) => row(index)) }),
    })
  const drift = async () =>
    modelDriftSchema.parse((await api.call('GET', '/api/v1/models/m/versions/1/drift')).body)
  return { api, saver, metrics, predict, drift }
}

test('scores and inputs add up over schedulers, survive their stop and are never counted twice', async () => {
  let isDown = true
  const first = await startScheduler({
    listDriftCounts: (query) => registry.store.listDriftCounts(query),
    recordDrift: (look) => registry.store.recordDrift(look),
    saveDriftCounts: (entry) =>
      isDown ? Promise.reject(new Error('down')) : registry.store.saveDriftCounts(entry),
  })
  await first.predict((row) => ({ age: row % 2 ? 30 : 50, city: row < 90 ? 'Oslo' : ' Bern ' }))
  await first.saver.runOnce()
  isDown = false
  await first.saver.runOnce()
  expect(await first.drift()).toMatchObject({
    reference: 'held_out',
    scores: 100,
    verdict: 'stable',
    inputs_verdict: 'stable',
  })
  // The note makes the body large, so the row reader counts it.
  await first.predict((row) => ({
    age: row % 2 ? 30 : 50,
    city: row < 70 ? 'Atlantis' : 'NA',
    note: 'x'.repeat(700),
  }))
  await first.saver.stop()
  await first.api.close()

  const second = await startScheduler()
  expect((await second.drift()).scores).toBe(200)
  await second.predict((row) => (row < 2 ? { city: 'Oslo' } : { age: row % 2 ? 30 : 50, city: 'Oslo' }))
  await second.saver.runOnce()
  expect(await second.drift()).toMatchObject({
    scores: 300,
    verdict: 'stable',
    inputs_verdict: 'shifted',
    inputs: [
      { name: 'city', verdict: 'shifted', rows: 300, unknown: 70, nulls: 30, expected_null_share: 0 },
      { name: 'age', verdict: 'stable', rows: 300, unknown: null, nulls: 2 },
    ],
  })
  const series = await second.metrics.expose()
  expect(series).toContain('celeriac_predict_input_unknown_share{model="m",version="1",input="city"} 0.233')
  expect(series).toContain('celeriac_predict_input_null_share{model="m",version="1",input="city"} 0.1')
  expect(series).toContain('celeriac_predict_input_psi{model="m",version="1",input="age"} 0.02')
  await second.api.close()
})
