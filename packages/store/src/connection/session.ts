import { readUrlParameter, type PostgresUrl } from '@celeriac/runtime'
import type pg from 'pg'
import { ownSearchPath } from './own-schema.ts'

/** The driver would send these when it connects, and PgBouncer refuses that. */
export const limitParameters = ['statement_timeout', 'lock_timeout', 'idle_in_transaction_session_timeout']

/** Settings of the server, in milliseconds. */
export type Limits = readonly (readonly [name: string, value: number])[]

/** Limits in the URL take precedence. */
export function readLimits(url: PostgresUrl, defaults: Readonly<Record<string, number>>): Limits {
  return limitParameters.flatMap((name) => {
    const given = Number.parseInt(readUrlParameter(url, name) ?? '', 10)
    const value = Number.isNaN(given) ? defaults[name] : given
    return value === undefined ? [] : [[name, value] as const]
  })
}

/** A statement that has waited for a lock must see what its holder wrote, which stricter levels hide. */
const isolation = ['default_transaction_isolation', 'read committed'] as const

export interface Session {
  /** Behind a pooler, each transaction may run in another server process, which other clients use too. */
  readonly isPooled: boolean
  readonly isReadOnly: boolean
  readonly isStandby: boolean
  /** Behind a pooler, each transaction must set this. Null if the connection finds the tables as it is. */
  readonly searchPath: string | null
}

/**
 * Finds out where a new connection leads, and sets the limits and the search path if the session is ours alone. A pooler is recognized by
 * the process id in its greeting, which it makes up. It greets before it has a server connection, so this waits for one.
 */
export async function beginSession(
  client: pg.ClientBase,
  limits: Limits,
  timeoutMs: number,
  usesOwnSchema = false,
): Promise<Session> {
  const greetedAs = Number((client as { processID?: number | null }).processID)
  const settings = [...limits, isolation].map(
    ([name, value]) =>
      `, case when pg_backend_pid() = ${greetedAs} then set_config('${name}', '${value}', false) end`,
  )
  const query = {
    text: `select pg_backend_pid() <> ${greetedAs} as "isPooled", pg_is_in_recovery() as "isStandby",
      current_setting('transaction_read_only') = 'on' as "isReadOnly"${settings.join('')}, path as "searchPath",
      case when pg_backend_pid() = ${greetedAs} and path is not null then set_config('search_path', path, false) end
      from (select ${usesOwnSchema ? ownSearchPath : 'null::text'} as path offset 0) found`,
    query_timeout: timeoutMs,
  }
  const [session] = (await client.query<Session>(query)).rows
  if (session === undefined) throw new Error('the database did not describe the session')
  return session
}
