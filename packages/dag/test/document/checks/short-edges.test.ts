import { expect, test } from 'vitest'
import { parse, parsed } from '../documents.ts'

const details = {
  tell: { task: 'reports.tell' },
  read: { algo_name: 'algo_local_read_file', params: { data_id: 7 } },
  fill: { algo_name: 'algo_local_fill_missing' },
  scale: { algo_name: 'algo_local_standardize' },
  train: { algo_name: 'algo_local_model_forest', params: { y_col: 'y' } },
  predict: { algo_name: 'algo_local_model_predict' },
  evaluate: { algo_name: 'algo_local_model_eval', params: { y_col: 'y' } },
  deploy: { algo_name: 'algo_local_model_deploy', params: { name: 'm' } },
}
const short = {
  tell: ['read'],
  read: ['fill'],
  fill: ['scale'],
  scale: ['train', 'predict'],
  train: ['predict', 'deploy'],
  predict: ['evaluate'],
  evaluate: ['deploy'],
}

const document = (edges: object, operators: object = {}): string =>
  JSON.stringify({
    dag: {
      operator_list: Object.keys(details),
      operator_rels: { ...short, ...edges },
      operator_details: { ...details, ...operators },
    },
  })

function problemsOf(edges: object, operators: object = {}) {
  const result = parse(document(edges, operators))
  return result.ok ? [] : result.problems
}

test('short edges give the plan of the edges written out, and stay short in the document', () => {
  const long = document({
    tell: [{ target: 'read', order: true }],
    read: [{ target: 'fill' }],
    fill: [{ target: 'scale' }],
    scale: [{ target: 'train' }, { target: 'predict' }],
    train: [{ target: 'predict', target_index: 1 }, { target: 'deploy' }],
    predict: [{ target: 'evaluate' }],
    evaluate: [{ target: 'deploy', target_index: 1 }],
  })
  const result = parsed(document({}))
  expect(result.plan).toEqual(parsed(long).plan)
  expect(result.document).toMatchObject({ dag: { operator_rels: short } })
})

test('where several pairs of ports fit, one problem names the choices', () => {
  expect(problemsOf({}, { fill: { algo_name: 'algo_local_split_data' } })).toMatchObject([
    {
      code: 'unclear_edge',
      operator_id: 'scale',
      message:
        '"fill" can feed "scale" in 2 ways; write { target: "scale", source_index: 0, target_index: 0 } (first to table)' +
        ' or { target: "scale", source_index: 1, target_index: 0 } (second to table)',
    },
  ])
})

test('a model is not taken for its table', () => {
  expect(problemsOf({ train: [...short.train, 'evaluate'], predict: [] })).toMatchObject([
    { code: 'unclear_edge', message: expect.stringContaining('inputs: 0 (table: Table)') },
  ])
})

test('a misspelt target or algorithm is one problem', () => {
  expect(problemsOf({ fill: ['scalee'] })).toMatchObject([{ code: 'unknown_operator', suggestion: 'scale' }])
  expect(problemsOf({}, { train: { algo_name: 'forest' } })).toMatchObject([{ code: 'unknown_algorithm' }])
})

test('occupied ports and circles are found', () => {
  expect(problemsOf({ train: [...short.train, 'predict'] })).toMatchObject([
    { code: 'port_occupied', operator_id: 'predict', port: { side: 'input', index: 1 } },
  ])
  expect(problemsOf({ deploy: ['read'] })).toMatchObject([{ code: 'cycle' }])
})

test('a short edge into a query is t1, and a second one is refused', () => {
  const scale = { algo_name: 'sql', params: { query: 'FROM t1' } }
  expect(problemsOf({}, { scale })).toEqual([])
  expect(problemsOf({ read: ['fill', 'scale'] }, { scale }).map(({ code }) => code)).toEqual([
    'port_occupied',
  ])
})
