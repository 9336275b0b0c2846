import { migrate } from '@celeriac/store'
import { createTestDatabase } from '@celeriac/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { readMigrations } from '../src/migration/migration-files.ts'

test('the migration gives way to a reader of its tables, and keeps an index that was built beforehand', async () => {
  const database = await createTestDatabase({ isMigrated: false })
  onTestFinished(() => database.drop())
  const { sql, url } = database
  await sql(
    'create table schema_migrations (name text primary key, applied_at timestamptz not null, kind text)',
  )
  for (const { name, kind, sql: text } of (await readMigrations()).filter((each) => each.name < '0018')) {
    await sql(text)
    await sql('insert into schema_migrations values ($1, now(), $2)', [name, kind])
  }
  await sql('create index runs_of_version on runs (dag_version, dag_id)')
  await sql('begin')
  await sql('select from runs')
  const migrated = migrate({ url })
  migrated.catch(() => undefined)
  const waiting = `select from pg_locks where not granted and pg_backend_pid() = any(pg_blocking_pids(pid))`
  await expect.poll(() => sql(waiting)).toHaveLength(1)
  await sql('select from dag_versions')
  await sql('commit')
  await migrated
  expect(await sql('select from notification_defaults')).toHaveLength(1)
})
