import { randomUUID } from 'node:crypto'
import { expect, onTestFinished, test } from 'vitest'
import { createPgStore, migrate } from '@celeriac/store'
import { createTestDatabase } from '@celeriac/testkit'
import { readMigrations } from '../src/migration/migration-files.ts'

test('a held version that answers at the upgrade goes on answering, and no later held version does', async () => {
  const database = await createTestDatabase({ isMigrated: false })
  onTestFinished(() => database.drop())
  const { sql, url } = database
  await sql(
    `create table schema_migrations (name text primary key, applied_at timestamptz not null, kind text not null)`,
  )
  for (const { name, kind, sql: text } of (await readMigrations()).filter((each) => each.name < '0039')) {
    await sql(text)
    await sql('insert into schema_migrations values ($1, now(), $2)', [name, kind])
  }
  const register = async (name: string, version: number, isHeld: boolean): Promise<void> => {
    await sql(
      `insert into models (name, latest_version, created_at) values ($1, $2, now())
       on conflict (name) do update set latest_version = $2`,
      [name, version],
    )
    await sql(
      `insert into model_versions (name, version, run_id, operator_ordinal, operator_id, attempt, uri, deployment, created_at)
       values ($1, $2, $3, 0, 'deploy', 1, '', $4, now())`,
      [name, version, randomUUID(), JSON.stringify(isHeld ? { held: { alias: null, reason: 'draft' } } : {})],
    )
  }
  for (const version of [1, 2, 3]) await register('drafts', version, true)
  await sql(`update model_versions set archived_at = now() where version = 3`)
  await register('mixed', 1, false)
  await register('mixed', 2, true)

  await migrate({ url })
  const store = createPgStore({ url })
  await store.start()
  onTestFinished(() => store.stop())
  const servedOf = async (name: string) => (await store.findModelRoute(name))?.primary.version
  await register('drafts', 4, true)
  await register('later', 1, true)
  await store.archiveModelVersion({ name: 'mixed', version: 1, isArchived: true, actor: null })
  expect(await Promise.all(['drafts', 'later', 'mixed'].map(servedOf))).toEqual([2, undefined, undefined])
  const pinOf = async (name: string) => (await sql('select pin_model($1) as pin', [name]))[0]?.['pin']
  expect(await pinOf('drafts')).toMatchObject({ version: 2 })
  expect(await pinOf('later')).toEqual({ problem: 'did not exist', held: 1 })
  expect(await pinOf('later/1')).toMatchObject({ version: 1 })
  await register('drafts', 5, false)
  expect(await servedOf('drafts')).toBe(5)
})
