import type { Operation, Statement } from '../database.ts'

const open: Statement = {
  name: 'list_open_runs',
  // The list of states repeats the predicate of the partial index `runs_open`, or the index would not be used.
  text: `
    select id from runs
    where partition = $1 and state in ('queued', 'running', 'cancelling') and (not $2 or state <> 'queued')
    order by created_at, id`,
}

/** Ids of the partition's runs that are not final, oldest first; perhaps without those still `queued`. */
export const listOpenRuns: Operation<'listOpenRuns'> = async (
  database,
  { partition, startedOnly = false },
) => {
  const rows = await database.call<{ id: string }>(open, [partition, startedOnly])
  return rows.map(({ id }) => id)
}

// Index: `runs_admitted`, nearly empty at most times, so that the scan every second costs nothing. Each partition is read
// by itself and no further than the limit: with all of them in one condition the planner sorts the whole backlog, or
// walks through that of somebody else's partitions.
const selectQueued = (condition: string): string => `
  select q.id, q.partition
  from unnest($1::smallint[]) as owned (partition)
  cross join lateral (
    select id, partition, created_at from runs
    where partition = owned.partition and state = 'queued' and admitted_at is not null ${condition}
    order by created_at, id limit $2
  ) q
  order by q.created_at, q.id limit $2`

const queued: Statement = { name: 'list_queued_runs', text: selectQueued('') }
const queuedAtDepth: Statement = {
  name: 'list_queued_children',
  text: selectQueued(`and (parent ->> 'depth')::int = $3`),
}

/** Admitted runs that the engine has not taken up, oldest first: the outbox of `run.created`. */
export const listQueuedRuns: Operation<'listQueuedRuns'> = (database, { partitions, limit, depth }) =>
  depth === undefined
    ? database.call(queued, [partitions, limit])
    : database.call(queuedAtDepth, [partitions, limit, depth])
