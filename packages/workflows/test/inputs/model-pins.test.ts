import type { DagPlan, ModelRegistry, Store } from '@celeriac/core'
import type { AlgorithmCatalog } from '@celeriac/dag'
import { expect, test } from 'vitest'
import { pinDatasets } from '../../src/inputs/dataset-pins.ts'
import { aModelVersion } from '../../../serving/test/gateway/fake-predictions.ts'

const versions = [
  aModelVersion({ name: 'm', version: 1, uri: 'file:///1', aliases: [], archivedAt: 5 }),
  aModelVersion({ name: 'm', version: 2, uri: 'file:///2', aliases: ['champion'] }),
  aModelVersion({ name: 'm', version: 3, uri: 'file:///3', aliases: ['candidate'] }),
]
const store: Partial<ModelRegistry> = {
  findModelVersion: async ({ name, version, alias = '' }) =>
    versions.find(
      (each) => each.name === name && (each.version === version || each.aliases.includes(alias)),
    ) ?? null,
  findModelRoute: async (name) =>
    name === 'm' ? { name, revision: 1, primary: versions[1]!, canary: null, shadow: null } : null,
}

test.each([
  ['m@candidate', { name: 'm', version: 3, uri: 'file:///3' }],
  ['m/3', { name: 'm', version: 3, uri: 'file:///3' }],
  ['m', { name: 'm', version: 2, uri: 'file:///2' }],
  ['m/1', { problem: 'was archived' }],
  ['m@champ', { problem: 'did not exist' }],
  ['other', { problem: 'did not exist' }],
])('a run that loads %s is pinned to %j', async (model, pin) => {
  const plan = { operators: [{ algoName: 'algo_local_load_model', params: { model } }] } as unknown as DagPlan
  const algorithms = new Map() as unknown as AlgorithmCatalog
  expect(await pinDatasets(plan, { store: store as Store, algorithms })).toEqual({ [`model:${model}`]: pin })
})
