import { expect, test } from 'vitest'
import { decodeTextFile } from '../src/config/text-file.ts'

const text = '{"name":"größe"}'

test.each([
  ['with', `\uFEFF${text}`],
  ['without', text],
])('UTF-8 and UTF-16 are read %s a byte order mark', (_, saved) => {
  const files = [Buffer.from(saved), Buffer.from(saved, 'utf16le'), Buffer.from(saved, 'utf16le').swap16()]
  expect(files.map(decodeTextFile)).toEqual([text, text, text])
})
