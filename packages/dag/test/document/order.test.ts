import { dumpDagDocument } from '@celeriac/dag'
import { expect, test } from 'vitest'
import { findings, parse, parsed } from './documents.ts'

/** `report`, a table maker, before `read`, which has no inputs */
const document = (edge: string, dependsOn = ''): string => `dag:
  operator_list: [load, read, split]
  operator_rels:
    load: [${edge}]
    read: [{ target: split, source_index: 0, target_index: 0 }]
  operator_details:
    load: { algo_name: algo_local_pass_through }
    read: { algo_name: algo_local_read_file, params: { data_id: 7 } }
    split: { algo_name: algo_local_split_data, params: { split_type: 1, ext1: 0.8 }${dependsOn} }
`

const neighbours = (source: string): readonly unknown[] =>
  parsed(source).plan.operators.map(({ upstream, inputs }) => [upstream, inputs])

const afterRead = [[1], [{ port: 0, from: 1, fromPort: 0 }]]

test('an edge to an operator without inputs says what comes first', () => {
  const expected = [[[], []], [[0], []], afterRead]
  expect(neighbours(document('{ target: read }'))).toEqual(expected)
  expect(neighbours(document('{ target: read, order: true }'))).toEqual(expected)
})

test('order: true takes no port of an operator that has some', () => {
  expect(neighbours(document('{ target: split, order: true }'))[2]).toEqual([[0, 1], afterRead[1]])
  expect(findings(document('{ target: split, order: true, target_index: 1 }'))).toEqual([
    'port_out_of_range 4:56 dag.operator_rels.load[0].target_index',
  ])
  expect(findings(document('{ target: split, order: maybe }'))[0]).toMatch(/^wrong_type/)
})

test('depends_on says what comes first, as one id or a list', () => {
  for (const dependsOn of ['load', '[load]', '[load, read]'])
    expect(neighbours(document('', `, depends_on: ${dependsOn}`))[2]).toEqual([[0, 1], afterRead[1]])
  for (const key of ['needs', 'dependencies', 'dependsOn'])
    expect(neighbours(document('', `, ${key}: [load]`))[2]).toEqual([[0, 1], afterRead[1]])
  expect(findings(document('', ', depends_on: [laod, 7]'))).toEqual([
    'unknown_operator 9:99 dag.operator_details.split.depends_on[0]',
    'wrong_type 9:105 dag.operator_details.split.depends_on[1]',
  ])
  expect(findings(document('{ target: read }').replace('load: {', 'load: { depends_on: split,'))).toEqual([
    'cycle 7:25 dag.operator_details.load.depends_on',
  ])
})

test('an edge whose ports are left out still feeds the first input', () => {
  const source = document('').replace(', source_index: 0, target_index: 0', '')
  expect(neighbours(source)[2]).toEqual(afterRead)
})

test('an edge that can be read in two ways is refused with the spelling for order', () => {
  const result = parse(document('{ target: split }'))
  expect(result).toMatchObject({
    ok: false,
    problems: [{ code: 'port_occupied', message: expect.stringContaining('add order: true') }],
  })
})

test('the order survives a round trip', () => {
  const { document: written, plan } = parsed(document('{ target: split, order: true }', ', depends_on: load'))
  expect(parsed(dumpDagDocument(written))).toMatchObject({ document: written, plan })
})
