import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { fileUrlOf, findTracking, openStore } from '../src/index.ts'

const [own, forgotten] = [{ attempt_id: 'own' }, { attempt_id: 'forgotten' }]

test.each([
  [
    'the latest delivery that has an index',
    '1.tracking/b',
    { '1.tracking/a/index.json': own, '1.tracking/c/file-0': {} },
  ],
  [
    'the execution that committed to an object store',
    '1/won/_tracking',
    {
      '1/_committed.json': { ...own, folder: 'won' },
      '1/lost/_tracking/index.json': {},
      '1.tracking/z/index.json': own,
    },
  ],
  [
    'this attempt, not of one that failed before a restore',
    '1.tracking/a',
    { '1.tracking/b/index.json': forgotten },
  ],
  [
    'this attempt, not of one that committed before a restore',
    '1.again-own/_tracking',
    { '1/_committed.json': forgotten, '1/_tracking/index.json': {}, '1.again-own/_committed.json': own },
  ],
])('the record is that of %s', async (_title, folder, others) => {
  const root = await mkdtemp(join(tmpdir(), 'celeriac-tracking-'))
  onTestFinished(() => rm(root, { recursive: true }))
  const store = openStore(fileUrlOf(root))
  for (const [key, content] of Object.entries({ ...others, [`${folder}/index.json`]: own }))
    await store.put(key, JSON.stringify(content))
  expect(await findTracking(store, '1', 'own')).toEqual({ folder, index: own })
})
