import { expect, it } from 'vitest'
import { readCell, type Input } from '../../src/models/signature.ts'

const input = (type: Input['type'], nullable = false): Input => ({ name: 'x', type, nullable })

it.each([
  ['5.1', input('number'), { cell: 5.1 }],
  [' -3e2 ', input('number'), { cell: -300 }],
  // Half of the world writes 1,5 for 1.5, the other half 1,500 for 1500: neither is guessed.
  ['1,5', input('number'), { fault: 'notNumber' }],
  ['0x1f', input('number'), { fault: 'notNumber' }],
  ['Infinity', input('number'), { fault: 'notNumber' }],
  ['NA', input('number', true), { cell: null }],
  ['', input('number'), { fault: 'missing' }],
  ['Yes', input('boolean'), { cell: true }],
  ['maybe', input('boolean'), { fault: 'notBoolean' }],
  // Namibia, and other texts that look like nothing.
  ['NA', input('string'), { cell: 'NA' }],
  ['007', input('string'), { cell: '007' }],
])('reads %j', (text, column, expected) => {
  expect(readCell(text, column)).toEqual(expected)
})

it('keeps the digits of a long category', () => {
  const column: Input = { name: 'shop', type: 'number', nullable: false, long: true }
  expect(readCell(' 9007199254740993', column)).toEqual({ cell: '9007199254740993' })
  expect(readCell('7', column)).toEqual({ cell: 7 })
})
