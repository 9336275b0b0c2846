import { createPgStore } from '@celeriac/store'
import { copyEmbeddedDatabase, createTestDatabase, needs } from '@celeriac/testkit'
import { randomUUID } from 'node:crypto'
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { inProcessCommand } from '../../../../test/support/in-process-cli.ts'
import { Terminal } from '../../../../test/support/terminal.ts'

let root: string
let backup: string

const dayMs = 86_400_000
const midnight = Math.floor(Date.now() / dayMs) * dayMs

/** The backup has an API token, a login, and schedules that were last looked at three days ago. */
beforeAll(async () => {
  needs('pg_dump')
  root = await mkdtemp(join(tmpdir(), 'celeriac-revoke-'))
  backup = join(root, 'backup')
  await mkdir(join(root, 'artifacts'))
  const database = await createTestDatabase()
  const store = createPgStore({ url: database.url })
  try {
    await store.start()
    for (const kind of ['api', 'session'] as const) {
      const names = { id: randomUUID(), name: kind, prefix: kind, digest: kind }
      await store.createToken({
        ...names,
        kind,
        owner: null,
        role: 'admin',
        scopes: [],
        lifetimeMs: 3_600_000,
      })
    }
    const daily = { cron: '0 0 * * *', timezone: 'UTC' }
    for (const [name, spec, isEnabled] of [
      ['daily', daily, true],
      ['held', { ...daily, after: [{ dag: 'source' }] }, true],
      ['follower', { after: [{ dag: 'source' }] }, true],
      ['off', daily, false],
    ] as const)
      await store.createSchedule({
        name,
        spec,
        isEnabled,
        target: { kind: 'dag', dag: 'load', version: null },
        catchUp: { kind: 'all', limit: 100 },
        overlap: 'allow',
        overlapLimitMs: 1_000,
        endAt: null,
        anchorAt: midnight - 2.5 * dayMs,
        nextDueAt: 'cron' in spec ? midnight - 2 * dayMs : null,
      })
    const env = { CELERIAC_DATABASE_URL: database.url, CELERIAC_DATA_DIR: root }
    expect(await inProcessCommand(['backup', backup], env)).toMatchObject({ code: 0 })
  } finally {
    await store.stop()
    await database.drop()
  }
})
afterAll(() => rm(root, { recursive: true }))

async function emptyInstallation() {
  const database = await createTestDatabase({ isMigrated: false })
  const store = createPgStore({ url: database.url })
  onTestFinished(async () => {
    await store.stop()
    await database.drop()
  })
  const env = { CELERIAC_DATABASE_URL: database.url, CELERIAC_DATA_DIR: root }
  return {
    env,
    celeriac: (...args: string[]) => inProcessCommand(args, env),
    readSchedules: async () => {
      await store.start()
      return (await store.listSchedules({ limit: 10 })).items
    },
    read: async () => {
      await store.start()
      const found = [await store.findToken('api'), await store.findToken('session')]
      const { items } = await store.listAudit({ limit: 10 })
      return { working: found.filter(Boolean).length, audit: items.map(({ action }) => action) }
    },
  }
}

const revoked = { working: 0, audit: ['token.revoke_all'] }

test('a restore keeps the tokens, and says that they work again and how to end them', async () => {
  const { celeriac, read } = await emptyInstallation()
  const { code, stderr } = await celeriac('restore', backup)
  expect([code, stderr]).toEqual([0, expect.stringMatching(/work again.*celeriac revoke-tokens/s)])
  expect(await read()).toEqual({ working: 2, audit: [] })
})

test('a restore ends all tokens and logins on request', async () => {
  const { celeriac, read } = await emptyInstallation()
  const { stdout } = await celeriac('restore', backup, '--revoke-tokens', '--json')
  expect(JSON.parse(stdout)).toMatchObject({ revoked_tokens: 2 })
  expect(await read()).toEqual(revoked)
})

test('a restore pauses the schedules with due times, which then owe the time since the backup', async () => {
  const { celeriac, readSchedules } = await emptyInstallation()
  expect((await celeriac('restore', backup)).stdout).toContain(
    'for name in daily held; do celeriac schedules enable',
  )
  const [daily, ...others] = await readSchedules()
  expect(others.filter(({ isEnabled }) => isEnabled)).toMatchObject([{ name: 'follower' }])
  expect(daily).toMatchObject({ isEnabled: false, tracked: { startAt: midnight - 3 * dayMs } })
  expect(daily?.tracked?.endAt).toBeGreaterThanOrEqual(midnight)
})

test('a restore on a terminal asks', async () => {
  const { env, read } = await emptyInstallation()
  const terminal = await Terminal.open(['restore', backup], env, { columns: 200, rows: 24 })
  onTestFinished(() => terminal.close())
  const screen = async () => (await terminal.lines()).join('\n')
  await expect.poll(screen, { timeout: 60_000 }).toContain('[y/N]')
  for (const key of ['y', 'Enter']) await terminal.press(key)
  await expect.poll(screen, { timeout: 60_000 }).toContain('exit code 0')
  expect(await read()).toEqual(revoked)
})

test('tokens can be ended later, after a confirmation, but not in an empty database', async () => {
  const { celeriac, read } = await emptyInstallation()
  expect((await celeriac('revoke-tokens', '--yes')).stderr).toContain('holds no installation')
  await celeriac('restore', backup, '--keep-tokens', '--keep-schedules')
  const paused = await celeriac('pause-schedules', '--json')
  expect(JSON.parse(paused.stdout)).toEqual({ paused_schedules: ['daily', 'held'] })
  expect((await celeriac('revoke-tokens')).stderr).toContain('pass --yes')
  expect((await celeriac('revoke-tokens', '--yes')).stdout).toContain('2')
  expect(await read()).toEqual(revoked)
})

test('the embedded database takes the command too', async () => {
  await copyEmbeddedDatabase(join(root, 'pglite'))
  const env = { CELERIAC_DATABASE_URL: '', CELERIAC_DATA_DIR: root }
  const { stdout } = await inProcessCommand(['revoke-tokens', '--yes', '--json'], env)
  expect(JSON.parse(stdout)).toEqual({ revoked_tokens: 0 })
})
