import type { CallReport, CallRetryClaim } from '@celeriac/core'
import { sql, type SQL } from 'drizzle-orm'
import type { Database, Operation, Statement } from '../../database.ts'
import { rowsOf } from '../../sql-rows.ts'
import { hasId } from './call-conditions.ts'
import { toIndexKey } from './index-text.ts'

/** Locks in the order of ids, as the recorder does, so that the two cannot deadlock. */
const isLocked = (taskIds: readonly string[]): SQL =>
  sql`task_id = any(array(select task_id from task_calls where ${hasId(taskIds)} order by task_id for update))`

export const claimCallRetries: Operation<'claimCallRetries'> = (database, { retries, leaseMs }) =>
  database.transaction(async (db) => {
    const offered = new Map(retries.map(({ taskId, retryId }) => [toIndexKey(taskId), retryId]))
    const rows = await rowsOf<{ taskId: string; retryId: string | null; isTaken: boolean | null }>(
      db,
      sql`select task_id as "taskId", retry_id as "retryId", is_retried or retry_claimed_until > now() as "isTaken"
        from task_calls where ${hasId([...offered.keys()])} order by task_id for update`,
    )
    const claims = rows.map(({ taskId, retryId, isTaken }): CallRetryClaim => ({
      taskId,
      retryId: retryId ?? offered.get(taskId) ?? '',
      outcome: isTaken === true ? 'taken' : 'claimed',
    }))
    const claimed = claims.filter(({ outcome }) => outcome === 'claimed')
    const retryIds = Object.fromEntries(claimed.map(({ taskId, retryId }) => [taskId, retryId]))
    await db.execute(sql`
      update task_calls set
        retry_id = ${JSON.stringify(retryIds)}::jsonb ->> task_id,
        retry_claimed_until = now() + ${leaseMs}::float8 * interval '1 ms'
      where ${hasId(Object.keys(retryIds))}`)
    return claims
  })

export const settleCallRetries: Operation<'settleCallRetries'> = async (database, { sent, released }) => {
  await database.query((db) =>
    db.execute(sql`
      update task_calls set retry_claimed_until = null, is_retried = is_retried or ${hasId(sent)}
      where ${isLocked([...sent, ...released])} and retry_id is not null`),
  )
}

/** Marks the calls that these reports retry. Repeated reports count too, because a crash may have come before this write. */
export async function markOriginals(database: Database, reports: readonly CallReport[]): Promise<void> {
  const retryIds = new Map<string, string>()
  for (const { taskId, retryOf } of reports)
    if (retryOf !== undefined && retryOf !== taskId && !retryIds.has(toIndexKey(retryOf)))
      retryIds.set(toIndexKey(retryOf), toIndexKey(taskId))
  if (retryIds.size === 0) return
  await database.query((db) =>
    db.execute(sql`
      update task_calls set
        is_retried = true,
        retry_id = ${JSON.stringify(Object.fromEntries(retryIds))}::jsonb ->> task_id
      where ${isLocked([...retryIds.keys()])} and not is_retried`),
  )
}

export const revokeCalls: Operation<'revokeCalls'> = async (database, taskIds) => {
  const rows = await database.query((db) =>
    rowsOf<{ readonly taskId: string }>(
      db,
      sql`update task_calls set
          revoked_at = coalesce(revoked_at, now()),
          changed_at = greatest(changed_at, now()),
          due_at = null,
          expires_at = null,
          state = case when state in ('running', 'replaced') then state else 'revoked' end
        where ${isLocked(taskIds)} and not has_ended
        returning task_id as "taskId"`,
    ),
  )
  return rows.map(({ taskId }) => taskId)
}

const openRevocations: Statement = {
  name: 'list_task_revocations',
  text: `select task_id as "taskId" from task_calls where revoked_at is not null and not has_ended
    order by revoked_at desc limit $1`,
}

export const listRevocations: Operation<'listRevocations'> = async (database, limit) =>
  (await database.call<{ readonly taskId: string }>(openRevocations, [limit])).map(({ taskId }) => taskId)
