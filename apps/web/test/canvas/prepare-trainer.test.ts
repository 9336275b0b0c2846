import { expect, test } from 'vitest'
import { catalog } from '../../../../packages/dag/test/document/documents.ts'
import { findUnprepared, insertSteps, planSteps } from '../../src/canvas/palette/prepare-trainer.ts'
import { ManifestIndex, readDocument } from '../../src/document/document.ts'

const manifests = new ManifestIndex(catalog.all())
const types = { ticket: 'string', shop: 'string', city: 'string', age: 'integer', left: 'string' }
const columns = Object.entries(types).map(([name, type]) => ({ name, type, nulls: name === 'age' ? 3 : 0 }))
const sample = (name: string, rows: number, distinct: number) => ({
  sampled_rows: rows,
  columns: [{ name, nulls: 0, distinct, top: [], numbers: null }],
})

const graphOf = (algorithm: string, params: object) => ({
  manifests,
  document: readDocument({
    dag: {
      operator_rels: { split: [{ target: 'train', source_index: 0, target_index: 0 }] },
      operator_details: {
        split: { algo_name: 'split', params: { group: 'shop' } },
        train: { algo_name: algorithm, params },
      },
    },
  }),
})

function prepare(params: object) {
  const graph = graphOf('random_forest', { target: 'left', ...params })
  const samples = [sample('city', 30, 30), sample('city', 900, 30), sample('ticket', 900, 900)]
  const { operators, edges } = insertSteps(
    graph,
    'train',
    planSteps(findUnprepared(graph, 'train', columns), samples),
  )
  const chain = []
  for (let id = 'train'; id !== 'split'; id = edges.find(({ target }) => target === id).source)
    chain.unshift([operators.get(id).algoName, operators.get(id).params])
  return chain
}

test('a forest gets its gaps filled and its categories encoded, without ids and the group of the split', () => {
  expect(prepare({})).toMatchObject([
    ['fill_missing', { exclude: ['left', 'ticket', 'shop', 'city'] }],
    ['one_hot', { columns: ['city'] }],
    ['select_columns', { exclude: ['ticket', 'shop'] }],
    ['random_forest', { target: 'left' }],
  ])
})

test('columns that were not chosen as features stay out', () => {
  expect(prepare({ features: ['city'] }).slice(1)).toEqual([
    ['select_columns', { exclude: ['ticket', 'shop', 'age'] }],
    ['random_forest', { target: 'left' }],
  ])
})

test.each([
  ['hist_gbdt', { target: 'left' }],
  ['random_forest', {}],
  ['filter', {}],
])('%s with %j is offered nothing', (algorithm, params) => {
  expect(findUnprepared(graphOf(algorithm, params), 'train', columns)).toBeNull()
})

test('an id is left out although filling has made it a float', () => {
  const all = [...columns, { name: 'EmployeeID', type: 'number', nulls: 0 }]
  const found = findUnprepared(graphOf('random_forest', { target: 'left' }), 'train', all)
  expect(planSteps(found, [sample('EmployeeID', 900, 900)]).leftOut).toEqual(['EmployeeID'])
})
