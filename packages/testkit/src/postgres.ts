import { migrate } from '@celeriac/store'
import pg from 'pg'
import { needs } from './requirements.ts'
import { uniqueName } from './unique-name.ts'

/** A database of its own on the test server, named by TEST_DATABASE_URL. Dropped by `drop`, whoever still uses it. */
export interface TestDatabase {
  readonly url: string
  /** Runs SQL beside the store. */
  readonly sql: <Row extends object>(text: string, params?: readonly unknown[]) => Promise<Row[]>
  drop(): Promise<void>
}

/** A client that finds Celeriac's tables, whether they are in their own schema or where an earlier release put them. */
export const createSqlClient = (url: string, config: pg.ClientConfig = {}): pg.Client =>
  new pg.Client({ connectionString: url, options: '-c search_path=celeriac,public', ...config })

export function testDatabaseUrl(): string {
  needs('PostgreSQL')
  return process.env['TEST_DATABASE_URL'] ?? 'postgres://postgres@127.0.0.1:5432/postgres'
}

/**
 * Creates an empty database, or (default) one with Celeriac's newest schema.
 * Rejects when the server cannot be reached: an integration test never skips itself.
 */
export async function createTestDatabase(
  options: { readonly isMigrated?: boolean } = {},
): Promise<TestDatabase> {
  const adminUrl = testDatabaseUrl()
  const name = uniqueName('celeriac_test')
  const { isMigrated = true } = options
  // `npm test` migrates one database for the whole run.
  const template = isMigrated ? process.env['TEST_DATABASE_TEMPLATE'] : undefined
  await runOnce(adminUrl, `create database ${name} template ${template ?? 'default'}`)
  const url = new URL(adminUrl)
  url.pathname = `/${name}`
  const client = createSqlClient(url.href)
  // The server may end the session before `drop` does, in tests that break connections.
  client.on('error', () => undefined)
  await client.connect()
  if (isMigrated && template === undefined) await migrate({ url: url.href })
  return {
    url: url.href,
    sql: async <Row extends object>(text: string, params: readonly unknown[] = []) =>
      (await client.query<Row>(text, [...params])).rows,
    drop: async () => {
      await client.end()
      await runOnce(adminUrl, `drop database ${name} with (force)`)
    },
  }
}

async function runOnce(url: string, text: string): Promise<void> {
  const client = new pg.Client({ connectionString: url, connectionTimeoutMillis: 5_000 })
  await client.connect()
  try {
    await client.query(text)
  } finally {
    await client.end()
  }
}
