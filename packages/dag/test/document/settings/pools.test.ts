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
])('a document with %s is refused', (top) => {
  expect(findings(document(top))).toEqual([expect.stringMatching(/^invalid_value 1:2 /)])
})

test('another pool below dag is refused, and a plain task keeps its own pool', () => {
  expect(findings(document('pool: a,', 'pool: b,'))).toEqual([
    expect.stringMatching(/^invalid_value .* dag.pool$/),
  ])
  const { plan } = parsed(document('pool: a,', '', 'task: tasks.add, pool: c'))
  expect([plan.pool, plan.operators[0]?.pool]).toEqual(['a', 'c'])
})
