import type { BlockingSession } from '@celeriac/core'
import type { Operation, Statement } from '../database.ts'

/**
 * Follows each waiting session of the schedulers to the head of its chain. Every role may read these columns. The
 * blocker's statement is left out, because it may contain data.
 */
const statement: Statement = {
  name: 'find_blocking_session',
  text: `
    with recursive chain (waiter, is_engine, pid) as (
      select pid, query ~ '^[[:space:]]*(select commit_batch|insert into "?partitions)', unnest(pg_blocking_pids(pid))
      from pg_stat_activity
      where wait_event_type = 'Lock' and datname = current_database()
        and application_name = current_setting('application_name')
      union
      select waiter, is_engine, unnest(pg_blocking_pids(pid)) from chain
    )
    select c.pid, c.is_engine as "blocksCommits", coalesce(a.usename::text, '') as "user",
      coalesce(a.application_name, '') as application,
      coalesce((select min(virtualtransaction) from pg_locks where pid = c.pid), '') as transaction,
      coalesce((
        select min(relation::regclass::text) from pg_locks where pid = c.waiter and (not granted or locktype = 'tuple')
      ), '') as "table"
    from chain c left join pg_stat_activity a using (pid)
    where cardinality(pg_blocking_pids(c.pid)) = 0
    order by c.is_engine desc, a.xact_start nulls first, c.pid limit 1`,
}

/** Uses the connection of the pings, because all others may be waiting for the lock. */
export const findBlockingSession: Operation<'findBlockingSession'> = async (database) => {
  let session: BlockingSession | null = null
  await database.ask<BlockingSession>(statement, ([row]) => {
    session = row ?? null
  })
  return session
}
