/** A user's own database on the shared PostgreSQL or MariaDB, with an account that has a password. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createTestDatabase, needs, uniqueName } from '@celeriac/testkit'
import pg from 'pg'
import { mariadbCommand, queryMariadb } from '../../scripts/mariadb.mjs'

export interface UserDatabase {
  /** The URL of the account, for a connection. */
  readonly url: string
  /** Runs SQL as the administrator, and returns the cells as text. */
  query(sql: string): Promise<string[][]>
  /** Runs a query that returns a row in an open transaction. The returned function rolls it back. */
  hold(sql: string): Promise<() => Promise<unknown>>
  /** Whether the account has written rows in a transaction that now waits for a row lock. */
  isWriteBlocked(): Promise<boolean>
  drop(): Promise<void>
}

export function testMysqlUrl(): string {
  needs('MariaDB')
  return process.env['TEST_MYSQL_URL'] ?? 'mysql://root@127.0.0.1:3306'
}

function accountUrl(databaseUrl: string, user: string, password: string): string {
  return Object.assign(new URL(databaseUrl), { username: user, password: encodeURIComponent(password) }).href
}

export async function createPostgresDatabase(password: string): Promise<UserDatabase> {
  const database = await createTestDatabase({ isMigrated: false })
  const user = uniqueName('shop')
  const query = async (sql: string) => (await database.sql(sql)).map((row) => Object.values(row).map(String))
  await query(`CREATE ROLE ${user} LOGIN PASSWORD ${pg.escapeLiteral(password)}`)
  await query(`GRANT ALL ON SCHEMA public TO ${user}`)
  await query(`ALTER DEFAULT PRIVILEGES GRANT SELECT, INSERT ON TABLES TO ${user}`)
  return {
    url: accountUrl(database.url, user, password),
    query,
    async hold(sql) {
      const client = new pg.Client({ connectionString: database.url })
      await client.connect()
      await client.query(`BEGIN; ${sql}`)
      return () => client.end()
    },
    async isWriteBlocked() {
      const waiting = await query(`SELECT pid FROM pg_stat_activity
        WHERE usename = '${user}' AND wait_event = 'transactionid' AND backend_xid IS NOT NULL`)
      return waiting.length > 0
    },
    async drop() {
      await query(`DROP OWNED BY ${user}`)
      await query(`DROP ROLE ${user}`)
      await database.drop()
    },
  }
}

export async function createMariadbDatabase(password: string): Promise<UserDatabase> {
  const server = testMysqlUrl()
  const name = uniqueName('shop')
  const url = new URL(`/${name}`, server).href
  const query = async (sql: string) => queryMariadb(url, sql).map((line) => line.split('\t'))
  // An anonymous account at localhost would take precedence over one at '%'.
  const accounts = [`${name}@'%'`, `${name}@localhost`]
  queryMariadb(server, `CREATE DATABASE ${name}`)
  for (const account of accounts)
    await query(`CREATE USER ${account} IDENTIFIED BY '${password}';
      GRANT SELECT, INSERT, CREATE ON ${name}.* TO ${account}`)
  return {
    url: accountUrl(url, name, password),
    query,
    async hold(sql) {
      const { client, options, env } = mariadbCommand(url)
      const session = spawn(client, [...options, '--unbuffered'], { env, stdio: ['pipe', 'pipe', 'inherit'] })
      const closed = once(session, 'close')
      session.stdin.write(`BEGIN; ${sql};\n`)
      await once(session.stdout, 'data')
      return () => {
        session.stdin.end()
        return closed
      }
    },
    async isWriteBlocked() {
      const waiting = await query(`SELECT id FROM information_schema.innodb_trx
        JOIN information_schema.processlist ON id = trx_mysql_thread_id
        WHERE user = '${name}' AND trx_state = 'LOCK WAIT' AND trx_rows_modified > 0`)
      return waiting.length > 0
    },
    async drop() {
      await query(`DROP USER ${accounts.join(', ')}; DROP DATABASE ${name}`)
    },
  }
}
