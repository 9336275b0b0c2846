import { expect, test } from 'vitest'
import { InputCounter } from '../../src/drift/input-histograms.ts'
import { readRows } from '../../src/rows/read-rows.ts'

const id = '1152921504606846977'
const inputs = [
  { name: 'shop', type: 'number', nullable: true, integer: true, long: true },
  { name: 'nanos', type: 'number', nullable: true },
] as const

function read(format, text, wanted = inputs) {
  const bytes = Buffer.from(text)
  return readRows({ format, bytes, jsonBytes: bytes.length, signature: { inputs: wanted } }).texts
}

test('CSV keeps the digits of a long category, and rounds a quantity', () => {
  expect(read('csv', `shop,nanos\n ${id},${id}\n7,7\nNA,NA\n`)).toEqual([
    `["${id}",1152921504606847000]`,
    '[7,7]',
    '[null,null]',
  ])
})

test('a BYTES tensor carries a long category', () => {
  const tensors = [{ name: 'shop', datatype: 'BYTES', shape: [1], data: [id] }]
  expect(read('tensors', JSON.stringify({ inputs: tensors }))).toEqual([`["${id}",null]`])
})

const computed = [
  { name: 'id', type: 'number', nullable: true, long: true },
  { name: 'nanos', type: 'number', nullable: true },
  { name: 'note', type: 'string', nullable: true },
]

test.each([
  ['rows', `{"rows":[{"id":-${id},"nanos":${id},"note":"a ${id},"}]}`],
  ['rows', `{"explain":false,"columns":["id","nanos","note","x"],"rows":[[ -${id} ,${id},"a ${id},",NaN]]}`],
  ['invocation', `{"dataframe_records":[{"id":"-${id}","nanos":${id},"note":"a ${id},"}]}`],
  ['invocation', `{"inputs":{"id":[[-${id}]],"nanos":${id},"note":"a ${id},"}}`],
  ['csv', `id,nanos,note\n-${id},${id},"a ${id},"`],
])('only an input that code computes with keeps its digits: %s %s', (format, text) => {
  expect(read(format, text, computed)).toEqual([`["-${id}",1152921504606847000,"a ${id},"]`])
})

test('an input that code computes with still takes any number', () => {
  const text = `{"columns":["id"],"rows":[[1.5],[1e30],[${id}.0],[1000000000000000]]}`
  const cells = read('rows', text, computed).map((row) => JSON.parse(row)[0])
  expect(cells).toEqual([1.5, 1e30, '1152921504606846976', 1e15])
})

test.each([`{"shop":${id}}`, `{"nanos":{"a":${id}}}`])('the row %s is refused', (row) => {
  expect(() => read('invocation', `{"instances":[${row}]}`)).toThrow('do not match')
})

test('drift counts the digits of a long category as that category', () => {
  const histogram = { name: 'shop', rows: 100, shares: [1, 0, 0], categories: [Number(id)], rare: [] }
  expect([...new InputCounter([histogram]).count([[id], ['8']])]).toEqual([1, 0, 0, 1])
})
