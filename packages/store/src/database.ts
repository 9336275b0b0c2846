import type { PgDatabase, PgQueryResultHKT } from 'drizzle-orm/pg-core'
import type { Store, TaskHistoryStore, TaskResultStore } from '@celeriac/core'

/** The drizzle query builder, without what differs between drivers. */
export type Queryable = PgDatabase<PgQueryResultHKT>

/** A statement written out as SQL. The name is unique in the package: `pg` prepares it once per connection. */
export interface Statement {
  readonly name: string
  readonly text: string
}

/**
 * What the operations need of a driver. Errors are the driver's own; `store.ts` converts them. A connection that failed
 * in any way but a refused statement is never used again.
 */
export interface Database {
  open(): Promise<void>
  /** Waits for what is under way, then closes. Idempotent; legal before `open`. */
  close(): Promise<void>
  /** Runs one hand-written statement in a transaction of its own. Rows are objects by column name. */
  call<Row>(statement: Statement, params?: readonly unknown[]): Promise<readonly Row[]>
  /**
   * Runs one statement for a sign of life: not held up by other calls where connections can be had, and soon given up.
   * If `check` throws, the connection is replaced.
   */
  ask<Row>(statement: Statement, check: (rows: readonly Row[]) => void): Promise<void>
  /** Runs statements of the query builder that need no common transaction. Behind a pooler they share one. */
  query<T>(work: (db: Queryable) => Promise<T>): Promise<T>
  /** Runs `work` in one transaction (read committed). Rolls back when it rejects. */
  transaction<T>(work: (db: Queryable) => Promise<T>): Promise<T>
  /** Runs SQL text of any number of statements in one transaction, for migrations. */
  script<T>(work: (run: RunScript) => Promise<T>): Promise<T>
}

type Methods = Store & TaskHistoryStore & TaskResultStore

/** A method of the ports as a function that takes the database first. Its arguments and result are the port's. */
export type Operation<Name extends keyof Methods> = (
  database: Database,
  ...args: Parameters<NonNullable<Methods[Name]>>
) => ReturnType<NonNullable<Methods[Name]>>

export type RunScript = <Row>(text: string, params?: readonly unknown[]) => Promise<readonly Row[]>

/** The part of pino that the store uses. */
export interface StoreLogger {
  warn(fields: object, message: string): void
}
