import type { Database, Statement, StoreLogger } from './database.ts'

interface Holder {
  readonly pid: number | null
  readonly slot: string | null
}

/** A snapshot is reported once this many transactions have written since it was taken. */
const mostTransactions = 2_000

// Every role may read `backend_xmin`. The snapshot of a vacuum holds nothing back, and autovacuum has no user.
// A writer in any database makes the snapshot of this query as old as its own, so this session loses a tie.
// The snapshots of a standby that has a replication slot show only in that slot, even after the standby has gone.
const findOldSnapshot: Statement = {
  name: 'find_old_snapshot',
  text: `
    select * from (
      select pid, application_name as application, null as slot, greatest(age(backend_xmin), age(backend_xid)) as transactions
      from pg_stat_activity
      where (datname = current_database() or datname is null) and usesysid is not null
      union all
      select active_pid, null, slot_name::text, age(xmin) from pg_replication_slots
    ) holders
    where transactions >= ${mostTransactions}
    order by transactions desc, coalesce(pid = pg_backend_pid(), false) limit 1`,
}

/**
 * PostgreSQL keeps every row version that an open snapshot may see, and each exchange reads past those of its keys.
 * Makes a check that warns once of a session that is the oldest twice in a row.
 */
export function watchSnapshots(logger: StoreLogger | undefined): (database: Database) => Promise<void> {
  let last: { readonly name?: string | number | null | undefined; readonly sightings: number } = {
    sightings: 0,
  }
  return async (database) => {
    const [session] = await database.call<Holder>(findOldSnapshot, []).catch(() => [])
    const name = session?.slot ?? session?.pid
    last = { name, sightings: name === last.name ? last.sightings + 1 : 1 }
    if (session !== undefined && last.sightings === 2)
      logger?.warn(
        { backend: session },
        `a long transaction ${session.slot === null ? 'in the database' : 'on a standby'} slows limited calls down until it ends; end it, or give limitStore a server of its own`,
      )
  }
}
