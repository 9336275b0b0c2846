import { afterEach, expect, test } from 'vitest'
import { createPgStore, migrate, migrationStatus } from '@celeriac/store'
import { createTestDatabase, uniqueName, type TestDatabase } from '@celeriac/testkit'
import { readMigrations } from '../src/migration/migration-files.ts'

let database: TestDatabase | null = null
const setup = async (isMigrated: boolean): Promise<TestDatabase> =>
  (database = await createTestDatabase({ isMigrated }))

afterEach(async () => {
  await database?.drop()
  database = null
})

const names = (await readMigrations()).map(({ name }) => name)

test('an empty database is migrated to the latest schema, and is current from then on', async () => {
  const { url } = await setup(false)
  expect(await migrationStatus({ url })).toMatchObject({ state: 'older', applied: [], unknown: [] })
  expect(await migrate({ url })).toEqual(names)
  expect(await migrationStatus({ url })).toEqual({
    state: 'current',
    applied: names,
    pending: [],
    unknown: [],
    breaking: [],
  })
  expect(await migrate({ url })).toEqual([])
})

test('looking at the status changes nothing', async () => {
  const { url, sql } = await setup(false)
  await migrationStatus({ url })
  expect(await sql("select 1 from pg_class where relname = 'schema_migrations'")).toEqual([])
})

test('of ten migrations at once each step is carried out by exactly one', async () => {
  const { url } = await setup(false)
  const all = await Promise.all(Array.from({ length: 10 }, () => migrate({ url })))
  expect(all.flat().toSorted()).toEqual(names)
})

test('a store refuses to start on a database that is not migrated, and names what is pending', async () => {
  const { url } = await setup(false)
  const store = createPgStore({ url })
  await expect(store.start()).rejects.toMatchObject({
    code: 'STORE_SCHEMA_OLDER',
    details: { pending: names },
  })
  await expect(store.ping()).rejects.toMatchObject({ code: 'STORE_UNAVAILABLE' })
})

test('a database of a newer version is refused by store and migration, and left as it is', async () => {
  const { url, sql } = await setup(true)
  await sql("insert into schema_migrations values ('9999_future', now())")
  expect(await migrationStatus({ url })).toMatchObject({ state: 'newer', unknown: ['9999_future'] })
  const refused = { code: 'STORE_SCHEMA_NEWER', details: { unknown: ['9999_future'] } }
  await expect(migrate({ url })).rejects.toMatchObject(refused)
  await expect(createPgStore({ url }).start()).rejects.toMatchObject(refused)
})

test('a database that is ahead by compatible migrations alone is used as it is', async () => {
  const { url, sql } = await setup(true)
  await sql("insert into schema_migrations values ('9998_future', now(), 'compatible')")
  expect(await migrationStatus({ url })).toMatchObject({
    state: 'newer',
    unknown: ['9998_future'],
    breaking: [],
  })
  expect(await migrate({ url })).toEqual([])
  const store = createPgStore({ url })
  await store.start()
  expect(await store.claimPartition({ partition: 0, owner: 'old' })).toEqual({ epoch: 1 })
  await store.stop()
})

test('of migrations ahead the breaking ones are named, and nothing is started', async () => {
  const { url, sql } = await setup(true)
  await sql(
    "insert into schema_migrations values ('9998_a', now(), 'compatible'), ('9999_b', now(), 'breaking')",
  )
  await expect(createPgStore({ url }).start()).rejects.toMatchObject({
    code: 'STORE_SCHEMA_NEWER',
    details: { unknown: ['9998_a', '9999_b'], breaking: ['9999_b'] },
  })
})

test('nothing is migrated where another version has gone ahead in another order', async () => {
  const { url, sql } = await setup(true)
  await sql('delete from schema_migrations where name = $1', [names.at(-1)])
  await sql("insert into schema_migrations values ('9998_future', now(), 'compatible')")
  await expect(migrate({ url })).rejects.toMatchObject({ code: 'STORE_SCHEMA_NEWER' })
})

test('the database says of each migration what it was, also of those that an older version carried out', async () => {
  const { url, sql } = await setup(true)
  await sql('alter table schema_migrations drop column kind')
  expect(await migrationStatus({ url })).toMatchObject({ state: 'current' })
  expect(await migrate({ url })).toEqual([])
  expect(await sql('select distinct kind from schema_migrations')).toEqual([{ kind: 'compatible' }])
})

const listTables = async ({ sql }: TestDatabase, schema: string) =>
  (await sql('select tablename from pg_tables where schemaname = $1 order by 1', [schema])).map(
    ({ tablename }) => tablename,
  )

test("in an application's database, its tables stay as they are and ours get a schema of their own", async () => {
  const application = await setup(false)
  const { url, sql } = application
  await sql(`create table users (id int); create table partitions (id int);
    create table schema_migrations (version text); insert into schema_migrations values ('20240101')`)
  expect(await migrationStatus({ url })).toMatchObject({ state: 'older', applied: [] })
  expect(await migrate({ url })).toEqual(names)
  expect(await migrate({ url })).toEqual([])
  expect(await listTables(application, 'public')).toEqual(['partitions', 'schema_migrations', 'users'])
  expect(await sql('select * from public.schema_migrations')).toEqual([{ version: '20240101' }])
  expect(await sql("select from pg_proc where pronamespace = 'public'::regnamespace")).toEqual([])
  const store = createPgStore({ url })
  await store.start()
  expect(await store.claimPartition({ partition: 0, owner: 'new' })).toEqual({ epoch: 1 })
  await store.stop()
})

test('a first migration that fails late leaves nothing behind, names the table in its way, and can be repeated', async () => {
  const application = await setup(false)
  const { sql } = application
  const url = `${application.url}?options=-c%20search_path%3Dshop`
  await sql('create schema shop; create table shop.teams (id int)')
  await expect(migrate({ url })).rejects.toMatchObject({
    code: 'CONFIG_INVALID',
    message: expect.stringContaining('"teams" already exists'),
  })
  expect(await listTables(application, 'shop')).toEqual(['teams'])
  await sql('drop table shop.teams')
  expect(await migrate({ url })).toEqual(names)
})

test('a role that may not create a schema uses the one that it was given', async () => {
  const application = await setup(false)
  const role = uniqueName('celeriac_role')
  await application.sql(
    `create role ${role} login password 'secret'; grant create on schema public to ${role}`,
  )
  const url = Object.assign(new URL(application.url), { username: role, password: 'secret' }).href
  try {
    expect(await migrate({ url })).toEqual(names)
    expect(await migrationStatus({ url })).toMatchObject({ state: 'current' })
    expect(await listTables(application, 'public')).toContain('runs')
  } finally {
    await application.sql(`drop owned by ${role} cascade; drop role ${role}`)
  }
})

test('the tables go where the search path points', async () => {
  const { url, sql } = await setup(false)
  await sql('create schema celeriac')
  await migrate({ url: `${url}?options=-c%20search_path%3Dceleriac` })
  expect(
    await sql("select schemaname from pg_tables where tablename in ('runs', 'schema_migrations')"),
  ).toEqual([{ schemaname: 'celeriac' }, { schemaname: 'celeriac' }])
})

test('the previous schema is migrated with its rows', async () => {
  const { url, sql } = await setup(false)
  // The schema before the newest migration, as an older version left it.
  await sql('create table schema_migrations (name text primary key, applied_at timestamptz(3) not null)')
  for (const migration of (await readMigrations()).slice(0, -1)) await sql(migration.sql)
  for (const name of names.slice(0, -1)) await sql('insert into schema_migrations values ($1, now())', [name])
  await sql("insert into partitions values (3, 41, 'old', now())")
  expect(await migrate({ url })).toEqual(names.slice(-1))
  const store = createPgStore({ url })
  await store.start()
  expect(await store.claimPartition({ partition: 3, owner: 'new' })).toEqual({ epoch: 42 })
  await store.stop()
})

test('the owner of a database migrates and uses it without superuser rights', async () => {
  const { url: adminUrl, sql } = await setup(false)
  const url = new URL(adminUrl)
  const name = url.pathname.slice(1)
  url.username = url.password = name
  await sql(`create role ${name} login password '${name}'`)
  const store = createPgStore({ url: url.href })
  try {
    await sql(`alter database ${name} owner to ${name}`)
    expect(await migrate({ url: url.href })).toEqual(names)
    await store.start()
    expect(await store.claimPartition({ partition: 0, owner: 's1' })).toMatchObject({ epoch: 1 })
  } finally {
    await store.stop()
    await sql(`reassign owned by ${name} to current_user`)
    await sql(`drop role ${name}`)
  }
})

test('the markers that 0.6.0 leaves among the migrations keep nobody from starting', async () => {
  const { url, sql } = await setup(true)
  for (const name of ['number_of_partitions_changed', 'a_team_is_private'])
    await sql("insert into schema_migrations values ($1, now(), 'breaking')", [name])
  expect(await migrationStatus({ url })).toMatchObject({ state: 'current', breaking: [] })
})
