import type { Database, Statement, StoreLogger } from './database.ts'

/** A snapshot is reported once this many transactions have written since it was taken. */
const mostTransactions = 2_000

// Every role may read `backend_xmin`. The snapshot of a vacuum holds nothing back, and autovacuum has no user.
// A writer in any database makes the snapshot of this query as old as its own, so this session loses a tie.
const findOldSnapshot: Statement = {
  name: 'find_old_snapshot',
  text: `
    select pid, application_name as application, greatest(age(backend_xmin), age(backend_xid)) as transactions
    from pg_stat_activity
    where (datname = current_database() or datname is null) and usesysid is not null
      and greatest(age(backend_xmin), age(backend_xid)) >= ${mostTransactions}
    order by transactions desc, pid = pg_backend_pid() limit 1`,
}

/**
 * PostgreSQL keeps every row version that an open snapshot may see, and each exchange reads past those of its keys.
 * Makes a check that warns once of a session that is the oldest twice in a row.
 */
export function watchSnapshots(logger: StoreLogger | undefined): (database: Database) => Promise<void> {
  let last: { readonly pid: number | undefined; readonly sightings: number } = {
    pid: undefined,
    sightings: 0,
  }
  return async (database) => {
    const [session] = await database.call<{ readonly pid: number }>(findOldSnapshot, []).catch(() => [])
    last = { pid: session?.pid, sightings: session?.pid === last.pid ? last.sightings + 1 : 1 }
    if (session !== undefined && last.sightings === 2)
      logger?.warn(
        { backend: session },
        'a long transaction in the database slows limited calls down until it ends; end it, or give limitStore a server of its own',
      )
  }
}
