import { mkdir, mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { runCommandLine } from '../../src/program.ts'
import { recordedIo, runCli, stubServer, type StubServer } from '../cli-harness.ts'

let home: string
let server: StubServer
const user = {
  id: '01a1fc20-5c1e-7d43-9a53-0c9be0a1f3d2',
  username: 'ann',
  email: null,
  role: 'editor',
  disabled: false,
  created_at: '2026-11-21T02:50:00.000Z',
}
const inAnHour = () => new Date(Date.now() + 3_600_000).toISOString()
let expiresAt: () => string

beforeEach(async () => {
  home = await mkdtemp(join(tmpdir(), 'celeriac-home-'))
  vi.stubEnv('XDG_CONFIG_HOME', home)
  for (const name of ['CELERIAC_SERVER', 'CELERIAC_CONTEXT', 'CELERIAC_DATA_DIR', 'CELERIAC_API_TOKEN'])
    vi.stubEnv(name, '')
  expiresAt = inAnHour
  server = await stubServer(({ url }) =>
    url.endsWith('/login')
      ? { body: { token: 'cel_s_ann', token_type: 'bearer', expires_at: expiresAt(), user } }
      : { body: url.endsWith('/logout') ? { revoked: 1 } : { items: [], next_cursor: null } },
  )
})
afterEach(async () => {
  vi.unstubAllEnvs()
  await server.close()
  await rm(home, { recursive: true, force: true })
})

const tokens = (): unknown[] => server.asked.map(({ headers }) => headers.authorization)

async function login(...args: string[]): Promise<number> {
  const io = { ...recordedIo(), readSecrets: () => Promise.resolve(['typed password']) }
  const interrupt = { signal: () => new AbortController().signal, isInterrupted: () => false }
  return runCommandLine(['login', '--username', 'ann', ...args], { io, interrupt })
}

test('commands go to the context in use, with the admin token of its data directory, from every folder', async () => {
  const dataDir = join(home, 'data')
  await mkdir(dataDir)
  await writeFile(join(dataDir, 'token'), 'the-admin-token\n')
  const added = await runCli(
    'context',
    'add',
    'here',
    '--server',
    server.url,
    '--data-dir',
    dataDir,
    '--json',
  )
  expect(JSON.parse(added.out)).toEqual({
    name: 'here',
    server: server.url,
    data_dir: dataDir,
    is_current: true,
  })
  expect((await runCli('runs')).out).toBe('no runs')
  expect(tokens()).toEqual(['Bearer the-admin-token'])
  expect((await stat(join(home, 'celeriac', 'contexts.json'))).mode & 0o777).toBe(0o600)
})

test('a login counts in every folder, for its server alone, until it ends', async () => {
  await runCli('context', 'add', 'there', '--server', server.url)
  expect(await login()).toBe(0)
  await runCli('runs')
  expect(tokens().at(-1)).toBe('Bearer cel_s_ann')
  expiresAt = () => new Date(Date.now() - 1).toISOString()
  expect(await login()).toBe(0)
  await runCli('runs')
  expect(tokens().at(-1)).toBeUndefined()
})

test('a login in a data directory by an earlier version is used, and replaced by the next one', async () => {
  vi.stubEnv('CELERIAC_DATA_DIR', home)
  expect(await login('--server', server.url)).toBe(0)
  const file = join(home, 'login.json')
  expect(JSON.parse(await readFile(file, 'utf8'))).toMatchObject({ server: server.url, token: 'cel_s_ann' })
  expect((await runCli('logout', '--server', server.url)).out).toBe('logged out ann')
  await expect(stat(file)).rejects.toMatchObject({ code: 'ENOENT' })
})

test('the nearest word on the server counts', async () => {
  await runCli('context', 'add', 'one', '--server', 'http://127.0.0.1:1')
  await runCli('context', 'add', 'two', '--server', server.url)
  await runCli('context', 'use', 'one')
  expect((await runCli('runs')).code).toBe(69)
  expect((await runCli('runs', '--context', 'two')).code).toBe(0)
  expect((await runCli('runs', '--server', server.url)).code).toBe(0)
  vi.stubEnv('CELERIAC_CONTEXT', 'two')
  expect((await runCli('runs')).code).toBe(0)
  vi.stubEnv('CELERIAC_SERVER', 'http://127.0.0.1:1')
  expect((await runCli('runs', '--context', 'two')).code).toBe(0)
  expect((await runCli('runs')).code).toBe(69)
  const both = await runCli('runs', '--context', 'two', '--server', server.url)
  expect([both.code, both.err]).toEqual([2, expect.stringContaining('--server or --context, not both')])
})

test('an unknown context is told with those that there are; the one in use may be removed', async () => {
  await runCli('context', 'add', 'one', '--server', server.url)
  const unknown = await runCli('runs', '--context', 'on')
  expect([unknown.code, unknown.err]).toEqual([3, expect.stringContaining('there are: one')])
  expect((await runCli('context', 'list')).out).toMatch(/\* +one +http/)
  expect((await runCli('context', 'remove', 'one')).code).toBe(0)
  expect((await runCli('context', 'list')).out).toContain('no contexts')
  expect((await runCli('context', 'add', '../x', '--server', server.url)).code).toBe(2)
})
