import type { CallFilter, Instant } from '@celeriac/core'
import { sql, type SQL } from 'drizzle-orm'
import type { Database } from '../../database.ts'
import { fromEpochMs } from '../../schema/columns.ts'
import { rowsOf } from '../../sql-rows.ts'
import { toIndexKey, toSearchText } from './index-text.ts'

/** The end of the year 9999. */
export const latestInstant = 253_402_300_799_999

export const toTimestamp = (at: Instant): SQL => fromEpochMs(Math.min(Math.max(at, 0), latestInstant))

/** Trusts a sender's clock for the past week only. A call from the future would never expire, and one from 1970 at once. */
export function believedTime(epochMs: string): string {
  const time = `to_timestamp(${epochMs} / 1000)`
  return `case when ${time} between now() - interval '7 days' and now() then ${time} else now() end`
}

export const hasId = (taskIds: readonly string[]): SQL =>
  sql`task_id = any(array(select json_array_elements_text(${JSON.stringify(taskIds.map(toIndexKey))}::json)))`

export function matchesFilter(filter: CallFilter): SQL {
  const { states, since, until, rootId, groupId, errorText, searchText, isRetried } = filter
  const { name, queue, worker, parentId: parent_id, errorType: error_type } = filter
  const conditions = [sql`true`]
  for (const [column, value] of Object.entries({ name, queue, worker, parent_id, error_type }))
    if (value !== undefined) conditions.push(sql`${sql.raw(column)} = ${toIndexKey(value)}`)
  if (states !== undefined) conditions.push(states.length === 0 ? sql`false` : sql`state in ${states}`)
  if (since !== undefined) conditions.push(sql`changed_at >= ${toTimestamp(since)}`)
  if (until !== undefined) conditions.push(sql`changed_at < ${toTimestamp(until)}`)
  if (rootId !== undefined)
    conditions.push(sql`(root_id = ${toIndexKey(rootId)} or task_id = ${toIndexKey(rootId)})`)
  if (groupId !== undefined) {
    const isMember = sql`group_id = ${toIndexKey(groupId)}`
    conditions.push(
      sql`(${isMember} or root_id = any(array(select task_id from task_calls where ${isMember})))`,
    )
  }
  if (filter.tag !== undefined) conditions.push(sql`tags @> array[${toIndexKey(filter.tag)}::text]`)
  if (errorText !== undefined) conditions.push(sql`strpos(error_text, ${toSearchText(errorText)}) > 0`)
  if (searchText !== undefined)
    conditions.push(sql`(strpos(lower(name), lower(${toIndexKey(searchText)}::text collate "C")) > 0
      or starts_with(task_id, ${toIndexKey(searchText)}) or strpos(error_text, ${toSearchText(searchText)}) > 0)`)
  if (filter.hiddenQueues?.length) conditions.push(sql`queue not in ${filter.hiddenQueues.map(toIndexKey)}`)
  if (isRetried !== undefined) conditions.push(sql`is_retried = ${isRetried}`)
  return sql.join(conditions, sql` and `)
}

/** The counts of unrecorded successes that match a filter, as the `from` and `where` clauses of a query. They may have any tag. */
export const fromUnrecorded = (filter: CallFilter): SQL => sql`
  from (
    select name, queue, worker, calls, latest_at as changed_at, 'succeeded' as state, false as is_retried,
      null as task_id, null as root_id, null as parent_id, null as group_id, null as error_type, null as error_text
    from unrecorded_task_calls where minute >= ${toTimestamp((filter.since ?? 0) - 60_000)}
  ) unrecorded where ${matchesFilter({ ...filter, tag: undefined })}`

/**
 * Runs a search on the index that suits its filter. The planner gets no choice, because its statistics know nothing of
 * the task that began to fail a minute ago, and a wrong guess reads the whole table.
 */
export function searchCalls<Row>(
  database: Database,
  filter: CallFilter,
  query: SQL,
): Promise<readonly Row[]> {
  const isByRelative = (filter.rootId ?? filter.parentId ?? filter.groupId ?? filter.tag) !== undefined
  return database.transaction(async (db) => {
    await db.execute(sql`select
      set_config('enable_seqscan', 'off', true),
      set_config(${isByRelative ? 'enable_indexscan' : 'enable_bitmapscan'}, 'off', true),
      set_config('jit', 'off', true)`)
    return rowsOf<Row>(db, query)
  })
}
