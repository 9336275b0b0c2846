import { trainBodySchema } from '@celeriac/contracts'
import type { DatasetColumn } from '@celeriac/core'
import { parseDagDocument, dumpDagDocument } from '@celeriac/dag'
import { builtinAlgorithmsDir, loadAlgorithms } from '@celeriac/runtime'
import { describe, expect, test } from 'vitest'
import { checkTraining } from '../../src/training/check-training.ts'
import { findDataWarnings } from '../../src/training/submit-training.ts'
import { trainDocument } from '../../src/training/train-document.ts'

const algorithms = await loadAlgorithms([builtinAlgorithmsDir()])
const columns: readonly DatasetColumn[] = [
  { name: 'ID', type: 'integer', nulls: 0 },
  { name: 'age', type: 'integer', nulls: 3 },
  { name: 'income', type: 'number', nulls: 0 },
  { name: 'grade', type: 'string', nulls: 0 },
  { name: 'default', type: 'integer', nulls: 0 },
]

const check = (body: object, known: readonly DatasetColumn[] | null = columns) =>
  checkTraining(
    trainBodySchema.parse({ algorithm: 'algo_local_model_gbdt', dataset: 7, ...body }),
    known,
    algorithms,
  )

function problemsOf(body: object, known: readonly DatasetColumn[] | null = columns) {
  const checked = check(body, known)
  return 'problems' in checked
    ? checked.problems.map(({ code, path, suggestion }) => [code, path, suggestion])
    : []
}

/** The document, which the parser of documents must find right. */
function documentOf(body: object) {
  const checked = check(body)
  if ('problems' in checked) throw new Error(JSON.stringify(checked.problems))
  const source = dumpDagDocument(trainDocument(checked.training, algorithms))
  const parsed = parseDagDocument(source, { algorithms, executors: ['local', 'dc', 'predict'] })
  if (!parsed.ok) throw new Error(JSON.stringify(parsed.problems))
  const edges = parsed.plan.operators.flatMap(({ id, inputs }) =>
    inputs.map(
      ({ from, fromPort, port }) => `${parsed.plan.operators[from]!.id}.${fromPort} -> ${id}.${port}`,
    ),
  )
  const params = Object.fromEntries(parsed.plan.operators.map((operator) => [operator.id, operator.params]))
  return {
    name: parsed.name,
    ids: parsed.plan.operators.map(({ id }) => id),
    edges,
    params,
    warnings: parsed.warnings,
  }
}

describe('the DAG of a training', () => {
  test('is read and train, when nothing else is asked for', () => {
    const { name, edges, params, warnings } = documentOf({ target: 'default', params: { n_estimators: 5 } })
    expect([name, edges, warnings]).toEqual(['train-model_gbdt', ['read.0 -> train.0'], []])
    expect(params['read']).toMatchObject({ data_id: 7, columns: null })
    expect(params['train']).toMatchObject({ y_col: 'default', n_estimators: 5 })
  })

  test('fits its steps on the training rows, and sends the held-out rows straight to predict', () => {
    const { edges, params } = documentOf({
      target: 'default',
      transforms: ['fill_missing', 'label_encode', { type: 'standardize', params: { ddof: 1 } }],
      split: { column: 'ID', modulus: 5 },
      deploy: { name: 'credit', alias: 'champion' },
    })
    expect(edges.toSorted()).toEqual(
      [
        'read.0 -> split.0',
        'split.0 -> fill_missing.0',
        'fill_missing.0 -> label_encode.0',
        'label_encode.0 -> standardize.0',
        'standardize.0 -> train.0',
        'split.1 -> predict.0',
        'train.0 -> predict.1',
        'predict.0 -> evaluate.0',
        'train.0 -> deploy.0',
        'evaluate.0 -> deploy.1',
      ].toSorted(),
    )
    expect(params['split']).toMatchObject({ split_type: 3, ext1: 'ID', ext2: 5, remainder: 0 })
    expect(params['fill_missing']).toMatchObject({ exclude: ['default'] })
    expect(params['label_encode']).toMatchObject({ columns: ['grade'] })
    expect(params['standardize']).toMatchObject({ exclude: ['default'], ddof: 1 })
    // A row number would be learnt by heart.
    expect(params['train']).toMatchObject({ x_cols: ['age', 'income', 'grade'] })
    expect(params['deploy']).toMatchObject({ name: 'credit', alias: 'champion' })
    expect(params['evaluate']).toMatchObject({ y_col: 'default' })
  })

  test('reads only what is needed, when the features are named', () => {
    const { params } = documentOf({ target: 'default', features: ['age'], split: 0.25 })
    expect(params['read']).toMatchObject({ columns: ['age', 'default'] })
    expect(params['split']).toMatchObject({ split_type: 1, ext1: 0.75, seed: 0 })
  })

  test('of a cluster model measures the clusters', () => {
    const { edges, params } = documentOf({
      algorithm: 'algo_local_kmeans',
      features: ['age', 'income'],
      evaluate: true,
    })
    expect(edges).toEqual([
      'read.0 -> train.0',
      'read.0 -> predict.0',
      'train.0 -> predict.1',
      'predict.0 -> evaluate.0',
      'train.0 -> evaluate.1',
    ])
    expect(params['train']).toMatchObject({ x_cols: ['age', 'income'] })
  })

  test.each([
    ['algo_local_model_gbdt', 'algo_local_model_eval'],
    ['algo_local_model_mc_l', 'algo_local_model_eval'],
    ['algo_local_model_linear', 'algo_local_model_eval'],
    ['algo_local_kmeans', 'algo_local_cluster_eval'],
  ])('what measures %s is %s', (algorithm, evaluator) => {
    const target = algorithm === 'algo_local_kmeans' ? {} : { target: 'income' }
    const checked = check({ algorithm, ...target, split: 0.2 })
    expect('training' in checked && checked.training.evaluation?.evaluator).toBe(evaluator)
    expect('warnings' in checked && checked.warnings).toEqual([])
  })

  test('says when a model is measured on the rows it has seen', () => {
    const checked = check({ target: 'default', evaluate: true })
    expect('warnings' in checked && checked.warnings.map(({ code }) => code)).toEqual([
      'evaluated_on_training_rows',
    ])
  })
})

describe('all problems are told at once', () => {
  test('an algorithm that does not exist, and all else that can be said without it', () => {
    expect(problemsOf({ algorithm: 'forest', target: 'defalt', features: ['age', 'incme'] })).toEqual([
      ['unknown_algorithm', 'algorithm', 'random_forest'],
      ['unknown_column', 'target', 'default'],
      ['unknown_column', 'features.1', 'income'],
    ])
    expect(problemsOf({ algorithm: 'RandomForestClassifier', target: 'default' })).toEqual([
      ['unknown_algorithm', 'algorithm', 'random_forest'],
    ])
    expect(problemsOf({ algorithm: 'algo_local_model_gbtd', target: 'default' })).toEqual([
      ['unknown_algorithm', 'algorithm', 'algo_local_model_gbdt'],
    ])
  })

  test('an algorithm that does not train', () => {
    expect(problemsOf({ algorithm: 'algo_local_read_file' })).toEqual([['not_a_trainer', 'algorithm', null]])
  })

  test('parameters, of the trainer, the steps and the evaluation', () => {
    expect(
      problemsOf({
        target: 'default',
        params: { n_estimator: 5, max_depth: 'deep' },
        transforms: [{ type: 'standardize', params: { ddof: 2, columns: ['agee'] } }],
        evaluate: { params: { bin: 3 } },
      }),
    ).toEqual([
      ['unknown_column', 'transforms.0.params.columns', 'age'],
      ['invalid_parameter', 'params.max_depth', null],
      ['unknown_parameter', 'params.n_estimator', 'n_estimators'],
      ['invalid_parameter', 'transforms.0.params.ddof', null],
      ['unknown_parameter', 'evaluate.params.bin', 'bins'],
    ])
  })

  test('a data set that does not exist', () => {
    expect(problemsOf({ target: 'default' }, null)).toEqual([['dataset_missing', 'dataset', null]])
  })

  test('targets that are missing, not wanted, or features as well', () => {
    expect(problemsOf({})).toEqual([['missing_key', 'target', null]])
    expect(problemsOf({ algorithm: 'algo_local_kmeans', target: 'default' })).toEqual([
      ['unknown_parameter', 'target', null],
    ])
    expect(problemsOf({ target: 'age', features: ['age', 'income'] })).toEqual([
      ['contradiction', 'features', null],
    ])
    expect(problemsOf({ target: 'age', params: { y_col: 'default' } })).toEqual([
      ['contradiction', 'params.y_col', null],
    ])
  })

  test('columns that a step makes may be learnt from', () => {
    const transforms = [{ type: 'standardize', params: { keep_original: true } }]
    expect(problemsOf({ target: 'default', features: ['age_std'], transforms })).toEqual([])
    expect(problemsOf({ target: 'default', features: ['age_std'] })).toEqual([
      ['unknown_column', 'features.0', null],
    ])
  })

  test('nothing to encode', () => {
    expect(problemsOf({ target: 'default', features: ['age'], transforms: ['label_encode'] })).toEqual([
      ['nothing_to_encode', 'transforms.0', null],
    ])
  })
})

describe('held-out rows', () => {
  const search = { algorithm: 'algo_local_param_search', target: 'default', split: 0.25 }
  const tried = { algorithm: 'algo_local_model_forest', space: { max_depth: [2] } }
  const warningsOf = (body: object, known = columns) => {
    const checked = check(body, known)
    return 'warnings' in checked ? checked.warnings.map(({ code, path }) => [code, path]) : checked.problems
  }

  test.each([{ group_col: 'grade' }, { params: { group_col: 'grade' } }])(
    'are whole groups with %j',
    (given) => {
      const { params } = documentOf({ target: 'default', split: 0.25, ...given })
      expect(params['split']).toMatchObject({ ext1: 0.75, group_col: 'grade' })
      expect(params['read']).toMatchObject({ columns: ['ID', 'age', 'income', 'default', 'grade'] })
      expect(params['train']).toMatchObject({ x_cols: ['ID', 'age', 'income'] })
    },
  )

  test('follow the folds of a search', () => {
    expect(documentOf({ ...search, params: { ...tried, group_col: 'grade' } }).params).toMatchObject({
      split: { group_col: 'grade' },
      train: { group_col: 'grade' },
    })
    expect(documentOf({ ...search, params: tried, time_col: 'ID' }).params).toMatchObject({
      split: { time_col: 'ID' },
      train: { time_col: 'ID', x_cols: ['age', 'income', 'grade'] },
    })
    const inOrder = { ...search, split: { stratify: 'default' }, params: { ...tried, splitting: 'time' } }
    expect(documentOf(inOrder).params['split']).toMatchObject({ shuffle: false, stratify: null })
    expect(JSON.stringify(problemsOf({ ...inOrder, params: tried, time_col: 'ID' }))).toContain(
      'split.stratify',
    )
  })

  test('never have their group column as a feature', () => {
    const body = { target: 'default', split: 0.2, group_col: 'ID', features: ['ID', 'age'] }
    expect(documentOf(body).params['train']).toMatchObject({ x_cols: ['age'] })
    expect(warningsOf(body)).toEqual([['columns_left_out', 'features']])
  })

  test('by the remainder of another column than the group are warned of', () => {
    const body = { target: 'default', split: { column: 'ID', modulus: 5 } }
    expect(warningsOf({ ...body, group_col: 'grade' })).toEqual([['leakage', 'split']])
    expect(warningsOf({ ...body, group_col: 'ID' })).toEqual([])
  })

  test.each([
    [{ split: { column: 'grade', modulus: 5 } }, ['invalid_value', 'split.column', null]],
    [{ split: { column: 'income', modulus: 5 } }, ['invalid_value', 'split.column', null]],
    [{ time_col: 'grade' }, ['invalid_value', 'time_col', null]],
    [{ time_col: 'age' }, ['invalid_value', 'time_col', null]],
    [{ group_col: 'grde' }, ['unknown_column', 'group_col', 'grade']],
    [{ group_col: 'default' }, ['contradiction', 'group_col', null]],
    [{ group_col: 'grade', time_col: 'ID' }, ['contradiction', 'time_col', null]],
  ])('that cannot be chosen by %j are refused at once', (given, problem) => {
    expect(problemsOf({ target: 'default', split: 0.2, ...given })).toEqual([problem])
  })
})

test.each(['__index_level_0__', 'Unnamed: 0', 'c0'])(
  'the index %s is a feature only if it is named',
  (name) => {
    const known = [{ name, type: 'integer', nulls: 0 } as const, ...columns.slice(2)]
    expect(check({ target: 'default', transforms: [] }, known)).toMatchObject({
      training: { params: { x_cols: ['income', 'grade'] } },
      warnings: [{ code: 'columns_left_out', message: expect.stringContaining(name) }],
    })
    expect(check({ target: 'default', features: [name] }, known)).toMatchObject({
      training: { params: { x_cols: [name] } },
      warnings: [],
    })
  },
)

test('rows without a label are counted, and filtered out in front of a trainer on Spark', () => {
  expect(findDataWarnings({ target: 'age', params: {} }, { columns })).toMatchObject([
    { code: 'rows_without_label', message: expect.stringMatching(/: 3$/) },
  ])
  expect(documentOf({ target: 'age' }).ids).toEqual(['read', 'train'])
  expect(documentOf({ algorithm: 'algo_dc_model_gbdt', target: 'age' }).ids).toEqual([
    'read',
    'labelled',
    'train',
  ])
})

test('a feature that one stray cell turned into text is warned of', () => {
  const doubt = { code: 'stray_text', column: 'grade', line: 9, value: '#N/A', message: '', choices: [[]] }
  const dataset = { columns, reading: { doubts: [doubt] } as never }
  expect(findDataWarnings({ target: 'default', params: {} }, dataset)).toMatchObject([
    {
      code: 'numbers_read_as_text',
      message: expect.stringMatching(/"grade" .* "#N\/A" in line 9; .*null_tokens/),
    },
  ])
  expect(findDataWarnings({ target: 'default', params: { x_cols: ['age'] } }, dataset)).toEqual([])
})
