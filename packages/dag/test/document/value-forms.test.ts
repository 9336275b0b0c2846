import { filledOperator, partOf, stringifyExact } from '@celeriac/core'
import { expect, test } from 'vitest'
import { bindParameters, parseDagDocument, runTimes } from '../../src/index.ts'
import { builtinCatalog } from '../builtin-catalog.ts'

const algorithms = builtinCatalog()
const id = '3544790567247868102'
const parse = (operator: string, declared = '{}') =>
  parseDagDocument(`parameters: ${declared}\ndag:\n  operator_details:\n    a: ${operator}`, {
    algorithms,
  })
const python = (params: string) => `{ algo_name: python, params: { code: pass, ${params} } }`

function readParam(name: string, operator: string, declared = '{}', given = {}) {
  const parsed = parse(operator, declared)
  if (!parsed.ok) throw new Error(parsed.problems[0]?.message)
  const { context, faults } = bindParameters(parsed.plan.parameters!, given, runTimes(0))
  expect(faults).toEqual([])
  const { params, form } = filledOperator(parsed.plan.operators[0]!, { id: 'r', context })
  return stringifyExact({ value: params[name]!, form: partOf(form, 'params', name) })
}

test('the params of a Python operator keep their numbers and order, through aliases and defaults', () => {
  const schema =
    'schema: { additionalProperties: true, properties: { d: { default: 2.0 }, id: { type: integer } } }'
  const params = `params: { m: &m { 10: 1e3, 9: !!float 1 }, id: ${id}, again: { <<: *m, 1: 0x20000000000001 } }`
  expect(readParam('params', python(`${params}, ${schema}`))).toBe(
    `{"m":{"10":1000.0,"9":1.0},"id":${id},"again":{"10":1000.0,"9":1.0,"1":9007199254740993},"d":2.0}`,
  )
})

test.each([
  ['1.0', {}, '1.0'],
  ['1.0', { x: 1 }, '1'],
  ['1', { x: '2.0' }, '2.0'],
  ['{ type: integer }', { x: '2.0' }, '2'],
  ['{ type: integer, minimum: 0 }', { x: id }, id],
  ['{ enum: [0.5, 1.0] }', { x: '1' }, '1.0'],
  ['{ enum: [1, 2] }', { x: '1.0' }, '1'],
  ['{ enum: [1, 1.0] }', { x: '1.0' }, '1.0'],
  [id, {}, id],
  ['[1.0, 1]', {}, '[1.0,1]'],
  ['[]', { x: `[2.0,${id}]` }, `[2.0,${id}]`],
])('the parameter %s, given %j, reaches the code as %s', (declaration, given, json) =>
  expect(
    readParam('params', python("params: { x: '${{ parameters.x }}' }"), `{ x: ${declaration} }`, given),
  ).toBe(`{"x":${json}}`),
)

test('inside a text, code gets 1.0 and SQL gets 1, and a long integer is a number in SQL', () => {
  const [declared, text] = [`{ x: 1.0, id: -${id} }`, "'SELECT ${{ parameters.x }},${{ parameters.id }}'"]
  expect(readParam('params', python(`params: { t: ${text} }`), declared)).toBe(`{"t":"SELECT 1.0,-${id}"}`)
  expect(readParam('query', `{ algo_name: sql, params: { query: ${text} } }`, declared)).toBe(
    `"SELECT  1 , (-${id}) "`,
  )
})

test('a long integer is refused with its line where no form goes with it', () =>
  expect(parse(`{ task: t, priority: ${id} }`)).toMatchObject({
    problems: [{ code: 'unsupported_number', line: 4 }],
  }))

test('an integer beyond the largest double stays an integer', () =>
  expect(readParam('params', python(`params: { n: ${10n ** 400n} }`))).toBe(`{"n":${10n ** 400n}}`))

test('an operator whose JSON says it all has no form', () =>
  expect(parse('{ algo_name: read_file, params: { dataset: 1, columns: [b, a] } }')).toMatchObject({
    plan: { operators: [expect.not.objectContaining({ form: expect.anything() })] },
  }))

test('python_types that no value has are not copied to each item', () => {
  const long = 'x'.repeat(500)
  const types = `{ .0: ${long}, .1: { type: ${long} }, .2: { keys: { each: { a: ${long} }, '.1': json } } }`
  const parsed = parse(`{ task: t, for_each: [0, [], { 1: 0, b: 0 }], python_types: { for_each: ${types} } }`)
  expect(parsed.ok && parsed.plan.operators[0]?.forEach?.form).toEqual({
    '.2': { order: ['1', 'b'], keys: { '.1': 'json' } },
  })
})
