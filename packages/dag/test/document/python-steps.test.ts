import { bindPlan, parseDagDocument, readTrails, runTimes } from '@celeriac/dag'
import { findBundlePathFaults } from '@celeriac/dag/names'
import { expect, test } from 'vitest'
import { builtinCatalog } from '../builtin-catalog.ts'

const algorithms = builtinCatalog()
const bundle = 'a'.repeat(64)

const sourceOf = (params: object, { edges = {}, others = {} } = {}): string =>
  JSON.stringify({
    parameters: { size: { type: 'integer', default: 5 }, text: 'x' },
    dag: { operator_rels: edges, operator_details: { step: { algo_name: 'python', params }, ...others } },
  })
const parse = (...args: Parameters<typeof sourceOf>) => parseDagDocument(sourceOf(...args), { algorithms })

function planOf(...args: Parameters<typeof sourceOf>) {
  const parsed = parse(...args)
  if (!parsed.ok) throw new Error(JSON.stringify(parsed.problems))
  return parsed.plan
}

function errorsOf(...args: Parameters<typeof sourceOf>): string[] {
  const parsed = parse(...args)
  return (parsed.ok ? [] : parsed.problems)
    .filter(({ severity }) => severity === 'error')
    .map(({ code, path }) => `${code} ${path.replace('dag.operator_details.step.params.', '')}`)
}

const read = { algo_name: 'read_file', params: { data_id: 1 } }
const train = { algo_name: 'logistic_regression', params: { target: 'y' } }

test('edges and short edges follow the ports that a step declares', () => {
  const ports = { code: 'x', inputs: [{ name: 'model', type: 'Model' }, 'rows'], outputs: ['kept', 'lost'] }
  const edges = { read: ['train', 'step'], train: ['step'], step: [{ target: 'next', source_index: 1 }] }
  const others = { read, train, next: { algo_name: 'describe' } }
  const { operators } = planOf(ports, { edges, others })
  const inputsOf = (id: string) =>
    operators
      .find((each) => each.id === id)
      ?.inputs.map(({ port, from, fromPort }) => `${operators[from]?.id}.${fromPort}>${port}`)
  expect(inputsOf('step')?.toSorted()).toEqual(['read.0>1', 'train.0>0'])
  expect(inputsOf('next')).toEqual(['step.1>0'])
  expect(readTrails(sourceOf(ports, { edges, others }), 'step', { algorithms })).toMatchObject({
    inputs: [{ port: 1, trail: { datasetId: 1 } }],
    outputs: [{ port: 0, trail: { steps: [{}, { algoName: 'algo_local_python' }] } }, { port: 1 }],
  })
})

test('a named input needs an edge, and the default one does not', () => {
  expect(errorsOf({ code: 'x' })).toEqual([])
  expect(errorsOf({ code: 'x', inputs: [{ name: 'rows', required: false }] })).toEqual([])
  expect(errorsOf({ code: 'x', inputs: ['rows'] })).toEqual(['input_unwired dag.operator_details.step'])
})

test('a wrong parameter does not make the edges to declared ports wrong too', () => {
  const edges = { read: [{ target: 'step' }, { target: 'step', target_index: 1 }] }
  expect(errorsOf({ code: 'x', inputs: ['a', 'a'] }, { edges, others: { read } })).toEqual([
    'invalid_value inputs[1]',
  ])
})

const schema = {
  type: 'object',
  required: ['size'],
  properties: {
    size: { type: 'integer', minimum: 1, maximum: 9 },
    country: { type: 'string', enum: ['DE', 'FR'], default: 'DE' },
    weights: { type: 'array', items: { type: 'number' }, default: null },
  },
}

test.each([
  [{ size: 1, weights: [1, 0.5] }, []],
  [{}, ['missing_parameter params.size']],
  [{ size: 0 }, ['invalid_value params.size']],
  [{ size: 10 }, ['invalid_value params.size']],
  [{ size: 1.5 }, ['wrong_type params.size']],
  [{ size: 1, country: 'US' }, ['invalid_value params.country']],
  [{ size: 1, weights: [1, 'x'] }, ['wrong_type params.weights[1]']],
  [{ size: 1, constructor: 1 }, ['unknown_parameter params.constructor']],
  [{ size: '${{ parameters.text }}' }, ['wrong_type params.size']],
])('the params %j are checked against the schema', (params, expected) => {
  expect(errorsOf({ code: 'x', schema, params })).toEqual(expected)
})

test('a schema outside the subset is refused', () => {
  const properties = { a: { pattern: '(a+)+$' }, b: { type: 'str' }, c: { type: 'integer', default: 'x' } }
  expect(errorsOf({ code: 'x', schema: { properties } })).toEqual([
    'unknown_parameter schema.properties.a.pattern',
    'wrong_type schema.properties.b.type',
    'wrong_type schema.properties.c.default',
  ])
})

test('the values of a run reach params, are checked there, and leave the code as written', () => {
  const code = 'print("${{ parameters.text }}", f"${{x}}")'
  const plan = planOf({ code, schema, params: { size: '${{ parameters.size }}' } })
  const bind = (size: number) =>
    bindPlan(plan, { id: 'run', context: { ...runTimes(0), parameters: { size, text: 'x' } } }, algorithms)
  expect(bind(3).plan.operators[0]?.params).toMatchObject({ code, params: { size: 3, country: 'DE' } })
  expect(bind(30).faults).toMatchObject([{ message: expect.stringContaining('at most 9') }])
})

test.each(['file', 'bundle', 'function', 'requirements'])('%s takes no value of a run', (name) => {
  const reference = '${{ parameters.text }}'
  const params = { file: 'a.py', bundle, [name]: name === 'requirements' ? [reference] : reference }
  expect(errorsOf(params)).toEqual([`invalid_value ${name}`])
})

test('a file needs a bundle and a safe path', () => {
  expect(errorsOf({ file: 'a.py' })).toEqual(['invalid_value file'])
  expect(errorsOf({ file: '../a.py', bundle })).toEqual(['invalid_value file'])
})

test.each(['celeriac.run_operator', '${{ parameters.text }}'])('celery.chain cannot send %s', (task) => {
  const others = { forge: { task: 'celery.chain', kwargs: { tasks: [{ task }] } } }
  expect(errorsOf({ code: 'x' }, { others })).toEqual(['invalid_value dag.operator_details.forge.task'])
})

test.each([
  ...['', '../a', 'a/../b', './a', '/a', 'C:/a', 'a\\b', 'a//b', 'a/', 'a\0', 'é'.repeat(128)].map((p) => [
    [p],
  ]),
  [['a.py', 'A.py']],
  [['lib/a.py', 'Lib/b.py']],
  [['\u00e9.py', 'e\u0301.py']],
  [['a', 'a/b.py']],
  [['a/b.py', 'a']],
])('the paths %j cannot be in a bundle', (paths) => {
  expect(findBundlePathFaults(['ok/one.py', 'ok/数据 2.csv', ...paths])).toMatchObject([
    { path: paths.at(-1) },
  ])
})
