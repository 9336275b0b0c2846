import { expect, test } from 'vitest'
import { InputCounter } from '../../src/drift/input-histograms.ts'
import { readRows } from '../../src/rows/read-rows.ts'

const id = '1152921504606846977'
const inputs = [
  { name: 'shop', type: 'number', nullable: true, integer: true, long: true },
  { name: 'nanos', type: 'number', nullable: true },
] as const

function read(format, text) {
  const bytes = Buffer.from(text)
  return readRows({ format, bytes, jsonBytes: bytes.length, signature: { inputs } }).texts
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

test('drift counts the digits of a long category as that category', () => {
  const histogram = { name: 'shop', rows: 100, shares: [1, 0, 0], categories: [Number(id)], rare: [] }
  expect([...new InputCounter([histogram]).count([[id], ['8']])]).toEqual([1, 0, 0, 1])
})
