import { parseDagDocument } from '@celeriac/dag'
import { expect, test } from 'vitest'
import { builtinCatalog } from '../builtin-catalog.ts'

const algorithms = builtinCatalog()

function listErrors(type: string, giver: object, taker: object): string[] {
  const ports = [{ name: 'x', type }]
  const details = {
    give: { algo_name: 'python', params: { code: 'x', outputs: ports, ...giver } },
    take: { algo_name: 'python', params: { code: 'x', inputs: ports, ...taker } },
  }
  const dag = { operator_rels: { give: ['take'] }, operator_details: details }
  const parsed = parseDagDocument(JSON.stringify({ dag }), { algorithms })
  return parsed.ok ? [] : parsed.problems.map(({ message }) => message)
}

test('an Object passes only between the same requirements, however they are spelled', () => {
  const giver = { requirements: ['Scikit_Learn >=1, <2', 'scipy'] }
  expect(listErrors('Object', giver, { requirements: ['scipy', 'scikit-learn<2,>=1'] })).toEqual([])
  expect(listErrors('Object', giver, {})).toEqual([expect.stringContaining('only "give" requires')])
  expect(listErrors('Object', {}, giver)).toEqual([expect.stringContaining('only "take" requires')])
  expect(listErrors('Files', giver, {})).toEqual([])
})

test.each([
  ['Table', { as: 'numpy' }, {}, []],
  ['Table', { as: 'array' }, {}, ['as must be one of pandas, series, numpy']],
  ['Files', { as: 'numpy' }, {}, ['only an input of the type Table']],
  ['Table', { as: 'polars' }, { row_wise: true }, ['row-wise operator takes a pandas DataFrame']],
])('an input of the type %s with %j and %j is checked', (type, port, params, messages) => {
  expect(listErrors(type, {}, { inputs: [{ name: 'x', type, ...port }], ...params })).toEqual(
    messages.map((each): unknown => expect.stringContaining(each)),
  )
})
