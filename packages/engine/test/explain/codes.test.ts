import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { reasonCodes } from '../../src/explain/explanation.ts'

test('the reference lists every code with its meaning, and no other', () => {
  const page = readFileSync(
    join(import.meta.dirname, '..', '..', '..', '..', 'docs', 'reference', 'runs.md'),
    'utf8',
  )
  const chapter = page.slice(page.indexOf('## Explanation codes'))
  const rows = [...chapter.matchAll(/^\| `(\w+)` +\| (.*?) +\|$/gm)].map(([, code, meaning]) => [
    code,
    meaning,
  ])
  expect(Object.fromEntries(rows)).toEqual(reasonCodes)
})
