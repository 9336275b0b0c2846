import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, readdir, realpath, rm, symlink, utimes, writeFile } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { createScratchFolder } from '../src/scratch-folder.ts'

const listen = `net.createServer().listen(process.argv[1], () => console.log('listens'))`

/** A folder whose owner is another process, which got the signal and was last heard of so many hours ago. */
async function setup(signal: 'SIGSTOP' | 'SIGKILL', hoursAgo = 0, boot: string | null = null) {
  const root = await mkdtemp('/tmp/scratch-')
  onTestFinished(() => rm(root, { recursive: true }))
  const folder = await createScratchFolder(root)
  onTestFinished(() => folder.remove())
  const [socket, file] = [join(folder.path, 'owner.sock'), join(folder.path, 'owner.boot')]
  await rm(socket)
  const owner = spawn(process.execPath, ['-e', listen, socket])
  onTestFinished(() => void owner.kill('SIGKILL'))
  await once(owner.stdout, 'data')
  owner.kill(signal)
  if (signal === 'SIGKILL') await once(owner, 'exit')
  if (boot !== null) await writeFile(file, boot)
  const touched = new Date(Date.now() - hoursAgo * 3_600_000)
  await utimes(file, touched, touched)
  return { root, path: folder.path }
}

test.each([
  ['has been frozen for days', 1, 'SIGSTOP', 100, null],
  ['was killed', 0, 'SIGKILL', 0, null],
  ['may live on another machine', 1, 'SIGKILL', 23, 'other'],
  ['has been silent on another machine for a day', 0, 'SIGKILL', 25, 'other'],
] as const)(
  'of an owner that %s, the next start leaves %i folder',
  async (_, left, signal, hoursAgo, boot) => {
    const { root } = await setup(signal, hoursAgo, boot)
    await (await createScratchFolder(root)).remove()
    expect(await readdir(root)).toHaveLength(left)
  },
)

test('folders in use, folders that name no owner, and links are left alone', async () => {
  const [{ root }, elsewhere] = [await setup('SIGKILL'), await setup('SIGKILL')]
  const used = await createScratchFolder(root)
  onTestFinished(() => used.remove())
  await mkdir(join(root, 'celeriac-mydata'))
  await symlink(elsewhere.path, join(root, 'celeriac-linked'))
  await (await createScratchFolder(root)).remove()
  expect(await readdir(root)).toHaveLength(3)
  expect(existsSync(elsewhere.path)).toBe(true)
})

test('a module is still resolved through a link after a folder with sockets is removed', async () => {
  const { root } = await setup('SIGKILL')
  await writeFile(join(root, 'real.js'), '')
  await symlink('real.js', join(root, 'link.js'))
  const require = createRequire(import.meta.url)
  require.resolve(join(root, 'real.js'))
  const folder = await createScratchFolder(root)
  await rm(join(folder.path, 'owner.boot'))
  await folder.remove()
  expect(require.resolve(join(root, 'link.js'))).toBe(await realpath(join(root, 'real.js')))
})
