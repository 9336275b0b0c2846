import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { fileUrlOf } from '../src/artifact-layout.ts'
import { keyOf, mapReferences, openStore, ReferenceResolver, relativeReference } from '../src/references.ts'

const run = 'runs/01a1fbea-62f6-77a2-963c-306fba21c35a'
const output = `${run}/%E8%AF%BB/1/0`
const dataset = `datasets/${'a'.repeat(64)}/data.csv`

test.each([
  ['file:///my%20store/runs/a/%E8%AF%BB', 'runs/a/读'],
  ['file://localhost/my store/a/../b/', 'b'],
  ['runs/a/50%25', 'runs/a/50%'],
  ['file:///my%20store', null],
  ['file:///my%20store-2/a', null],
  ['file:///my%20store/%2e%2e/a', null],
  ['file:///my%20store/a%2Fb', null],
  ['file:///my%20store/%zz', null],
  ['file://host/my%20store/a', null],
  ['s3:///my%20store/a', null],
  ['runs/../../a', null],
  ['not a uri', null],
])('the key of %s is %s', (reference, key) => {
  expect(keyOf(reference, { root: 'file:///my%20store' })).toBe(key)
})

test.each([
  [`file:///old/${output}`, output],
  [`file:///runs/datasets/${dataset}`, dataset],
  [`file:///old/${run}/a/1.again-7/lineage-2/0`, `${run}/a/1.again-7/lineage-2/0`],
  [output, output],
  [`file:///old/${output}/../../../../../x`, null],
  [`file:///old/${output}/%2E%2E/x`, null],
  [`s3://bucket/${output}`, output],
  [`ftp://host/${output}`, null],
  ['file:///old/runs/monday/a/1/0', null],
])('the relative form of %s is %s', (reference, relative) => {
  expect(relativeReference(reference)).toBe(relative)
})

test('a reference moves to the current root only if the store has keys of its root', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'celeriac-references-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  const root = fileUrlOf(directory)
  await openStore(root).put(`${run}/读/1/0/sidecar.json`, '{}')
  const resolver = new ReferenceResolver({ root })
  for (const former of ['', 'file:///old/', `${root}/artifacts/`, `${root}/`])
    expect(await resolver.resolve(former + output)).toBe(`${root}/${output}`)
  expect(await resolver.resolve(`file:///old/${dataset}`)).toBe(`${root}/${dataset}`)
  expect(await resolver.resolve(`file:///scratch/${run}/b/1/0`)).toBe(`file:///scratch/${run}/b/1/0`)
})

test('mapping references leaves the rest of a JSON text byte for byte', async () => {
  const json = (uri) =>
    `{"label": 1.0, "id": 9007199254740993, "a\\"": "\\u00e9", "of": ["${uri}", "${uri}"]}`
  expect(await mapReferences(json('runs/a'), async (text) => `${text}/$&`)).toBe(json('runs/a/$&'))
})
