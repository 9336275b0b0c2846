import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, readdir, readFile, rm, symlink, utimes, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { createScratchFolder } from '../src/scratch-folder.ts'

/** A folder whose owner differs from this process as given, and was last heard of so many hours ago. */
async function setup(difference: object, hoursAgo: number) {
  const root = await mkdtemp(join(tmpdir(), 'scratch-'))
  onTestFinished(() => rm(root, { recursive: true }))
  const folder = await createScratchFolder(root)
  onTestFinished(() => folder.remove())
  const file = join(folder.path, 'owner.json')
  await writeFile(file, JSON.stringify({ ...JSON.parse(await readFile(file, 'utf8')), ...difference }))
  const touched = new Date(Date.now() - hoursAgo * 3_600_000)
  await utimes(file, touched, touched)
  return { root, path: folder.path }
}

test.each([
  ['runs', 1, {}, 100],
  ['has ended', 0, { pid: spawnSync('true').pid }, 0],
  ['has left its id to another process', 0, { startTicks: -1 }, 0],
  ['is in another container', 1, { pidSpace: 'other', startTicks: -1 }, 23],
  ['has been silent in another container for a day', 0, { pidSpace: 'other' }, 25],
])('of an owner that %s, the next start leaves %i folder', async (_, left, difference, hoursAgo) => {
  const { root } = await setup(difference, hoursAgo)
  await (await createScratchFolder(root)).remove()
  expect(await readdir(root)).toHaveLength(left)
})

test('folders that name no owner, and links, are left alone', async () => {
  const [{ root }, elsewhere] = [await setup({}, 0), await setup({ startTicks: -1 }, 0)]
  await mkdir(join(root, 'celeriac-mydata'))
  await symlink(elsewhere.path, join(root, 'celeriac-linked'))
  await (await createScratchFolder(root)).remove()
  expect(await readdir(root)).toHaveLength(3)
  expect(existsSync(elsewhere.path)).toBe(true)
})
