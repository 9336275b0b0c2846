import { decodeExact, parseExact, stringifyDecoded } from '@celeriac/core'
import { expect, test } from 'vitest'
import { decodeMsgpack, decodeYaml, encodeMsgpack, encodeYaml } from '../../src/index.ts'

test.each([
  ['msgpack', encodeMsgpack, decodeMsgpack],
  ['yaml', encodeYaml, decodeYaml],
])('%s keeps a whole float on request', (_name, encode, decode) => {
  const json = '[1,1.0,{"a":-0.0,"b":[-3,0.5,1e+21,"1.0"]}]'
  const bytes = encode(decodeExact(parseExact(json)))
  expect(stringifyDecoded(decode(bytes, { keepsFloats: true }))).toBe(json)
  expect(decode(bytes).slice(0, 2)).toEqual([1, 1])
})

test('the marker of a whole float means nothing inside another value', () => {
  const value = [9, 0xcb, 0x2cb, 0x100cb].flatMap((size) => [
    [size, -size, size * 2 ** 32, size + 0.5, null, true],
    new Uint8Array(size).fill(0xcb),
    'ˋ'.repeat(size >> 1),
    Array.from({ length: size }, () => 0xcb),
  ])
  const bytes = encodeMsgpack(value)
  expect(Buffer.compare(encodeMsgpack(decodeMsgpack(bytes, { keepsFloats: true })), bytes)).toBe(0)
})
