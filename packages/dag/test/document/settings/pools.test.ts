import { expect, test } from 'vitest'
import { findings, parsed } from '../documents.ts'

const read = 'algo_name: algo_local_read_file, params: {data_id: 40}'
const document = (top: string, below = '', operator = read): string =>
  `{${top} dag: {${below} operator_list: [a], operator_details: {a: {${operator}}}}}`

test('pool and priority reach the plan from the top, from below dag and from an operator', () => {
  const source = document('pool: 夜间,', 'priority: -5,', `${read}, pool: warehouse, priority: 60`)
  expect(findings(source)).toEqual([])
  expect(parsed(source).plan).toMatchObject({
    pool: '夜间',
    priority: -5,
    operators: [{ pool: 'warehouse', priority: 60 }],
  })
})

test.each([
  'pool: {a: 1},',
  'pool: a/b,',
  'pool: "",',
  'priority: high,',
  'priority: 1.5,',
  'priority: 99999999999,',
])('a document with %s runs as if it were not there, with a warning', (top) => {
  expect(findings(document(top))).toEqual([expect.stringMatching(/^ignored_key 1:2 /)])
  expect(parsed(document(top)).plan).toEqual(parsed(document('')).plan)
})

test('a second pool below dag is ignored with a warning, and a plain task keeps its pool', () => {
  const { plan, warnings } = parsed(document('pool: a,', 'pool: b,', 'task: tasks.add, pool: c'))
  expect([plan.pool, plan.operators[0]?.pool]).toEqual(['a', 'c'])
  expect(warnings.map(({ message }) => message)).toEqual([
    'pool is ignored: the one at the top of the document takes precedence',
  ])
})
