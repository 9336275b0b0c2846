/** Database access for `celeriac restore` and `celeriac backup --verify`. */
import { formatPostgresUrl, newId, omitUrlParameters } from '@celeriac/runtime'
import { DatabaseAddress } from './connection/database-address.ts'
import { withDatabase, type MigrationTarget } from './migration/migrate-target.ts'
import { readMigrationStatus } from './migration/migrate.ts'

export interface DatabaseContents {
  readonly migrations: number
  readonly rows: number
  /** The files of all data sets and model versions. */
  readonly uris: readonly string[]
}

/** Scans every table, so it fails on a damaged one. */
export const readDatabaseContents = (target: MigrationTarget): Promise<DatabaseContents> =>
  withDatabase(target, async (database) => {
    const { applied } = await readMigrationStatus(database)
    return database.script(async (run) => {
      const tables = await run<{ name: string }>(
        'select relid::regclass::text as name from pg_stat_user_tables',
      )
      const uris: string[] = []
      let rows = 0
      for (const { name } of tables) {
        const [counted] = await run<{ rows: string }>(`select count(*)::text as rows from ${name}`)
        rows += Number(counted?.rows)
        if (name !== 'datasets' && name !== 'model_versions') continue
        for (const { uri } of await run<{ uri: string }>(`select distinct uri from ${name}`)) uris.push(uri)
      }
      return { migrations: applied.length, rows, uris }
    })
  })

/** Runs `work` with the URL of a new, empty database on the same server, and drops that database afterwards. */
export async function withScratchDatabase<T>(url: string, work: (url: string) => Promise<T>): Promise<T> {
  const name = `celeriac_verify_${newId().replaceAll('-', '')}`
  // Behind a pooler, setting a search path takes a transaction, in which these statements cannot run.
  const execute = (text: string): Promise<unknown> =>
    withDatabase({ url, isForeign: true }, (database) => database.call({ name: '', text }))
  const scratch = formatPostgresUrl({
    ...omitUrlParameters(new DatabaseAddress(url).url, ['dbname']),
    database: name,
  })
  await execute(`create database ${name} template template0`)
  try {
    return await work(scratch)
  } finally {
    await execute(`drop database ${name} with (force)`)
  }
}

/**
 * Makes the next scheduler take the database for a restored one, even if it has the object ids of the original. Returns
 * the number of calls that waited for a worker. The database may lack newer tables and columns until it is migrated.
 */
export const noteRestore = (target: MigrationTarget): Promise<number> =>
  withDatabase(target, (database) =>
    database.script(async (run) => {
      const has = async (table: string): Promise<boolean> =>
        (await run(`select from pg_class where oid = to_regclass('${table}')`)).length > 0
      if (await has('installation')) await run(`update installation set place = ''`)
      if (!(await has('task_calls'))) return 0
      const [row] = await run<{ calls: number }>(`select count(*)::int as calls from task_calls c
        where case when state in ('waiting', 'retrying') then to_jsonb(c) ->> 'waits_until' is null end`)
      return row?.calls ?? 0
    }),
  )
