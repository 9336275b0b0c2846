/** The palette with the manifests that are shipped, however many there are. */
import { algorithmCategories } from '@celeriac/dag'
import { expect, test } from 'vitest'
import { catalog } from '../../../../packages/dag/test/document/documents.ts'
import { findEntries, idOfEntry } from '../../src/canvas/palette-entries.ts'

const algorithms = new Map(catalog.all().map((manifest) => [manifest.algo_name, manifest]))
const found = (search: string): string[] => findEntries(algorithms, { search }).map(idOfEntry)

test('every algorithm has a group, and is found by both of its names', () => {
  for (const manifest of catalog.all().filter(({ hidden }) => !hidden)) {
    expect(algorithmCategories).toContain(manifest.category)
    expect(found(manifest.en_name)).toContain(manifest.algo_name)
    expect(found(manifest.cn_name)).toContain(manifest.algo_name)
  }
})

test.each([
  ['read file', 'read_file'],
  ['split', 'split_data'],
  ['logistic binary', 'model_2c_l'],
  ['boosted', 'model_gbdt'],
  ['predict', 'model_predict'],
  ['evaluate binary', 'model_2c_eval'],
  ['woe', 'binning'],
  ['sql', 'sql'],
])('the first hit for "%s" is %s', (search, name) => expect(found(search)[0]).toBe(`algo_local_${name}`))
