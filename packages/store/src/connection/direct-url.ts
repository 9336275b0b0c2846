import { AppError } from '@celeriac/core'
import { formatPostgresUrl, omitUrlParameters, readUrlParameter } from '@celeriac/runtime'
import pg from 'pg'
import { toStoreError } from '../store-error.ts'
import { DatabaseAddress } from './database-address.ts'
import { findWriter } from './find-writer.ts'
import { limitParameters } from './session.ts'

const timeoutMs = 5_000

/**
 * The URL of the writer alone, for `pg_dump` and `pg_restore`. Refuses a pooler in transaction mode: these programs
 * clear `search_path` for their session, and the pooler would hand that session to the schedulers.
 * @throws AppError CONFIG_INVALID, STORE_UNAVAILABLE
 */
export async function resolveDirectUrl(text: string): Promise<string> {
  const address = new DatabaseAddress(text)
  try {
    const { host, config, session } = await findWriter(address, { timeoutMs })
    if (session.isPooled && (await sharesSessions(config)))
      throw new AppError(
        'CONFIG_INVALID',
        'pg_dump and pg_restore cannot work through a pooler in transaction mode',
        {
          details: {
            next: 'for this command, set CELERIAC_DATABASE_URL to PostgreSQL itself or to a session pool',
          },
        },
      )
    const url = omitUrlParameters(address.url, [...limitParameters, 'query_timeout', 'ssl'])
    // libpq's default is `prefer`, which must not replace a mode that verifies.
    const isImplied = readUrlParameter(url, 'sslmode') === undefined && address.tls.mode !== 'allow'
    const parameters = [...url.parameters, ...(isImplied ? [`sslmode=${address.tls.mode}`] : [])]
    return formatPostgresUrl({ ...url, hosts: [host], parameters })
  } catch (error) {
    throw toStoreError(error)
  }
}

/** In session mode, each of two clients keeps a server process of its own. */
async function sharesSessions(config: pg.ClientConfig): Promise<boolean> {
  const limits = { connectionTimeoutMillis: timeoutMs, query_timeout: timeoutMs }
  const clients = [0, 1].map(() => new pg.Client({ ...config, ...limits }).on('error', () => undefined))
  try {
    for (const client of clients) await client.connect()
    const seen = clients.map((client) => ({ client, pids: new Set<unknown>() }))
    for (let round = 0; round < 10; round++)
      for (const { client, pids } of seen)
        pids.add((await client.query<{ pid: number }>('select pg_backend_pid() as pid')).rows[0]?.pid)
    const pids = seen.flatMap((each) => [...each.pids])
    return pids.length > 2 || pids[0] === pids[1]
  } finally {
    await Promise.all(clients.map((client) => client.end()))
  }
}
