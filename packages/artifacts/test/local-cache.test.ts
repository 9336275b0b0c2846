import { mkdtemp, readdir, readFile, rm, utimes, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { fetchLocalCopy } from '../src/s3/local-cache.ts'

async function setup() {
  const directory = await mkdtemp(join(tmpdir(), 'celeriac-cache-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  const downloads: string[] = []
  const fetch = (version: string, failure?: Error) => {
    async function* read() {
      downloads.push(version)
      yield Buffer.from(version.repeat(4))
      if (failure !== undefined) throw failure
    }
    return fetchLocalCopy({ version, bytes: 4, read }, { directory, maxBytes: 8, graceMs: 3_600_000 })
  }
  return { directory, downloads, fetch }
}

test('a copy is downloaded once, and again if it was damaged', async () => {
  const { downloads, fetch } = await setup()
  await fetch('a')
  await writeFile(await fetch('a'), 'aaab')
  expect([await readFile(await fetch('a'), 'utf8'), downloads]).toEqual(['aaaa', ['a', 'a']])
})

test('the least recently used copies are evicted, but none that a caller is about to open', async () => {
  const { directory, downloads, fetch } = await setup()
  const paths = [await fetch('a'), await fetch('b'), await fetch('c')]
  expect(await readdir(directory)).toHaveLength(3)
  for (const path of paths) await utimes(path, 1, 1)
  for (const version of ['a', 'd', 'a']) await fetch(version)
  expect([(await readdir(directory)).length, downloads]).toEqual([2, ['a', 'b', 'c', 'd']])
})

test('a failed download leaves nothing', async () => {
  const { directory, fetch } = await setup()
  await expect(fetch('a', new Error('broken'))).rejects.toMatchObject({ code: 'STORE_UNAVAILABLE' })
  expect(await readdir(directory)).toEqual([])
})
