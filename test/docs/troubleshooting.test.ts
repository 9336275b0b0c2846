import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { files, root } from './repository.ts'

const read = (file: string): string => readFileSync(join(root, file), 'utf8')

test('the source has every message and code that the troubleshooting page quotes as a symptom', () => {
  const quoted = read('docs/troubleshooting.md').match(/(?<=^\| `)[^`]+/gm) ?? []
  const sources = files
    .filter((file) => /^(apps|packages)\/[^/]+\/(src|wheel)\/.*\.(ts|py)$/.test(file))
    .map(read)
  expect(quoted).toContain('cannot reach the server')
  expect(quoted.filter((text) => !sources.some((source) => source.includes(text)))).toEqual([])
})
