import fc from 'fast-check'
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { isSameExact, parseExact, partOf, replaceParts, stringifyExact } from '../src/index.ts'

const vectors = JSON.parse(
  readFileSync(new URL('../../../test/data/value-forms.json', import.meta.url), 'utf8'),
)

test.each(vectors)(
  '$json has the form that Python gives it, and is written back',
  ({ json, plain, form }) => {
    expect(parseExact(json)).toEqual({ value: plain, form })
    expect(stringifyExact({ value: plain, form })).toBe(json)
  },
)

test('any JSON is read as JSON.parse reads it, and no form changes what it says', () =>
  fc.assert(
    fc.property(fc.json(), fc.json(), (json, other) => {
      const { value } = parseExact(JSON.stringify(JSON.parse(json), null, 1))
      expect(value).toEqual(JSON.parse(json))
      expect(JSON.parse(stringifyExact({ value, form: parseExact(other).form }))).toEqual(value)
    }),
  ))

test('text that is no integer stays quoted whatever its form says', () =>
  expect(stringifyExact({ value: '1 OR true', form: 'integer' })).toBe('"1 OR true"'))

test('replacing one part leaves the parts that shared its form alone', () => {
  const form = { each: { '.a': 'float' } }
  const changed = replaceParts(form, [[[1, 'a'], null]])
  expect([partOf(changed, 0, 'a'), partOf(changed, 1, 'a'), partOf(form, 1, 'a')]).toEqual([
    'float',
    null,
    'float',
  ])
})

test.each([
  ['[1]', '[1.0]'],
  ['{"1":0,"2":0}', '{"2":0,"1":0}'],
  ['9007199254740993', '"9007199254740993"'],
  ['[]', '{}'],
])('%s differs from %s', (one, other) => {
  expect(isSameExact(parseExact(one), parseExact(other))).toBe(false)
  expect(isSameExact(parseExact(other), parseExact(other))).toBe(true)
})

test('an item that was stored without a form equals the same item with one', () =>
  expect(isSameExact({ value: { a: 0.5, b: 1 } }, parseExact('{"b":1,"a":0.5}'))).toBe(true))

test('a rounded default gets its digits back, unless it was replaced', () =>
  expect(stringifyExact({ value: [1e18, 7], form: { each: 'integer 999999999999999999' } })).toBe(
    '[999999999999999999,7]',
  ))
