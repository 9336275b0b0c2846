import { expect, test } from 'vitest'
import { writeExperimentCsv } from '../../src/pages/experiments/experiment-csv.ts'
import {
  chooseUsualColumns,
  findBest,
  listColumns,
  searchRuns,
  sortRuns,
} from '../../src/pages/experiments/experiment-rows.ts'
import { parametersOf, withResolved } from '../../src/run/parameters.ts'

const aRun = (id: string, metrics: object, parameters: object, more = {}) => ({
  id,
  dag_id: 'credit',
  dag_name: 'credit',
  dag_version: 1,
  started_at: null,
  note: null,
  models: [],
  metrics,
  parameters,
  ...more,
})
const runs = [
  aRun('#1', { auc: 0.7, loss: -0.5, depth: 30 }, { depth: 10, seed: 1 }, { note: '=HYPERLINK("x")' }),
  aRun('#2', { loss: 0 }, { depth: 2, seed: 1 }, { tags: ['007'] }),
  aRun('#3', { auc: 0.9, loss: 0.1, depth: 30 }, { depth: 3, seed: 2 }, { dag_id: 'other' }),
]
const columns = listColumns({
  metrics: [
    { key: 'auc', name: 'auc', better: 'higher' },
    { key: 'loss', name: 'loss', better: 'lower' },
    { key: 'depth', name: 'depth', better: null },
    { key: 'constructor', name: 'constructor', better: null },
  ],
  parameters: ['depth', 'seed'].map((key) => ({ key, name: key, differs: true })),
})
const idsOf = (found: readonly { id: string }[]): string => found.map(({ id }) => id).join(' ')

test.each([
  ['auc > 0.8', '#3'],
  ['auc<0.8 hyperlink', '#1'],
  ['depth>=3', '#1 #3'],
  ['metrics.depth = 30 depth!=10', '#3'],
  ['AUC > 0.8', '#3'],
  ['007', '#2'],
  ['constructor!=1', ''],
  ['auc >', '#1 #2 #3'],
])('the search %s finds [%s]', (search, ids) => {
  expect(searchRuns(runs, columns, search)).toSatisfy(({ found }) => idsOf(found) === ids)
})

test('a comparison with an unknown column finds nothing, and names it', () => {
  expect(searchRuns(runs, columns, 'acu > 0')).toEqual({ found: [], unknown: ['acu'] })
})

test('runs without a value come last in both directions', () => {
  expect(idsOf(sortRuns(runs, columns, { key: 'metrics.auc', isDescending: true }))).toBe('#3 #1 #2')
  expect(idsOf(sortRuns(runs, columns, { key: 'metrics.auc', isDescending: false }))).toBe('#1 #3 #2')
})

test('the best value is the highest score or the lowest loss', () => {
  expect(columns.slice(0, 3).map((column) => [...findBest(runs, column)])).toEqual([[0.9], [-0.5], []])
})

test('the usual columns are scores, and parameters that vary within a DAG', () => {
  const ids = chooseUsualColumns(columns, runs).map(({ id }) => id)
  expect(ids).toEqual(['metrics.auc', 'metrics.loss', 'parameters.depth'])
})

test('a parameter that varies only in runs without scores has a column, unless its DAG has no scores at all', () => {
  const partial = [aRun('#1', { auc: 0.7 }, { depth: 1 }), aRun('#2', {}, { depth: 2 })]
  const daily = [1, 2].map((seed) => aRun(`day ${seed}`, {}, { seed }, { dag_id: 'daily' }))
  const ids = chooseUsualColumns(columns, [...partial, ...daily]).map(({ id }) => id)
  expect(ids).toEqual(['metrics.auc', 'parameters.depth'])
})

test.each([
  ['auc = 0.8202', 1],
  ['auc = 0.820187', 1],
  ['auc != 0.8202', 0],
  ['auc = 0.82', 0],
  ['auc >= 0.8202', 0],
])('%s finds %i runs with an auc that is shown as 0.8202', (search, count) => {
  expect(searchRuns([aRun('#1', { auc: 0.820187 }, {})], columns, search).found).toHaveLength(count)
})

test('the export keeps texts from becoming formulas or numbers, and numbers as they are', () => {
  const [, first, second] = writeExperimentCsv(runs, columns).split('\r\n')
  expect(first).toContain(`,"'=HYPERLINK(""x"")",0.7,-0.5,30,,10,1`)
  expect(second).toContain(",'007,")
})

test('a plain task shows its arguments, and a reference without a value is marked', () => {
  const resolved = { args: ['2026-01-31'], params: { rows: '${{ operators.read.rows }}' } }
  expect(withResolved(parametersOf({}, undefined), resolved, undefined)).toMatchObject([
    { name: 'args[0]', value: '2026-01-31', isUnresolved: false },
    { name: 'rows', isUnresolved: true },
  ])
})

test('the best scores are those of sound runs within noise of the leader', () => {
  const scored = [
    { metrics: { auc: 1 }, doubts: ['leaking_feature'] },
    { metrics: { auc: 0.8 }, margins: { auc: 0.03 } },
    { metrics: { auc: 0.79 } },
    { metrics: { auc: 0.7 } },
  ]
  expect(findBest(scored, { kind: 'metrics', key: 'auc', name: 'auc', better: 'higher' })).toEqual(
    new Set([0.8, 0.79]),
  )
})

test('stars the sound model of a run that also has a doubtful one', () => {
  const scored = [
    { metrics: { a: 1, b: 0.9 }, doubts: ['leakage'], doubtful_metrics: ['a'] },
    { metrics: { a: 0.8, b: 0.8 } },
    { metrics: { a: 0.7, b: 0.7 } },
  ]
  const best = (key) => [...findBest(scored, { kind: 'metrics', key, name: 'auc', better: 'higher' })]
  expect([best('a'), best('b')]).toEqual([[0.8], [0.9]])
})
