import { expect, test } from 'vitest'
import { withExactTarget } from '../../src/http/exact-parameters.ts'

test('a target that is sent back with a new float keeps its long integer', () => {
  const text = '{"target":{"args":["9007199254740993"],"kwargs":{"x":1.0},"form":{".args":{".0":"integer"}}}}'
  expect(withExactTarget(JSON.parse(text), text).target.form).toEqual({
    '.args': { '.0': 'integer' },
    '.kwargs': { '.x': 'float' },
  })
})
