import { parseDagDocument } from '@celeriac/dag'
import { builtinAlgorithmsDir, loadAlgorithms } from '@celeriac/runtime'
import { expect, test } from 'vitest'
import { pinServing } from '../../src/inputs/pin-serving.ts'

const algorithms = await loadAlgorithms([builtinAlgorithmsDir()])

function planOf(trainer: object, deployment: object) {
  const details = {
    rows: { algo_name: 'sql', params: { query: 'SELECT 1' } },
    train: trainer,
    ship: { algo_name: 'deploy', params: deployment },
  }
  const dag = { operator_rels: { rows: ['train'], train: ['ship'] }, operator_details: details }
  return parseDagDocument(JSON.stringify({ dag }), { algorithms }).plan
}

function storeWith(model: string, owner = { team: 'ours', isPrivate: false }) {
  const route = { primary: { version: 3, uri: 'file:///m', deployment: { positive: 'churn' } } }
  return {
    findModelRoute: async (name: string) => (name === model ? route : null),
    findOwners: async () => [owner],
    findDagOwner: async () => ({ team: 'ours' }),
  }
}

const forest = { algo_name: 'random_forest', params: { target: 'y' } }
const compared = { 'serving:ship': { gaps: [], versions: [{ version: 3, uri: 'file:///m' }] } }
const pinned = { ...compared, 'serving:train': { positive: 'churn' } }

test.each([
  [{ team: 'ours', isPrivate: true }, pinned],
  [{ team: 'theirs', isPrivate: true }, {}],
])("the label of a model of %j reaches only that team's runs", async (owner, pins) => {
  const deps = { algorithms, store: storeWith('m', owner) }
  expect(await pinServing(planOf(forest, { name: 'm' }), 'weekly', deps)).toEqual(pins)
})

test('a deployment without a name keeps the label of the model that is named after its algorithm', async () => {
  const deps = { algorithms, store: storeWith('model_forest') }
  expect(await pinServing(planOf(forest, {}), 'weekly', deps)).toEqual(pinned)
})

test('a plan that was stored without rare_positive is pinned too, and a regression is not', async () => {
  const deps = { algorithms, store: storeWith('m') }
  const stored = planOf(forest, { name: 'm' })
  const operators = stored.operators.map(({ params: { rare_positive: _rule, ...params }, ...rest }) => ({
    ...rest,
    params,
  }))
  expect(await pinServing({ ...stored, operators }, 'weekly', deps)).toEqual(pinned)
  const regression = { ...forest, params: { target: 'y', task: 'regression' } }
  expect(await pinServing(planOf(regression, { name: 'm' }), 'weekly', deps)).toEqual(compared)
})
