import { artifactLayout } from '@celeriac/artifacts'
import { link, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect, onTestFinished, test } from 'vitest'
import { measureRunFiles } from '../../src/housekeeping/run-files.ts'

test('a file with hard links is counted once, with its last link', async () => {
  const root = await mkdtemp(join(tmpdir(), 'celeriac-links-'))
  onTestFinished(() => rm(root, { recursive: true }))
  const fileOf = (runId) => join(root, 'runs', runId, 'table.parquet')
  for (const runId of ['a', 'b', 'c']) await mkdir(join(root, 'runs', runId), { recursive: true })
  for (const runId of ['a', 'c']) await writeFile(fileOf(runId), '0123456789')
  await link(fileOf('a'), fileOf('b'))
  const [deps, seen] = [{ artifacts: artifactLayout(pathToFileURL(root).href) }, new Map()]
  const measure = (runId) => measureRunFiles({ runId, kind: 'run' }, deps, new AbortController().signal, seen)
  expect([await measure('a'), await measure('b'), await measure('c')]).toEqual([0, 10, 10])
})
