import { pythonRepr } from '@celeriac/celery'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { parseExactJson, stringifyExactJson } from '../../src/failures/retry/exact-json.ts'
import { parseReprArguments } from '../../src/failures/retry/repr-arguments.ts'

const toJson = (args: string, kwargs = '{}'): string | null => {
  const values = parseReprArguments(args, kwargs)
  return values && stringifyExactJson([values.args, values.kwargs])
}

test.each([
  ['()', '{}', '[[],{}]'],
  ['(1,)', "{'a': None, 'b': [True, False]}", '[[1],{"a":null,"b":[true,false]}]'],
  ['[1.0, -2, 1e-07, 12345678901234567890]', '{}', '[[1.0,-2,1e-07,12345678901234567890],{}]'],
  ["('it\\'s', 'a\nb', 'None, (1,)', '\"')", '{}', '[["it\'s","a\\nb","None, (1,)","\\""],{}]'],
])('plain values are read exactly: %j %j', (args, kwargs, json) => {
  expect(toJson(args, kwargs)).toBe(json)
})

test.each([
  ['a shortened string', "('a long...',)"],
  ['a shortened list', '(1, 2, ...)'],
  ['a container that is too deep', '([[[...]]],)'],
  ['hidden arguments', '(...)'],
  ['a masked secret', "({'token': '***'},)"],
  ['a replaced character', "('a\ufffd',)"],
  ['a backslash, which may or may not be an escape', "('a\\n',)"],
  ['a string that may end in a backslash', "('a\\', \\'b')"],
  ['bytes', "(b'a',)"],
  ['a set', '({1, 2},)'],
  ['a number as a key', '({1.5: 2},)'],
  ['an object', "(UUID('5f0f3c0e-7a53-4b7e-9d0a-1c6a4f2e8b11'),)"],
  ['an infinite number', '(inf,)'],
  ['a value that is no list', "'hidden'"],
])('%s is refused', (_, args) => {
  expect(toJson(args)).toBeNull()
})

test('arguments are either refused or read back unchanged', () => {
  const text = fc.string({ unit: fc.constantFrom('a', "'", '\\', ', ', ')', ']', ': ', '.', '"') })
  const value = fc.oneof(
    text,
    fc.integer(),
    fc.array(text),
    fc.dictionary(text, fc.array(fc.array(text)), { noNullPrototype: true }),
  )
  let read = 0
  fc.assert(
    fc.property(fc.array(value, { maxLength: 3 }), fc.integer({ min: 5, max: 200 }), (args, maxLength) => {
      const json = toJson(pythonRepr(args, { isTuple: true, maxLength }))
      if (json === null) return
      read++
      expect(JSON.parse(json)).toEqual([args, {}])
    }),
    { numRuns: 2_000 },
  )
  expect(read).toBeGreaterThan(100)
})

test('exact JSON keeps numbers and the text of strings', () => {
  const text = '[1.0,NaN,-Infinity,9007199254740993,3,"1.0 \\" NaN",{"1e5":2E+3}]'
  expect(stringifyExactJson(parseExactJson(text))).toBe(text)
})
