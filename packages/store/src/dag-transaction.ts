import { sql } from 'drizzle-orm'
import type { Database, Queryable } from './database.ts'
import { inlined, rowsOf } from './sql-rows.ts'

/** ASCII of "dags": keeps this advisory lock apart from all others. */
const lockKey = 1_684_105_075

/**
 * Runs `work` on a database whose statements all belong to one transaction. Only these transactions lock several DAGs, and
 * they take turns, so the order in which they do cannot cause a deadlock.
 */
export const inDagTransaction = <T>(
  database: Database,
  work: (enclosed: Database) => Promise<T>,
  shouldCommit: (result: T) => boolean = () => true,
): Promise<T> =>
  database.transaction(async (db) => {
    await db.execute(sql`select pg_advisory_xact_lock(${lockKey})`)
    await db.execute(sql`savepoint dag_changes`)
    const result = await work(enclose(db))
    if (!shouldCommit(result)) await db.execute(sql`rollback to savepoint dag_changes`)
    return result
  })

const refuse = (): Promise<never> => Promise.reject(new Error('this call cannot be part of a transaction'))

const enclose = (db: Queryable): Database => ({
  open: refuse,
  close: refuse,
  ask: refuse,
  script: refuse,
  // Without `param`, the query builder would spread an array into a list.
  call: (statement, params = []) =>
    rowsOf(
      db,
      inlined(
        statement,
        params.map((each) => sql.param(each ?? null)),
      ),
    ),
  query: (work) => work(db),
  // The savepoint lets the caller go on after an operation was refused.
  async transaction(work) {
    await db.execute(sql`savepoint operation`)
    const result = await work(db).catch(async (error: unknown) => {
      await db.execute(sql`rollback to savepoint operation`)
      throw error
    })
    await db.execute(sql`release savepoint operation`)
    return result
  },
})
