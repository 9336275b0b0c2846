import pg from 'pg'
import { DatabaseAddress } from './connection/database-address.ts'
import { readLimits } from './connection/session.ts'
import { WriterPools, type SessionFacts } from './connection/writer-pools.ts'
import type { Database, Queryable, RunScript, Statement, StoreLogger } from './database.ts'
import { isConnectionUsable } from './sql-error.ts'

/**
 * PostgreSQL through a pool of connections.
 *
 * Failure cases: a lost connection surfaces as an error of the call that used it, or on the pool when it was idle; both
 * are handled, so the process never ends because of one. A connection is given back only when its last error, if any,
 * was the server's answer; after a client-side timeout its state is unknown and it is closed.
 *
 * Behind a pooler nothing may outlive a transaction, so statements have no names, and limits and the search path are set in each transaction.
 */
export interface PgDatabaseOptions {
  /** libpq's form, which may list several hosts. */
  readonly url: string
  /** Connections at most. Default 10. */
  readonly poolSize?: number
  /** Shown in `pg_stat_activity`. Default `celeriac`. */
  readonly applicationName?: string
  /** Longest run time of one statement in ms, enforced by the server; +5 s by the client. 0 = no limit. Default 30,000. */
  readonly statementTimeoutMs?: number
  /** Longest wait for a connection in ms. Default 5,000. */
  readonly connectTimeoutMs?: number
  /** The tables are an application's, so its search path stays as it is. Default false. */
  readonly isForeign?: boolean
  readonly logger?: StoreLogger
}

const clientGraceMs = 5_000
const idleInTransactionTimeoutMs = 30_000
/** Of a sign of life, for its connection and again for its answer: longer than anybody waits for one, so that they say so. */
const askTimeoutMs = 1_500

export class PgDatabase implements Database {
  readonly #options: PgDatabaseOptions
  readonly #builders = new WeakMap<pg.PoolClient, Queryable>()
  readonly #createBuilder: ((client: pg.PoolClient) => Queryable) | undefined
  #pools: WriterPools | null = null
  #beginPooled = 'begin'
  #limitsStatements = false

  /** The stores of the task queue use plain SQL and pass no query builder, which keeps it out of bundled callers. */
  constructor(options: PgDatabaseOptions, createBuilder?: (client: pg.PoolClient) => Queryable) {
    this.#createBuilder = createBuilder
    this.#options = options
  }

  async open(): Promise<void> {
    if (this.#pools !== null) return
    const { statementTimeoutMs = 30_000, connectTimeoutMs = 5_000, poolSize = 10, logger } = this.#options
    const address = new DatabaseAddress(this.#options.url)
    const limits = readLimits(address.url, {
      statement_timeout: statementTimeoutMs,
      idle_in_transaction_session_timeout: idleInTransactionTimeoutMs,
    })
    this.#beginPooled = [
      'begin isolation level read committed',
      ...limits.map(([name, value]) => `set local ${name} = ${value}`),
    ].join('; ')
    this.#limitsStatements = statementTimeoutMs > 0
    const named = { application_name: this.#options.applicationName ?? 'celeriac' }
    const work = {
      ...named,
      max: poolSize,
      connectionTimeoutMillis: connectTimeoutMs,
      keepAlive: true,
      keepAliveInitialDelayMillis: 10_000,
      // The client's own limit is for a connection that went silent: the server's would never arrive.
      ...(statementTimeoutMs > 0 && { query_timeout: statementTimeoutMs + clientGraceMs }),
    }
    // Pings have a connection of their own: a busy pool must not look like an unreachable database.
    const ping = { ...named, max: 1, connectionTimeoutMillis: askTimeoutMs, query_timeout: askTimeoutMs }
    const usesOwnSchema = this.#options.isForeign !== true
    this.#pools = new WriterPools({ address, pools: { work, ping }, limits, usesOwnSchema, logger })
    try {
      await this.#pools.use('work', async () => undefined)
    } catch (error) {
      await this.close()
      throw error
    }
  }

  async close(): Promise<void> {
    const pools = this.#pools
    this.#pools = null
    await pools?.close()
  }

  call<Row>({ name, text }: Statement, params: readonly unknown[] = []): Promise<readonly Row[]> {
    return this.#withLimits(async (client, isPooled) => {
      const result = await client.query({ name: isPooled ? '' : name, text, values: [...params] })
      return result.rows as readonly Row[]
    })
  }

  async ask<Row>({ name, text }: Statement, check: (rows: readonly Row[]) => void): Promise<void> {
    await this.#started().use('ping', async (client, session) => {
      const run = () => client.query({ name: session.isPooled ? '' : name, text })
      const result = await (needsPath(session) ? inTransaction(client, this.#begin(session), run) : run())
      check(result.rows as readonly Row[])
    })
  }

  query<T>(work: (db: Queryable) => Promise<T>): Promise<T> {
    return this.#withLimits((client) => work(this.#builder(client)))
  }

  transaction<T>(work: (db: Queryable) => Promise<T>): Promise<T> {
    return this.#withTransaction((client) => work(this.#builder(client)))
  }

  script<T>(work: (run: RunScript) => Promise<T>): Promise<T> {
    return this.#withTransaction((client) =>
      work(async <Row>(text: string, params: readonly unknown[] = []) => {
        // Without parameters the simple protocol is used, which takes several statements at once.
        const result = await client.query(text, params.length === 0 ? undefined : [...params])
        return (Array.isArray(result) ? [] : result.rows) as readonly Row[]
      }),
    )
  }

  async #withLimits<T>(work: (client: pg.PoolClient, isPooled: boolean) => Promise<T>): Promise<T> {
    return this.#started().use('work', (client, session) =>
      (session.isPooled && this.#limitsStatements) || needsPath(session)
        ? inTransaction(client, this.#begin(session), () => work(client, session.isPooled))
        : work(client, session.isPooled),
    )
  }

  async #withTransaction<T>(work: (client: pg.PoolClient) => Promise<T>): Promise<T> {
    return this.#started().use('work', (client, session) =>
      inTransaction(client, this.#begin(session), () => work(client)),
    )
  }

  #begin({ isPooled, searchPath }: SessionFacts): string {
    if (!isPooled) return 'begin'
    if (searchPath === null) return this.#beginPooled
    return `${this.#beginPooled}; select set_config('search_path', ${pg.escapeLiteral(searchPath)}, true)`
  }

  #started(): WriterPools {
    if (this.#pools === null) throw new Error('the store is not started')
    return this.#pools
  }

  #builder(client: pg.PoolClient): Queryable {
    const known = this.#builders.get(client)
    if (known !== undefined) return known
    if (this.#createBuilder === undefined) throw new Error('this database was opened without a query builder')
    const builder = this.#createBuilder(client)
    this.#builders.set(client, builder)
    return builder
  }
}

const needsPath = ({ isPooled, searchPath }: SessionFacts): boolean => isPooled && searchPath !== null

async function inTransaction<T>(client: pg.PoolClient, begin: string, work: () => Promise<T>): Promise<T> {
  await client.query(begin)
  try {
    const result = await work()
    await client.query('commit')
    return result
  } catch (error) {
    // On a dead connection there is nothing to roll back. An error of our own (no SQLSTATE) leaves a live connection,
    // but it is closed like a dead one: rare, and never wrong.
    if (isConnectionUsable(error)) await client.query('rollback')
    throw error
  }
}
