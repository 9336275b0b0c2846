import {
  AppError,
  type CallOutbox,
  type MarkedTransaction,
  type OutboxEntry,
  type OutboxMarks,
} from '@celeriac/core'
import type { SQL } from 'drizzle-orm'
import type { Database, RunScript } from './database.ts'
import { PgDatabase, type PgDatabaseOptions } from './pg-database.ts'
import { inlined } from './sql-rows.ts'
import { toStoreError } from './store-error.ts'

export interface PgCallOutboxOptions extends PgDatabaseOptions {
  /** A name with or without a schema. */
  readonly table: string
}

/** Identifies the table, so that a transaction on another database is noticed. */
interface TableIdentity {
  /** Quoted, with its schema. The caller's connection may have another search path. */
  readonly name: string
  readonly database: string
  readonly oid: string
}

const batchRows = 500
/** A batch ends with the message that crosses this size. */
const batchBytes = 16_777_216
const longestBackoffS = 60
const mostFound = 10

/** The mark is part of the message, because the application's role may not be allowed to add a column. */
const markOfRow = `substring(left(message, 64) from '^[{]"broker":"([0-9a-f]+)"')`
const hasMark = (marks: string): string =>
  `(${markOfRow} is null or coalesce(${markOfRow} = any(${marks}::text[]), true))`
const isSelected = `exists (select from unnest($1::text[]) as part where strpos(message, part) > 0) and ${hasMark('$2')}`

/** The outbox lives in the application's database, so it is not part of the migrations. */
export const createPgCallOutbox = (options: PgCallOutboxOptions): CallOutbox =>
  new PgCallOutbox(new PgDatabase({ ...options, isForeign: true }), options.table)

class PgCallOutbox implements CallOutbox {
  readonly #database: Database
  readonly #given: string
  #table: TableIdentity = { name: '', database: '', oid: '' }

  constructor(database: Database, table: string) {
    this.#database = database
    this.#given = table
      .split('.')
      .map((part) => `"${part.replaceAll('"', '""')}"`)
      .join('.')
  }

  async start(): Promise<void> {
    try {
      await this.#database.open()
      this.#table = await this.#database.script((run) => ensureTable(run, this.#given))
    } catch (error) {
      await this.#database.close()
      throw toStoreError(error)
    }
  }

  stop(): Promise<void> {
    return this.#database.close()
  }

  async add({ client, id, serial }: MarkedTransaction, entries: readonly OutboxEntry[]): Promise<void> {
    const run = statementRunner(client)
    const transactionId = await id
    const isThere = async (): Promise<boolean> => {
      const { name, database, oid } = this.#table
      const text = 'select 1 where current_database() = $1 and to_regclass($2)::oid::text = $3'
      return (await run(text, [database, name, oid])).length > 0
    }
    // The check is a statement of its own, because an insert into a missing table would abort the caller's transaction.
    if (!(await isThere())) {
      // A restore gives the table a new oid.
      this.#table = await this.#script((own) => ensureTable(own, this.#given))
      if (!(await isThere()))
        throw new AppError('CONFIG_INVALID', 'the transaction is not on the database that `outbox` names', {
          details: { database: this.#table.database, table: this.#table.name },
        })
    }
    const inserted = await run(
      `insert into ${this.#table.name} (due_at, message)
       select statement_timestamp() + (entry ->> 'delayMs')::float8 * interval '1 millisecond', entry ->> 'message'
       from json_array_elements($1::text::json) with ordinality as entries (entry, place)
       where txid_current()::text = $2 and nullif(current_setting('celeriac.last_call', true), '')::bigint >= $3::text::bigint
       order by place returning 1`,
      [JSON.stringify(entries), transactionId, String(serial)],
    )
    if (inserted.length < entries.length)
      throw new AppError(
        'CONFIG_INVALID',
        'the call was not sent, because its transaction is not open; begin it first, and await the call before it ends',
      )
  }

  relay(
    publish: (messages: readonly string[]) => Promise<readonly (string | null)[]>,
    marks: OutboxMarks,
  ): Promise<number> {
    const { name } = this.#table
    return this.#script(async (run) => {
      const rows = await run<{ id: string; message: string }>(
        `with due as (
           select id, due_at, message from ${name} where due_at <= now() and ${hasMark('$2')}
           order by due_at, id limit ${batchRows} for update skip locked
         )
         select id, message
         from (select *, sum(octet_length(message)) over (order by due_at, id) - octet_length(message) as before from due) sized
         where before < $1 order by due_at, id`,
        [batchBytes, marks],
      )
      if (rows.length === 0) return 0
      const reasons = await publish(rows.map(({ message }) => message))
      await run(
        `with outcome as (select * from unnest($1::bigint[], $2::text[]) as each (id, reason)),
         sent as (delete from ${name} where id in (select id from outcome where reason is null))
         update ${name} as outbox
         set failures = failures + 1, last_error = reason,
           due_at = clock_timestamp() + least(${longestBackoffS}, 2 ^ least(failures, 10)) * interval '1 second'
         from outcome where outbox.id = outcome.id and reason is not null`,
        [rows.map(({ id }) => id), reasons],
      )
      return rows.length
    })
  }

  async listMarks(): Promise<readonly { mark: string; overdueMs: number }[]> {
    return this.#script((run) =>
      run(
        `select mark, (extract(epoch from now() - min(due_at)) * 1000)::float8 as "overdueMs"
         from (select ${markOfRow} as mark, due_at from ${this.#table.name} where due_at <= now()) due
         where mark is not null group by mark`,
      ),
    )
  }

  async count(texts: readonly string[], marks: OutboxMarks): Promise<{ due: number; delayed: number }> {
    const [counts] = await this.#script((run) =>
      run<{ due: number; delayed: number }>(
        `select (count(*) filter (where due_at <= now()))::int as due, (count(*) filter (where due_at > now()))::int as delayed
         from ${this.#table.name} where ${isSelected}`,
        [texts, marks],
      ),
    )
    return counts ?? { due: 0, delayed: 0 }
  }

  async find(texts: readonly string[], marks: OutboxMarks): Promise<readonly string[]> {
    const text = `select message from ${this.#table.name} where ${isSelected} order by id desc limit ${mostFound}`
    const rows = await this.#script((run) => run<{ message: string }>(text, [texts, marks]))
    return rows.map(({ message }) => message)
  }

  async delete(texts: readonly string[], marks: OutboxMarks, withDelayed: boolean): Promise<number> {
    const [row] = await this.#script((run) =>
      run<{ deleted: number }>(
        `with deleted as (delete from ${this.#table.name} where ${isSelected} and ($3 or due_at <= now()) returning 1)
         select count(*)::int as deleted from deleted`,
        [texts, marks, withDelayed],
      ),
    )
    return row?.deleted ?? 0
  }

  #script<Result>(work: (run: RunScript) => Promise<Result>): Promise<Result> {
    return this.#database.script(work).catch((error: unknown) => Promise.reject(toStoreError(error)))
  }
}

/** Looks before it creates, so that a role without the right to create tables can use one that exists. */
async function ensureTable(run: RunScript, table: string): Promise<TableIdentity> {
  const find = async (): Promise<TableIdentity | undefined> => {
    const [found] = await run<TableIdentity>(
      `select format('%s.%I', relnamespace::regnamespace, relname) as name, current_database() as database, oid::text
       from pg_class where oid = to_regclass($1)`,
      [table],
    )
    return found
  }
  const found = await find()
  if (found !== undefined) return found
  await run('select pg_advisory_xact_lock(hashtext($1))', [`celeriac outbox ${table}`])
  // The unique constraint is there for its index, which serves the relay's order.
  await run(
    `create table if not exists ${table} (
       id bigint generated always as identity primary key,
       due_at timestamptz not null,
       message text not null,
       failures integer not null default 0,
       last_error text,
       unique (due_at, id)
     )`,
  )
  const created = await find()
  if (created === undefined) throw new AppError('INTERNAL_ERROR', 'the outbox table was not created')
  return created
}

type RunStatement = (text: string, params: readonly string[]) => Promise<readonly unknown[]>
/** Most drivers answer with `rows`. Drizzle on postgres.js answers with the list itself. */
type Answer = { readonly rows: readonly unknown[] } | readonly unknown[]

const rowsIn = (answer: Answer): readonly unknown[] => ('rows' in answer ? answer.rows : answer)

/** Recognizes clients by their shape, because the application has its own copies of pg and drizzle. */
function statementRunner(transaction: object): RunStatement {
  // A program without types may pass null.
  const given = Object(transaction) as {
    query?: unknown
    execute?: (query: SQL) => Promise<Answer>
    rollback?: unknown
    idleCount?: unknown
  }
  const { execute, query } = given
  if (typeof execute === 'function' && typeof given.rollback === 'function')
    return async (text, params) => rowsIn(await execute.call(given, inlined({ name: '', text }, params)))
  // A pool would run the insert on any of its connections, outside the transaction.
  if (typeof query === 'function' && given.idleCount === undefined)
    return async (text, params) => rowsIn((await query.call(given, text, [...params])) as Answer)
  throw new AppError(
    'CONFIG_INVALID',
    'tx must be a pg client or a drizzle transaction, not a pool or a database; transactions of Prisma, Kysely, Knex, postgres.js and TypeORM work too, and any other can be wrapped as { query: (text, values) => rows }',
  )
}
