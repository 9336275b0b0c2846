import type { DatasetView } from '@celeriac/contracts/http'
import type { AlgorithmManifest } from '@celeriac/dag'
import { expect, it } from 'vitest'
import { findRoundedParams } from '../../src/training/params.ts'
import { canRival, chooseAlgorithm, trainBody, type TrainingChoice } from '../../src/training/training.ts'

const column = (name: string, type: DatasetView['columns'][number]['type'], nulls = 0) => ({
  name,
  type,
  nulls,
})
const dataset = {
  id: 7,
  columns: [
    column('ID', 'integer'),
    column('joined', 'date'),
    column('age', 'integer', 3),
    column('city', 'string'),
    column('left', 'boolean'),
  ],
} as unknown as DatasetView

const manifest = (properties: object) => ({ params: { properties } }) as unknown as AlgorithmManifest
const trees = manifest({
  y_col: { type: 'string', 'x-columns': true },
  task: { type: 'string', default: 'classification', enum: ['classification', 'regression', 'auto'] },
  depth: { type: ['integer', 'null'], default: 3 },
})
const choice: TrainingChoice = {
  algorithm: 'trees',
  target: 'left',
  features: null,
  prepare: {},
  test: '20',
  model: ' leavers ',
  serves: true,
  params: {},
}

it('makes a sensible request of a choice of nothing but the data', () => {
  expect(trainBody(choice, dataset, trees)).toEqual({
    algorithm: 'trees',
    dataset: 7,
    target: 'left',
    features: ['age', 'city'],
    transforms: ['fill_missing', 'label_encode'],
    params: { task: 'auto' },
    split: { test: 0.2, seed: 0, stratify: 'left' },
    deploy: { name: 'leavers', alias: 'champion' },
  })
})

it('leaves ids out unless they are picked', () => {
  const withIds = { ...choice, ids: ['age'] }
  expect(trainBody(withIds, dataset, trees).features).toEqual(['city'])
  expect(trainBody({ ...withIds, features: ['age'] }, dataset, trees).features).toEqual(['age'])
})

it('leaves the preparation to the server when asked to', () => {
  expect(trainBody({ ...choice, prepare: 'auto' }, dataset, trees).transforms).toBe('auto')
})

it('takes parameters by their types, and leaves out what equals the default', () => {
  const params = { task: 'classification', depth: '5' }
  expect(trainBody({ ...choice, params }, dataset, trees).params).toEqual({ depth: 5 })
  expect(
    trainBody({ ...choice, params: { task: 'classification', depth: '' } }, dataset, trees).params,
  ).toEqual({
    depth: null,
  })
  // No number: as it is, so that the server names the fault.
  expect(trainBody({ ...choice, params: { depth: 'deep' } }, dataset, trees).params).toMatchObject({
    depth: 'deep',
  })
})

it('asks clusters for no target, and learns from numbers alone', () => {
  const body = trainBody(
    { ...choice, test: '0', model: '' },
    dataset,
    manifest({ n_clusters: { type: 'integer', default: 3 } }),
  )
  expect(body).toEqual({
    algorithm: 'trees',
    dataset: 7,
    features: ['age'],
    transforms: ['fill_missing'],
    params: {},
  })
})

it('holds out groups or the latest rows, and learns from neither column', () => {
  const grouped = {
    ...choice,
    features: ['age', 'city'],
    holdOut: { by: 'group_col', column: 'city' },
  } as const
  expect(trainBody(grouped, dataset, trees)).toMatchObject({ group_col: 'city', features: ['age'] })
  const timed = trainBody({ ...choice, holdOut: { by: 'time_col', column: 'age' } }, dataset, trees)
  expect([timed.time_col, timed.features, timed.split]).toEqual(['age', ['city'], { test: 0.2, seed: 0 }])
})

it('does not offer the index of pandas as a feature', () => {
  const indexed = { ...dataset, columns: [column('__index_level_0__', 'integer'), ...dataset.columns] }
  expect(trainBody(choice, indexed, trees).features).toEqual(['age', 'city'])
})

it('refuses a parameter with an integer that would be rounded', () => {
  const long = '9007199254740993'
  const seeded = manifest({ seed: { type: 'integer' }, extra: { type: 'object' }, note: { type: 'string' } })
  const rounded = findRoundedParams(seeded, { seed: long, extra: `{"id": ${long}}`, note: long })
  expect([...rounded].map(([name, { reason, text }]) => [name, reason, text])).toEqual([
    ['seed', 'tooLarge', long],
    ['extra', 'needsQuotes', long],
  ])
  expect(findRoundedParams(seeded, { seed: '9007199254740991', extra: `{"id": "${long}"}` }).size).toBe(0)
})

it('keeps the chosen features, and the parameters of each algorithm, when the algorithm changes', () => {
  const first = { ...choice, features: ['age'], params: { depth: '5' } }
  const other = { ...first, ...chooseAlgorithm(first, 'forest') }
  expect(trainBody(other, dataset, trees)).toMatchObject({ algorithm: 'forest', features: ['age'] })
  expect(other.params).toEqual({})
  expect(chooseAlgorithm(other, 'trees').params).toEqual({ depth: '5' })
})

it('drops from the chosen features only a new target, and the columns that the data set lacks', () => {
  const picked = { ...choice, features: ['age', 'city', 'gone'], target: 'city' }
  expect(trainBody(picked, dataset, trees).features).toEqual(['age'])
  expect(trainBody({ ...picked, features: ['gone'] }, dataset, trees).features).toEqual(['age', 'left'])
})

it('sends the outcome to all compared algorithms, and typed parameters only to the first', () => {
  const trainer = {
    ...manifest({ ...trees.params.properties, pre_value: {} }),
    category: 'train',
    executor: 'local',
  }
  const several = { ...choice, rivals: ['trees', 'knn'], positive: 'true', params: { depth: '5' } }
  const { algorithm, params } = trainBody(several, dataset, trainer)
  expect(algorithm).toEqual(['trees', 'knn'])
  expect(params).toEqual({ task: 'auto', pre_value: 'true', params: { trees: { depth: 5 } } })
})

it('offers linear regression as a rival only for a number that is not one of two outcomes', () => {
  const offers = (part: Partial<TrainingChoice>) =>
    canRival('algo_local_model_linear', { ...choice, ...part }, dataset.columns)
  expect([{}, { target: 'age', positive: '1' }, { target: 'age' }].map(offers)).toEqual([false, false, true])
})
