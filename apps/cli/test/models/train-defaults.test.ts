import { expect, test } from 'vitest'
import { completeTraining } from '../../src/commands/models/train-defaults.ts'

function complete(rows: number, type: string, distinct: number, given = {}) {
  const label = { name: 'y', type, distinct, nulls: 0, top: [{ count: rows / distinct }] }
  const client = {
    getDataset: async () => ({ id: 1, name: 'table', rows }),
    listAlgorithms: async () => ({
      items: ['hist_gbdt', 'random_forest'].map((name) => ({
        plain_name: name,
        params: { properties: { task: {} } },
      })),
    }),
    previewDataset: async () => ({ sampled_rows: rows, columns: [label] }),
  }
  return completeTraining(client, { dataset: 1, target: 'y', params: {}, ...given }, () => {})
}

test.each([
  [12, 'integer', 12, 'random_forest', 'regression', undefined],
  [150, 'integer', 40, 'random_forest', 'regression', undefined],
  [12, 'integer', 2, 'random_forest', undefined, 'y'],
  [4, 'string', 2, 'random_forest', undefined, undefined],
  [5_000, 'string', 3, 'hist_gbdt', undefined, 'y'],
])(
  '%i rows with a target of type %s and %i values get %s',
  async (rows, type, distinct, chosen, task, stratify) => {
    const { algorithm, params, split } = await complete(rows, type, distinct)
    expect([algorithm, params['task'], split]).toEqual([chosen, task, { test: 0.2, stratify }])
  },
)

test("the user's choices take precedence", async () => {
  const given = { algorithm: 'knn', split: 0.5, transforms: [] }
  expect(await complete(12, 'integer', 12, given)).toEqual({ dataset: 1, target: 'y', params: {}, ...given })
})

test('a named trainer learns hundreds of repeated prices as numbers, and 26 codes as classes', async () => {
  const named = { algorithm: 'random_forest' }
  expect((await complete(900, 'integer', 313, named)).params).toEqual({ task: 'regression' })
  expect((await complete(900, 'integer', 26, named)).params).toEqual({})
})
