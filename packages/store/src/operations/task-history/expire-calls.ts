import type { CallExpiry, Instant } from '@celeriac/core'
import { sql, type SQL } from 'drizzle-orm'
import type { Database, Operation } from '../../database.ts'
import { epochMsText } from '../../schema/columns.ts'
import { searchCalls, toTimestamp } from './call-conditions.ts'

const changedAtMs = sql.raw(epochMsText('changed_at'))

/**
 * A durable call keeps its record while it waits. A week after it was due, the report of its end counts as lost.
 * A revoked call keeps it until a worker reports the end, because the record is the revocation. An id alone may be no call.
 * The subquery reads the table only for these states, so that the search index alone answers for all others.
 */
const mayExpire = sql`(state not in ('waiting', 'retrying', 'revoked') or (
  select case when own.state = 'revoked' then own.revoked_at is not null and not own.has_ended and own.name is not null
    else own.waits_until > now() - interval '7 days' end
  from task_calls own where own.task_id = task_calls.task_id
) is not true)`

function isExpired({ succeededBefore, othersBefore }: CallExpiry): SQL {
  const [successes, others] = [succeededBefore ?? 0, othersBefore ?? 0]
  // The first comparison is redundant, but it ends the index scan.
  return sql`changed_at < ${toTimestamp(Math.max(successes, others))} and changed_at <
    case when state = 'succeeded' then ${toTimestamp(successes)} else ${toTimestamp(others)} end and ${mayExpire}`
}

/** Returns the time before which calls must be deleted to leave at most `kept` of them, and how many are left. */
async function findCutoff(
  database: Database,
  isIncluded: SQL,
  before: Instant | null,
  kept: number,
): Promise<{ readonly before: Instant | null; readonly left: number }> {
  const [row] = await searchCalls<{ readonly calls: number; readonly oldest: Instant }>(
    database,
    {},
    sql`select count(*)::float8 as calls, ${sql.raw(epochMsText('min(changed_at)'))} as oldest from (
        select changed_at from task_calls where ${isIncluded} and changed_at >= ${toTimestamp(before ?? 0)}
        order by changed_at desc limit ${kept + 1}
      ) newest`,
  )
  if (row === undefined || row.calls <= kept) return { before, left: row?.calls ?? 0 }
  return { before: row.oldest + 1, left: kept }
}

export const findCallExpiry: Operation<'findCallExpiry'> = async (database, { maxCalls, ...byAge }) => {
  if (maxCalls === null) return byAge
  const others = await findCutoff(
    database,
    sql`state <> 'succeeded' and ${mayExpire}`,
    byAge.othersBefore,
    maxCalls,
  )
  const room = maxCalls - others.left
  const successes = await findCutoff(database, sql`state = 'succeeded'`, byAge.succeededBefore, room)
  return { succeededBefore: successes.before, othersBefore: others.before }
}

export const countExpiredCalls: Operation<'countExpiredCalls'> = async (database, expiry) => {
  const [row] = await searchCalls<{ readonly calls: number }>(
    database,
    {},
    sql`select count(*)::float8 as calls from task_calls where ${isExpired(expiry)}`,
  )
  return row?.calls ?? 0
}

/** `from` spares each batch the failures that earlier batches have passed. Calls that are being written are skipped. */
export const deleteExpiredCalls: Operation<'deleteExpiredCalls'> = async (database, batch) => {
  const [row] = await searchCalls<{ readonly deleted: number; readonly next: Instant | null }>(
    database,
    {},
    sql`with batch as (
        select task_id, changed_at from task_calls
        where changed_at >= ${toTimestamp(batch.from)} and ${isExpired(batch)}
        order by changed_at limit ${batch.limit}
      ), deleted as (
        delete from task_calls where task_id = any(array(
          select task_id from task_calls
          where task_id = any(array(select task_id from batch)) and (${isExpired(batch)}) is true
          for update skip locked
        )) returning 1
      )
      select (select count(*)::int from deleted) as deleted,
        case when count(*) = ${batch.limit} then max(${changedAtMs}) end as next
      from batch`,
  )
  return row ?? { deleted: 0, next: null }
}
