import { createLogger, type Service } from '@celeriac/runtime'
import { chmod, lstat, mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { Writable } from 'node:stream'
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest'
import { closeNewFiles, dataDirectoryService } from '../../src/services/data-directory.ts'

let folder: string
let dataDir: string
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'celeriac-data-'))
  dataDir = join(folder, 'data')
})
afterEach(() => rm(folder, { recursive: true, force: true }))

async function anOpenFile(path: string): Promise<void> {
  const file = join(dataDir, path)
  await mkdir(dirname(file), { recursive: true })
  await writeFile(file, '')
  await chmod(file, 0o666)
  for (let above = dirname(file); above !== folder; above = dirname(above)) await chmod(above, 0o755)
}

const modeOf = async (path: string): Promise<string> =>
  ((await lstat(join(dataDir, path))).mode & 0o777).toString(8)

function aService(): { readonly service: Service; readonly logged: string[] } {
  const logged: string[] = []
  const destination = new Writable({
    write: (chunk: Buffer, _encoding, done) => {
      logged.push(chunk.toString())
      done()
    },
  })
  const logger = createLogger({ service: 'test', level: 'warn', destination })
  return { service: dataDirectoryService({ dataDir, artifactUrl: null }, logger), logged }
}

test('a start closes a data directory that was open, with the database, the artifacts and that of the demo', async () => {
  const files = ['pglite/base/1/2', 'artifacts/runs/a/b.json', 'demo/token', 'notes.txt', 'login.json']
  for (const file of files) await anOpenFile(file)
  const { service, logged } = aService()
  await service.start(new AbortController().signal)
  await service.stop()
  for (const file of files) expect([file, await modeOf(file)]).toEqual([file, '600'])
  for (const path of ['.', 'pglite', 'pglite/base', 'artifacts', 'artifacts/runs', 'demo'])
    expect([path, await modeOf(path)]).toEqual([path, '700'])
  expect(logged).toEqual([])
})

test('a data directory that nobody has needed so far is not made: its place may be read-only', async () => {
  const { service } = aService()
  await service.start(new AbortController().signal)
  await service.stop()
  expect(await readdir(folder)).toEqual([])
})

test('a folder with other things in it stays as it is; what is Celeriac’s in it is closed, and the log says so', async () => {
  for (const file of ['project/main.ts', 'README', 'token', 'pglite/PG_VERSION']) await anOpenFile(file)
  const { service, logged } = aService()
  await service.start(new AbortController().signal)
  await service.stop()
  expect(await Promise.all(['.', 'project', 'project/main.ts', 'README'].map(modeOf))).toEqual([
    '755',
    '755',
    '666',
    '666',
  ])
  expect(await Promise.all(['token', 'pglite', 'pglite/PG_VERSION'].map(modeOf))).toEqual([
    '600',
    '700',
    '600',
  ])
  expect(logged.join()).toContain('project')
})

test.each([
  ['inside', null, '600'],
  ['outside', 'file:///srv/artifacts', '660'],
])(
  'with artifacts %s the data directory (%s), the umask 0007 gives new files the mode %s',
  async (_, artifactUrl, mode) => {
    const before = process.umask(0o007)
    onTestFinished(() => void process.umask(before))
    closeNewFiles({ dataDir, artifactUrl })
    await mkdir(dataDir)
    await writeFile(join(dataDir, 'new'), '')
    expect(await modeOf('new')).toBe(mode)
  },
)
