import { AppError, messageOf } from '@celeriac/core'
import { installedSchema, ownSchema } from '../connection/own-schema.ts'
import type { Database, RunScript } from '../database.ts'
import { sqlErrorOf } from '../sql-error.ts'
import { readMigrations, type Migration } from './migration-files.ts'
import { migrationNames } from './migration-names.ts'

/** What a database has been through, compared with what this version of the code knows. */
export interface MigrationStatus {
  /**
   * `newer`: the database knows migrations that this code does not; it may be used all the same unless `breaking` names
   * some. `older`: migrations are pending.
   */
  readonly state: 'current' | 'older' | 'newer'
  readonly applied: readonly string[]
  readonly pending: readonly { readonly name: string; readonly kind: Migration['kind'] }[]
  /** Names in the database that this version does not know. */
  readonly unknown: readonly string[]
  /** Those of `unknown` that this version cannot live with: breaking ones, and ones that do not say what they are. */
  readonly breaking: readonly string[]
}

/** Releases up to 0.6.0 note these as breaking migrations, to shut out still older ones. They are no migrations. */
const markers = ['number_of_partitions_changed', 'a_team_is_private']

/** Any constant will do, as long as nothing else takes an advisory lock with it. ASCII of "celeriac". */
const lockKey = '7162257311364378979'

/**
 * Brings the schema to this version; gives the migrations that it carried out itself. Any number of processes may do
 * so at once: each step is one transaction that holds an advisory lock and looks first at what is left to do. A new
 * installation is one step, so a failure leaves nothing behind. An upgrade has one for each migration, which keeps locks short.
 * @throws AppError STORE_SCHEMA_NEWER, CONFIG_INVALID; then nothing was changed
 */
export async function migrateDatabase(database: Database): Promise<readonly string[]> {
  const migrations = await readMigrations()
  const applied: string[] = []
  for (;;) {
    const names = await database.script(async (run) => {
      // A standby gives no transaction an id, so it is refused even if there is nothing to do.
      await run('select pg_advisory_xact_lock($1::bigint), pg_current_xact_id()', [lockKey])
      const schema = await findInstallation(run)
      return schema === null ? install(run, migrations) : applyNext(run, migrations, schema)
    })
    if (names.length === 0) return applied
    applied.push(...names)
  }
}

const findInstallation = async (run: RunScript): Promise<string | null> =>
  (await run<{ name: string | null }>(`select ${installedSchema} as name where $1::int = 1`, [1]))[0]?.name ??
  null

/** No statement of a migration may then find a table of the application. */
const confineTo = (run: RunScript, schema: string): Promise<unknown> =>
  run("select set_config('search_path', $1, true)", [schema])

async function install(run: RunScript, migrations: readonly Migration[]): Promise<string[]> {
  // The connection begins its path with our schema if it wants it. A role that may not create one keeps its own.
  const missing = await run(
    `select where split_part(current_setting('search_path'), ',', 1) = $1 and to_regnamespace($1) is null
      and has_database_privilege(current_database(), 'create')`,
    [ownSchema],
  )
  if (missing.length > 0) await run(`create schema ${ownSchema}`)
  const [{ schema } = { schema: null }] = await run<{ schema: string | null }>(
    'select quote_ident(current_schema()) as schema where $1::int = 1',
    [1],
  )
  if (schema !== null) await confineTo(run, schema)
  try {
    await run(
      'create table schema_migrations (name text primary key, applied_at timestamptz(3) not null, kind text)',
    )
    for (const migration of migrations) await apply(run, migration)
  } catch (cause) {
    if (sqlErrorOf(cause)?.sqlState !== '42P07') throw cause
    throw new AppError(
      'CONFIG_INVALID',
      `nothing was changed, because in the schema ${schema}, ${messageOf(cause)}`,
      {
        details: {
          next: `create the schema ${ownSchema} for this database user, and name no search_path in the URL`,
        },
        cause,
      },
    )
  }
  return migrations.map(({ name }) => name)
}

async function applyNext(
  run: RunScript,
  migrations: readonly Migration[],
  schema: string,
): Promise<string[]> {
  await confineTo(run, schema)
  await addKinds(run, migrations)
  const status = compare(migrations, await appliedRows(run))
  refuseBreaking(status)
  const [next] = status.pending
  const migration = migrations.find(({ name }) => name === next?.name)
  if (migration === undefined) return []
  // A newer version has gone ahead in another order: what this one would do now, nobody has tried.
  if (status.unknown.length > 0) throw newer(status)
  await apply(run, migration)
  return [migration.name]
}

async function apply(run: RunScript, migration: Migration): Promise<void> {
  await run(migration.sql)
  await run('insert into schema_migrations (name, applied_at, kind) values ($1, now(), $2)', [
    migration.name,
    migration.kind,
  ])
}

/**
 * What each migration was, in the database itself: older code, which does not know it, has to ask. Databases of versions
 * before this column get it here rather than by a migration, because each migration, the first included, is noted in it.
 */
async function addKinds(run: RunScript, migrations: readonly Migration[]): Promise<void> {
  if (await hasKinds(run)) return
  await run('alter table schema_migrations add column kind text')
  for (const { name, kind } of migrations)
    await run('update schema_migrations set kind = $2 where name = $1', [name, kind])
}

async function hasKinds(run: RunScript): Promise<boolean> {
  const rows = await run(
    "select 1 from pg_attribute where attrelid = 'schema_migrations'::regclass and attname = 'kind' and attnum > $1",
    [0],
  )
  return rows.length > 0
}

/** Changes nothing. An empty database is `older`. */
export async function readMigrationStatus(database: Database): Promise<MigrationStatus> {
  const migrations = await readMigrations()
  return compare(migrations, await readAppliedRows(database))
}

const readAppliedRows = (database: Database): Promise<readonly AppliedRow[]> =>
  database.script(async (run) => ((await findInstallation(run)) === null ? [] : appliedRows(run)))

/**
 * Opens the database, and closes it again if this version cannot work with its schema. A database that is ahead by
 * compatible migrations alone serves this version as before.
 * @throws AppError STORE_SCHEMA_OLDER, or STORE_SCHEMA_NEWER when a migration ahead is not compatible
 */
export async function openUsable(database: Database, { isMigratedOnStart = false } = {}): Promise<void> {
  await database.open()
  try {
    if (isMigratedOnStart) await migrateDatabase(database)
    const rows = await readAppliedRows(database)
    refuseBreaking(findUnknown(migrationNames, rows))
    const pending = migrationNames.filter((name) => !rows.some((row) => row.name === name))
    if (pending.length > 0)
      throw new AppError('STORE_SCHEMA_OLDER', 'the database is not migrated to this version', {
        details: { pending },
      })
  } catch (error) {
    await database.close()
    throw error
  }
}

type Ahead = Pick<MigrationStatus, 'unknown' | 'breaking'>

function refuseBreaking(status: Ahead): void {
  if (status.breaking.length > 0) throw newer(status)
}

const newer = ({ unknown, breaking }: Ahead): AppError =>
  new AppError('STORE_SCHEMA_NEWER', 'the database was migrated by a newer version', {
    details: { unknown, breaking },
  })

interface AppliedRow {
  readonly name: string
  /** Null: noted by a version that did not say. */
  readonly kind: string | null
}

async function appliedRows(run: RunScript): Promise<readonly AppliedRow[]> {
  const kind = (await hasKinds(run)) ? 'kind' : 'null::text as kind'
  return run<AppliedRow>(
    `select name, ${kind} from schema_migrations where name not in ($1, $2) order by name`,
    markers,
  )
}

function compare(migrations: readonly Migration[], rows: readonly AppliedRow[]): MigrationStatus {
  const applied = rows.map(({ name }) => name)
  const done = new Set(applied)
  const known = migrations.map(({ name }) => name)
  const { unknown, breaking } = findUnknown(known, rows)
  const pending = migrations.filter(({ name }) => !done.has(name)).map(({ name, kind }) => ({ name, kind }))
  const state = unknown.length > 0 ? 'newer' : pending.length > 0 ? 'older' : 'current'
  return { state, applied, pending, unknown, breaking }
}

function findUnknown(known: readonly string[], rows: readonly AppliedRow[]): Ahead {
  const unknown = rows.filter(({ name }) => !known.includes(name))
  return {
    unknown: unknown.map(({ name }) => name),
    breaking: unknown.filter(({ kind }) => kind !== 'compatible').map(({ name }) => name),
  }
}
