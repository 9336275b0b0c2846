/** The fixture has a version that 0.4.0 stored, and its answers to `recordPredictions`. The upgrade test records them live. */
import { checkRows } from '@celeriac/contracts'
import type { Store } from '@celeriac/core'
import { readFileSync } from 'node:fs'
import { expect, onTestFinished, test } from 'vitest'
import { loadDeployment } from '../../../../packages/serving/src/scoring/load-deployment.ts'
import { replayPredictions } from '../../../../test/upgrade/predictions.ts'
import { startApi, token } from '../api/api-harness.ts'
import { oneModelGateway } from './one-model-gateway.ts'

test('a version that 0.4.0 stored gives the same statuses and predictions, and now warns', async () => {
  const lines = readFileSync(new URL('answers-0.4.0.jsonl', import.meta.url), 'utf8')
    .trim()
    .split('\n')
  const [files, ...exchanges] = lines.map((line) => JSON.parse(line))
  const { signature, scorer } = await loadDeployment('stored', {
    isCommitted: async () => true,
    read: async (_uri, name) => JSON.stringify(files[name]),
  })
  const watched = { ...signature, histograms: files['sidecar.json'].input_histograms }
  const predictions = oneModelGateway(watched, async ({ rows }) => ({
    predictions: scorer!.score(checkRows(signature, rows, null).rows),
    computeMs: 0,
    messageRows: rows.length,
  }))
  const api = await startApi({ store: {} as Store, predictions })
  onTestFinished(() => api.close())
  await replayPredictions({ url: api.url, token }, exchanges)
  const { headers } = await api.call('POST', '/api/v1/models/model/predict', {
    type: 'application/json',
    body: '{"rows":[{"city":"oslo"}]}',
  })
  expect(headers.get('x-prediction-warnings')?.split(', ').toSorted()).toEqual([
    'missing_input;input=size',
    'unknown_category;input=city',
  ])
})
