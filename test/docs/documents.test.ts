import { parseDagDocument } from '@celeriac/dag'
import { builtinAlgorithmsDir, loadAlgorithms } from '@celeriac/runtime'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'

const root = join(import.meta.dirname, '..', '..')
const algorithms = await loadAlgorithms([builtinAlgorithmsDir()])

// The guide to custom algorithms uses one that the reader writes.
const pages = readdirSync(join(root, 'docs'), { recursive: true, encoding: 'utf8' })
  .filter((path) => path.endsWith('.md') && !path.endsWith('extending.md'))
  .map((path) => join('docs', path))

const documents = ['README.md', ...pages].flatMap((page) =>
  [...readFileSync(join(root, page), 'utf8').matchAll(/^```yaml[^\n]*\n([^]*?)^```$/gm)]
    .map(([, source = '']) => ({ page, source }))
    .filter(({ source }) => /^dag:\n {2}operator_/m.test(source)),
)

test('the documents in the manual spell out no default', () => {
  const outdated = documents.filter(({ source }) =>
    /^(?:edition:|frames: pandas|parameters: \{\})/m.test(source),
  )
  expect(outdated).toEqual([])
})

test('the complete DAG documents in the manual are valid', () => {
  expect(documents.map(({ page }) => page)).toContain('docs/guide/airflow.md')
  const problems = documents.flatMap(({ page, source }) => {
    const parsed = parseDagDocument(source, { algorithms })
    return parsed.ok ? [] : parsed.problems.map(({ code, message }) => `${page}: ${code}: ${message}`)
  })
  expect(problems).toEqual([])
})
