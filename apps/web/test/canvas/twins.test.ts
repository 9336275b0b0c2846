import { expect, test } from 'vitest'
import { catalog } from '../../../../packages/dag/test/document/documents.ts'
import { englishName } from '../../src/api/algorithm-names.ts'
import { findEntries, idOfEntry } from '../../src/canvas/palette/palette-entries.ts'

const local = catalog.get('algo_local_split_data')!
const twin = { ...local, algo_name: 'algo_dc_split_data' }
const algorithms = new Map([twin, local].map((manifest) => [manifest.algo_name, manifest]))
const found = (search: string): string[] => findEntries(algorithms, { search }).map(idOfEntry)

test('a search finds the local algorithm first, and its twin by the word Spark', () => {
  expect(found('split')).toEqual([local.algo_name, twin.algo_name])
  expect(found('split spark')).toEqual([twin.algo_name])
})

test('the name of a twin says Spark, once', () => {
  expect([local, twin, { ...twin, en_name: 'Split on Spark' }].map(englishName)).toEqual([
    'Split data',
    'Split data (Spark)',
    'Split on Spark',
  ])
})

test('without a compute platform, the palette has nothing that needs one', () => {
  const all = new Map(catalog.all().map((manifest) => [manifest.algo_name, manifest]))
  const listTwins = (hasCluster) =>
    findEntries(all, { search: '', hasCluster })
      .map(idOfEntry)
      .filter((id) => id.startsWith('algo_dc_'))
  expect(listTwins(true)).toContain(twin.algo_name)
  expect(listTwins(false)).toEqual([])
})

test('without connections, only a search finds the operators that need one', () => {
  const all = new Map(catalog.all().map((manifest) => [manifest.algo_name, manifest]))
  const list = (search, hasConnections) => findEntries(all, { search, hasConnections }).map(idOfEntry)
  expect(list('', true)).toContain('algo_local_read_sql')
  expect(list('', false)).not.toContain('algo_local_read_sql')
  expect(list('', false)).not.toContain('algo_local_wait_sql')
  expect(list('', false)).toContain('algo_local_wait_file')
  expect(list('sql', false)).toContain('algo_local_read_sql')
})
