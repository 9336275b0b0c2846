import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { readLocalServer } from '../../src/client/admin-token-file.ts'
import { findDataDir, findRunningServer } from '../../src/client/installation.ts'
import { placeOf } from '../../src/client/place.ts'
import { needsStart } from '../../src/client/with-platform.ts'
import { stubServer } from '../cli-harness.ts'

let folder: string
let dataDir: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'celeriac-installation-'))
  dataDir = join(folder, '.celeriac')
  vi.stubEnv('XDG_CONFIG_HOME', folder)
  for (const name of Object.keys(process.env)) if (name.startsWith('CELERIAC_')) vi.stubEnv(name, undefined)
})
afterEach(() => {
  vi.unstubAllEnvs()
  rmSync(folder, { recursive: true })
})

function write(path: string, text = ''): void {
  mkdirSync(dirname(join(folder, path)), { recursive: true })
  writeFileSync(join(folder, path), text)
}

test("the nearest data directory is found, but not another user's or the demo's", () => {
  write('.celeriac/token')
  write('a/.celeriac/demo/token')
  const below = join(folder, 'a/b')
  expect(findDataDir(below)).toBe(dataDir)
  expect(findDataDir(below, process.geteuid!() + 1)).toBe('.celeriac')
  mkdirSync(join(below, '.celeriac'), { recursive: true })
  expect(findDataDir(below)).toBe('.celeriac')
})

test('the recorded address is used only while the installation runs there', async () => {
  const server = await stubServer(() => ({ body: {} }))
  onTestFinished(() => server.close())
  write('.celeriac/token.server', `${server.url}\n`)
  expect(await findRunningServer(dataDir)).toBeNull()
  write('.celeriac/pglite.lock')
  const place = await placeOf({ dataDir })
  expect([place.server, await needsStart(place, { path: folder })]).toEqual([server.url, false])
  await server.close()
  expect(await needsStart(place, { path: folder })).toBe(true)
})

test('a recorded address on another machine is ignored', async () => {
  write('.celeriac/token.server', 'http://elsewhere.invalid\n')
  expect(await readLocalServer(dataDir)).toBeNull()
})

const server = 'http://127.0.0.1:8780'
const writeJson = (path: string, value: object): void => write(path, JSON.stringify(value))
test.each(
  Object.entries({
    'a server': () => vi.stubEnv('CELERIAC_SERVER', server),
    'a token': () => vi.stubEnv('CELERIAC_API_TOKEN', 't'),
    'a context': () =>
      writeJson('celeriac/contexts.json', { current: 'a', contexts: { a: { server, data_dir: null } } }),
    'a login': () => writeJson('.celeriac/login.json', { server, username: 'a', token: 't', expires_at: '' }),
    "a project's target": () => writeJson('celeriac.project.yaml', { name: 'a', targets: { a: { server } } }),
    'a token file without a database': () => write('.celeriac/token'),
    'the mark of other services': () => write('.celeriac/manual-start'),
  }),
)('%s forbids starting the platform on demand', async (_, configure) => {
  const isStarted = async () => needsStart(await placeOf({ dataDir }), { path: folder })
  expect(await isStarted()).toBe(true)
  configure()
  expect(await isStarted()).toBe(false)
})
