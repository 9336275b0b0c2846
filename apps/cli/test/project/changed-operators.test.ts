import { expect, test } from 'vitest'
import { listChanges } from '../../src/project/changed-operators.ts'
import { yamlDag } from './project-folders.ts'

const sourceOf = (bundle: string, more = '') =>
  yamlDag('d', `{ algo_name: python, params: { file: d.py, bundle: ${bundle} }${more} }`)
const code = 'import os\ndef run():\n    return """a\nb"""\n'

test.each([
  ['more empty lines', `\n\n${code.replace('def', '\n\ndef')}`, '', true],
  ['an empty line in a string', code.replace('a\nb', 'a\n\nb'), '', undefined],
  ['more empty lines and another setting', `\n${code}`, ', retries: 2', undefined],
])('an operator with %s counts as moved or not', async (_, text, more, isMoved) => {
  const client = {
    getDagVersion: async () => ({ source: sourceOf('old') }),
    getBundle: async () => ({ files: { 'd.py': code } }),
  }
  const dag = { text: sourceOf('new', more), bundles: new Map([['new', { files: { 'd.py': text } }]]) }
  const plan = { name: 'd', document: 0, replaced: { version: 1 } }
  const changes = await listChanges([plan as never], [dag as never], client as never)
  expect(changes.get('d')?.operators.map((each) => each.is_moved)).toEqual([isMoved])
})
