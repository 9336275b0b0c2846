import { AppError, messageOf } from '@celeriac/core'
import type { PostgresHost } from '@celeriac/runtime'
import pg from 'pg'
import type { StoreLogger } from '../database.ts'
import { isConnectionUsable, sqlErrorOf } from '../sql-error.ts'
import { standbyMessage } from '../store-error.ts'
import { ReadOnlyHost } from './connect-failure.ts'
import type { DatabaseAddress } from './database-address.ts'
import { findWriter } from './find-writer.ts'
import { beginSession, type Limits, type Session } from './session.ts'

export type SessionFacts = Pick<Session, 'isPooled' | 'searchPath'>
type PoolName = 'work' | 'ping'
type PoolConfig = pg.PoolConfig & { readonly connectionTimeoutMillis: number }

export interface WriterPoolsOptions {
  readonly address: DatabaseAddress
  readonly pools: Readonly<Record<PoolName, PoolConfig>>
  readonly limits: Limits
  readonly usesOwnSchema: boolean
  readonly logger: StoreLogger | undefined
}

/**
 * Pools of connections that follow the writer. They connect to one host, and all hosts are asked again when a
 * connection to it fails or turns read-only. A statement is never repeated here: it may have taken effect.
 */
export class WriterPools {
  readonly #options: WriterPoolsOptions
  readonly #pools: Readonly<Record<PoolName, pg.Pool>>
  readonly #sessions = new Map<pg.ClientBase, Session>()
  readonly #closed = new AbortController()
  #host: PostgresHost | undefined
  #search: Promise<void> | null = null
  /** The outcome of the last search, if it found no writer. */
  #failure: unknown = null

  constructor(options: WriterPoolsOptions) {
    this.#options = options
    this.#pools = { work: this.#createPool(options.pools.work), ping: this.#createPool(options.pools.ping) }
    const { address } = options
    const [host, ...others] = address.url.hosts
    // A single host needs no search unless the first try fails.
    if (others.length === 0) this.#moveTo(host, address.loadClientConfig(host, address.listTries(host)[0]))
  }

  async close(): Promise<void> {
    this.#closed.abort()
    await this.#pools.ping.end()
    await this.#pools.work.end()
  }

  /** A connection is reused only if it takes writes, and if its last error was the server's answer. */
  async use<T>(
    name: PoolName,
    work: (client: pg.PoolClient, session: SessionFacts) => Promise<T>,
  ): Promise<T> {
    const client = await this.#connect(name)
    const session = this.#sessions.get(client)
    let isUsable = session?.isReadOnly === false
    try {
      return await work(client, session ?? { isPooled: true, searchPath: null })
    } catch (error) {
      if (isConnectionUsable(error)) throw error
      isUsable = false
      this.#searchInBackground()
      if (session?.isStandby !== true || sqlErrorOf(error)?.sqlState !== '25006') throw error
      throw new AppError('STORE_UNAVAILABLE', standbyMessage, {
        details: { sqlState: '25006' },
        cause: error,
      })
    } finally {
      client.release(!isUsable)
    }
  }

  async #connect(name: PoolName): Promise<pg.PoolClient> {
    const pool = this.#pools[name]
    if (this.#host !== undefined)
      try {
        return await pool.connect()
      } catch (error) {
        if (this.#closed.signal.aborted) throw error
        // The caller has waited long enough already.
        if (/timeout/.test(messageOf(error))) {
          this.#searchInBackground()
          throw this.#failure ?? error
        }
      }
    await (name === 'ping' ? this.#findWriterBriefly() : this.#findWriter())
    return pool.connect().catch((error: unknown) => {
      throw error instanceof ReadOnlyHost
        ? new AppError('STORE_UNAVAILABLE', 'the database is read-only')
        : error
    })
  }

  #findWriter(): Promise<void> {
    const { address, pools } = this.#options
    this.#search ??= findWriter(address, {
      ...(this.#host && { current: this.#host }),
      timeoutMs: pools.work.connectionTimeoutMillis,
      signal: this.#closed.signal,
    })
      .then(
        ({ host, config }) => this.#moveTo(host, config),
        (error: unknown) => {
          if (address.url.hosts.length > 1) this.#failure = error
          throw error
        },
      )
      .finally(() => (this.#search = null))
    return this.#search
  }

  /** A ping must end soon, while the search may wait for a silent host. */
  #findWriterBriefly(): Promise<void> {
    return new Promise((resolve, reject) => {
      const giveUp = (): void => reject(this.#failure ?? new Error('timeout exceeded when trying to connect'))
      const timer = setTimeout(giveUp, this.#options.pools.ping.connectionTimeoutMillis)
      void this.#findWriter()
        .then(resolve, reject)
        .finally(() => clearTimeout(timer))
    })
  }

  #searchInBackground(): void {
    if (this.#options.address.url.hosts.length > 1 && !this.#closed.signal.aborted)
      this.#findWriter().catch(() => undefined)
  }

  #moveTo(host: PostgresHost, config: pg.ClientConfig): void {
    const former = this.#host
    this.#host = host
    this.#failure = null
    for (const pool of Object.values(this.#pools)) Object.assign(pool.options, config)
    if (former === undefined || former === host) return
    this.#options.logger?.warn({ from: former, to: host }, 'the database has another primary')
    // Calls to a machine that has died would otherwise hold their connections until they time out.
    for (const client of this.#sessions.keys()) (client as pg.Client).connection.stream.destroy()
  }

  #createPool(config: PoolConfig): pg.Pool {
    const { address, limits, usesOwnSchema, logger } = this.#options
    // The pool waits for this hook, and closes the connection if it fails. Its types do not say so.
    const onConnect: (client: pg.ClientBase) => unknown = async (client) => {
      // A connection in use that breaks between two statements reports it here and nowhere else.
      client.on('error', () => undefined)
      const session = await beginSession(client, limits, config.connectionTimeoutMillis, usesOwnSchema)
      if (session.isReadOnly && address.needsWriter) throw new ReadOnlyHost(session.isStandby)
      this.#sessions.set(client, session)
      this.#failure = null
    }
    return new pg.Pool({ ...config, onConnect })
      .on('remove', (client) => this.#sessions.delete(client))
      .on('error', (error) => logger?.warn({ err: error }, 'lost a connection to the database'))
  }
}
