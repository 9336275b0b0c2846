import { expect, test } from 'vitest'
import { compareSignatures } from '../src/models/signature-changes.ts'

const column = (name: string, more = {}) => ({ name, type: 'number', nullable: false, ...more })
const [a, b] = [column('a'), column('b')]
const optional = column('b', { nullable: true })
const named = { ...optional, required: true }
const oneOf = (...categories: number[]) => column('a', { categories })

test.each([
  ['the same inputs', [a, b], [a, b], []],
  ['a new required input', [a], [a, b], ['added b 422']],
  ['a new optional input', [a], [a, optional], ['added b']],
  ['an optional input in place of another', [a], [optional], ['added b 422', 'removed a']],
  ['a removed input', [a, b], [b], ['removed a']],
  ['a number that becomes text', [a], [column('a', { type: 'string' })], ['retyped a 422']],
  ['a number that must be whole', [a], [column('a', { integer: true })], ['retyped a 422']],
  ['a whole number that may have a fraction', [column('a', { integer: true })], [a], ['retyped a']],
  ['an input that may no longer be missing', [optional], [b], ['required b 422']],
  ['an input that may now be missing', [b], [optional], []],
  ['a nullable input that must now be named', [optional], [named], ['required b 422']],
  ['a new nullable input that must be named', [a], [a, named], ['added b 422']],
  ['newly declared categories', [a], [oneOf(1)], ['narrowed a 422']],
  ['a category in place of another', [oneOf(1, 2)], [oneOf(1, 3)], ['narrowed a 422']],
  ['a new bound', [a], [column('a', { min: 0 })], ['narrowed a 422']],
  ['a wider bound', [column('a', { max: 1 })], [column('a', { max: 2 })], []],
  ['more categories', [oneOf(1)], [oneOf(2, 1)], []],
  ['a zone that is no longer declared', [column('a', { zone: 'Asia/Tokyo' })], [a], ['rezoned a']],
  ['a number that becomes a list', [a], [column('a', { list: true })], ['retyped a 422']],
  [
    'a list that may now have any length',
    [column('a', { list: 2 })],
    [column('a', { list: true })],
    ['retyped a'],
  ],
  ['inputs in another order', [a, b], [b, a], ['reordered ']],
])('comparing signatures with %s', (_what, before, after, expected) => {
  const changes = compareSignatures({ inputs: before }, { inputs: after })
  expect(changes.map((each) => `${each.kind} ${each.column}${each.isRefused ? ' 422' : ''}`)).toEqual(
    expected,
  )
})

test('outputs that disappear or change their type are reported, and new ones are not', () => {
  const outputs = [column('a', { type: 'string' }), column('c')]
  expect(compareSignatures({ inputs: [], outputs: [a, b] }, { inputs: [], outputs })).toMatchObject([
    { kind: 'output_retyped', column: 'a', from: 'number', to: 'string' },
    { kind: 'output_removed', column: 'b' },
  ])
})

test('a version that becomes strict can refuse requests', () => {
  const strict = { inputs: [a], strict: true }
  expect(compareSignatures({ inputs: [a] }, strict)).toMatchObject([{ kind: 'strict', isRefused: true }])
  expect(compareSignatures(strict, strict)).toEqual([])
})

test('a signature that is not known is not taken for an unchanged one', () => {
  expect(compareSignatures(null, { inputs: [a] })).toBeNull()
})
