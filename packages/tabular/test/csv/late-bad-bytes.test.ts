import { expect, test } from 'vitest'
import { refusal } from '../uploaded.ts'

// The rows fill several chunks, and some chunks end within a character.
const rows = Buffer.from(`id,name\n${'1,北京市\n'.repeat(40_000)}2,`)

test.each([
  ['a NUL', [0, 0x0a, 0x0a], 'the file contains a NUL byte'],
  ['an invalid byte', [0xff, 0x0a, 0x0a], 'the file is not UTF-8 text'],
  ['a cut character', [0xe5, 0x8c], 'the file is not UTF-8 text'],
])('%s far into a file is reported with its line', async (_, bytes, message) => {
  expect(await refusal(Buffer.concat([rows, Buffer.from(bytes)]))).toMatch(new RegExp(`^40002: ${message}`))
})
