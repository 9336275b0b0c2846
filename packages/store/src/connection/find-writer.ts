import { setTimeout as delay } from 'node:timers/promises'
import type { PostgresHost } from '@celeriac/runtime'
import pg from 'pg'
import { dependsOnTls, lacksTls, ReadOnlyHost, toConnectError, type HostFailure } from './connect-failure.ts'
import type { DatabaseAddress } from './database-address.ts'
import { beginSession, type Session } from './session.ts'

/** A host, and the settings with which it accepted a connection. */
export interface Route {
  readonly host: PostgresHost
  readonly config: pg.ClientConfig
  readonly session: Session
}

export interface SearchOptions {
  /** The host in use, which takes precedence over the order in the URL. */
  readonly current?: PostgresHost
  readonly timeoutMs: number
  readonly signal?: AbortSignal
}

/** Once a writer has answered, the hosts before it in the list get this much longer. */
const headStartMs = 250

/**
 * Finds the first host that takes writes. All are asked at once: in turn, as libpq does it, every dead machine would
 * cost a timeout.
 */
export async function findWriter(address: DatabaseAddress, options: SearchOptions): Promise<Route> {
  const { current, timeoutMs } = options
  const hosts = address.url.hosts.toSorted((a, b) => Number(b === current) - Number(a === current))
  const clients: pg.Client[] = []
  const ended = new AbortController()
  const hangUp = (): void => {
    ended.abort()
    for (const client of clients) client.connection.stream.destroy()
  }

  async function connect(host: PostgresHost, isEncrypted: boolean): Promise<Route> {
    ended.signal.throwIfAborted()
    const config = address.loadClientConfig(host, isEncrypted)
    const client = new pg.Client({ ...config, connectionTimeoutMillis: timeoutMs })
    clients.push(client.on('error', () => undefined))
    await client.connect()
    const session = await beginSession(client, [], timeoutMs)
    void client.end()
    if (session.isReadOnly && address.needsWriter) throw new ReadOnlyHost(session.isStandby)
    return { host, config, session }
  }

  async function probe(host: PostgresHost): Promise<Route> {
    const [first, second] = address.listTries(host)
    try {
      return await connect(host, first)
    } catch (error) {
      if (second === undefined || !dependsOnTls(error)) throw error
      return connect(host, second).catch((again: unknown) => {
        // The encrypted try has the more telling error, unless the server has no TLS.
        const isFirstBetter = first ? !lacksTls(error) && dependsOnTls(again) : lacksTls(again)
        throw isFirstBetter ? error : again
      })
    }
  }

  options.signal?.addEventListener('abort', hangUp)
  const probes = hosts.map((host) => ({ host, route: probe(host) }))
  async function firstInOrder(): Promise<Route> {
    const failures: HostFailure[] = []
    for (const { host, route } of probes)
      try {
        return await route
      } catch (error) {
        failures.push({ host, error })
      }
    throw toConnectError(failures)
  }
  const inOrder = firstInOrder()
  const fastest = Promise.any(probes.map(({ route }) => route)).then(
    (route) => delay(headStartMs, route, { signal: ended.signal }),
    () => inOrder,
  )
  try {
    return await Promise.race([inOrder, fastest])
  } finally {
    options.signal?.removeEventListener('abort', hangUp)
    hangUp()
  }
}
