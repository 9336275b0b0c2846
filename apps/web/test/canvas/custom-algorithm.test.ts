/** The editor learns about an algorithm from its manifest alone. `test_traits.py` previews and deploys the same one. */
import { checkManifest, columnsAfter, trailTo } from '@celeriac/dag'
import { Ruler, Wand2 } from 'lucide-react'
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { catalog } from '../../../../packages/dag/test/document/documents.ts'
import { findEntries, idOfEntry } from '../../src/canvas/palette/palette-entries.ts'
import { ManifestIndex } from '../../src/document/document.ts'
import { chooseOperatorIcon } from '../../src/ui/operator-icon.tsx'

const file = `${import.meta.dirname}/../../../../test/support/algorithm-with-traits/algo_local_trim.json`
const load = (changes = {}) =>
  checkManifest({ algo_name: 'algo_local_trim', ...JSON.parse(readFileSync(file, 'utf8')), ...changes })

test.each(['behead', '掐头'])('the palette finds it by the word %s, unless it is hidden', (search) => {
  const find = ({ manifest }) =>
    findEntries(new ManifestIndex([...catalog.all(), manifest]), { search }).map(idOfEntry)
  expect([load(), load({ hidden: true })].map(find)).toEqual([['algo_local_trim'], []])
  expect(find(load({ palette: { words: [search], hidden: true } }))).toEqual([])
})

test.each([
  [{}, Ruler],
  [{ palette: undefined }, Wand2],
  [{ palette: { icon: 'constructor' } }, Wand2],
])('it has the icon that it names, or that of its category: %j', (changes, icon) => {
  expect(chooseOperatorIcon({ manifest: load(changes).manifest, category: 'preprocess' })).toBe(icon)
})

test.each([
  [{}, true],
  [{ traits: undefined }, false],
])('the columns after it are exact only if it keeps them: %j', (changes, isExact) => {
  const graph = {
    manifestOf: (id) => (id === 'trim' ? load(changes).manifest : catalog.get(id)),
    paramsOf: (id) => (id === 'trim' ? {} : { data_id: 1 }),
    sourceOf: ({ port }) => (port === 0 ? { operator: 'read_file', port } : undefined),
  }
  expect(columnsAfter(trailTo(graph, { operator: 'trim', port: 0 })!, []).isExact).toBe(isExact)
})

test('a misspelt trait is refused with the choices', () => {
  expect(load({ traits: ['keep_columns'] }).problems).toEqual([
    { path: 'traits.0', message: expect.stringContaining('keeps_columns') },
  ])
})
