import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { createPgStore, migrate, migrationStatus } from '@celeriac/store'
import { createPgTaskJournalStore } from '@celeriac/store/queue'
import { createTestDatabase, exerciseStore } from '@celeriac/testkit'
import { dumpDatabase } from '../../apps/cli/src/backup/postgres-client.ts'
import { exerciseJournalStore } from '../../packages/queue/test/journal/exercise-journal-store.ts'
import { PgDatabase } from '../../packages/store/src/pg-database.ts'
import { documentOf } from '../chaos/run-plans.ts'
import { finalStates } from '../support/api-client.ts'
import { startPgBouncer, type OwnPgBouncer } from '../support/own-pgbouncer.ts'
import { Platform } from '../support/platform.ts'

const serverUrl = process.env['TEST_DATABASE_URL'] ?? 'postgres://postgres@127.0.0.1:5432/postgres'
let pooler: OwnPgBouncer

beforeAll(async () => {
  pooler = await startPgBouncer(serverUrl, 'transaction')
})
afterAll(() => pooler?.destroy())

async function aDatabaseUrl(options = {}): Promise<string> {
  const database = await createTestDatabase(options)
  onTestFinished(() => database.drop())
  return database.url
}

exerciseStore('PgBouncer in transaction mode', async () => {
  const database = await createTestDatabase()
  const store = createPgStore({ url: pooler.through(database.url), poolSize: 8 })
  await store.start()
  return {
    store,
    sql: (text) => database.sql(text),
    close: async () => {
      await store.stop()
      await database.drop()
    },
  }
})

exerciseJournalStore('PgBouncer', async () => {
  const database = await createTestDatabase()
  return {
    create: (scope) => createPgTaskJournalStore({ url: pooler.through(database.url) }, scope),
    close: () => database.drop(),
  }
})

test('concurrent migrations apply each step once', async () => {
  const url = pooler.through(await aDatabaseUrl({ isMigrated: false }))
  const applied = await Promise.all(Array.from({ length: 6 }, () => migrate({ url })))
  const status = await migrationStatus({ url })
  expect(status.state).toBe('current')
  expect(applied.flat().toSorted()).toEqual(status.applied)
})

test('limits apply to our statements, and nothing stays in the shared session', async () => {
  const url = pooler.through(await aDatabaseUrl({ isMigrated: false }))
  const ours = new PgDatabase({ url: `${url}?lock_timeout=4000`, statementTimeoutMs: 7_000 })
  // Without a limit, a statement runs outside of a transaction and sees the session as it is.
  const other = new PgDatabase({ url, statementTimeoutMs: 0, isForeign: true })
  for (const database of [ours, other]) {
    onTestFinished(() => database.close())
    await database.open()
  }
  const statement = {
    name: 'settings',
    text: `select pg_backend_pid() as pid, (select count(*)::int from pg_prepared_statements) as prepared,
      concat_ws(' ', current_setting('statement_timeout'), current_setting('lock_timeout'),
        current_setting('idle_in_transaction_session_timeout')) as limits`,
  }
  const [{ pid, limits }] = (await ours.call(statement)) as [{ pid: number; limits: string }]
  expect(limits).toBe('7s 4s 30s')
  expect(await ours.script((run) => run(statement.text))).toEqual([{ pid, prepared: 0, limits }])
  expect(await other.call(statement)).toEqual([{ pid, prepared: 0, limits: '0 0 0' }])
})

test('statements are read committed, whatever the default of the database', async () => {
  const database = await createTestDatabase({ isMigrated: false })
  onTestFinished(() => database.drop())
  const name = new URL(database.url).pathname.slice(1)
  await database.sql(`alter database "${name}" set default_transaction_isolation = serializable`)
  const pooled = new PgDatabase({ url: pooler.through(database.url) })
  onTestFinished(() => pooled.close())
  await pooled.open()
  const rows = await pooled.call({ name: 'level', text: 'show transaction_isolation' })
  expect(rows).toEqual([{ transaction_isolation: 'read committed' }])
})

test('a startup option that the pooler refuses is named', async () => {
  const url = `${pooler.through(serverUrl)}?options=-c%20work_mem%3D8MB`
  await expect(migrationStatus({ url })).rejects.toThrow('unsupported startup parameter: options')
})

test('pg_dump is refused in transaction mode, and works in session mode', async () => {
  const url = await aDatabaseUrl()
  const sessions = await startPgBouncer(serverUrl, 'session')
  onTestFinished(() => sessions.destroy())
  const platform = await Platform.create('embedded', { isNew: true })
  onTestFinished(() => platform.destroy())
  const file = `${platform.scratchDir}/dump`
  await expect(dumpDatabase(pooler.through(url), file)).rejects.toThrow('pooler in transaction mode')
  await expect(dumpDatabase(sessions.through(url), file)).resolves.toBeUndefined()
})

test('two schedulers finish runs through four server connections', async () => {
  const platform = await Platform.create('distributed')
  onTestFinished(() => platform.destroy())
  platform.env['CELERIAC_DATABASE_URL'] = pooler.through(platform.databaseUrl)
  platform.env['CELERIAC_ALGORITHMS_DIR'] = join(import.meta.dirname, '../chaos/algorithms')
  await platform.start({ schedulers: 2 })
  const operators = ['a', 'b'].map((id) => ({
    id,
    upstream: id === 'a' ? [] : ['a'],
    seconds: 0,
    fails: false,
  }))
  const plan = { name: 'pooled', operators, endOf: {}, end: 'succeeded' } as const
  const document = documentOf(plan, join(platform.scratchDir, 'ledger.jsonl'))
  const runs = await Promise.all(Array.from({ length: 8 }, () => platform.api.submit(document)))
  for (const { id } of runs) expect((await platform.api.waitFor(id, finalStates)).state).toBe('succeeded')
  expect(platform.schedulers.map(({ process }) => process.output).join()).not.toMatch(/42P05|26000/)
})
