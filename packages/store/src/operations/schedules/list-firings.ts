import type { FiringRecord } from '@celeriac/core'
import type { Operation, Statement } from '../../database.ts'
import { readPageRequest } from '../../page.ts'
import { isUuid } from '../../uuid.ts'
import { firingColumns } from './columns.ts'

const outcomeColumns = `
  (select state from runs where id = f.id and f.kind = 'run') as "runState",
  exists (select from doubtful_runs where run_id = f.id and f.kind = 'run' offset 0) as "isDoubtful",
  c.state as "taskState", c.error_type as "taskError"`

const withCalls = `schedule_firings f left join lateral (
  select state, error_type from task_calls where task_id = f.id::text and f.kind = 'task' offset 0
) c on true`

const firstPage: Statement = {
  name: 'list_firings',
  text: `
    select ${firingColumns}, ${outcomeColumns} from ${withCalls} where f.schedule_id = $1
    order by f.due_at desc, f.id desc limit $2`,
}

const laterPage: Statement = {
  name: 'list_firings_after',
  text: `
    select ${firingColumns}, ${outcomeColumns} from ${withCalls}
    where f.schedule_id = $1 and (f.due_at, f.id) < (to_timestamp($3::float8 / 1000)::timestamptz(3), $4::uuid)
    order by f.due_at desc, f.id desc limit $2`,
}

// Index: `schedule_firings_list`.
const latestFailed: Statement = {
  name: 'find_failed_firings',
  text: `
    select ${firingColumns} from unnest($1::uuid[]) as s (id)
    cross join lateral (
      select * from schedule_firings where schedule_id = s.id order by due_at desc, id desc limit 1
    ) f
    where f.state = 'failed'`,
}

// By `schedule_firings_created`, and with `any(array(…))` then by the key: with `in` the whole table would be read. `skip locked`: two who clean up do not wait for each other, nor for who fires.
const deleteOld: Statement = {
  name: 'delete_old_firings',
  text: `
    with old as (
      delete from schedule_firings where id = any(array(
        select id from schedule_firings
        where created_at < now() - $1::float8 * interval '1 ms' and state <> 'waiting'
        order by created_at limit $2 for update skip locked
      )) returning 1
    )
    select count(*)::int as deleted from old`,
}

/** Firings of an entry, the latest due time first. Index: `schedule_firings_list`. */
export const listFirings: Operation<'listFirings'> = async (database, query) => {
  const { after, rowLimit, toPage } = readPageRequest('firings', ['instant', 'uuid'], query)
  if (!isUuid(query.scheduleId)) return { items: [], cursor: null }
  const rows = await database.call<FiringRecord>(after === null ? firstPage : laterPage, [
    query.scheduleId,
    rowLimit,
    ...(after ?? []),
  ])
  return toPage(rows, ({ dueAt, id }) => [dueAt, id])
}

export const findFailedFirings: Operation<'findFailedFirings'> = async (database, scheduleIds) => {
  const rows = await database.call<FiringRecord>(latestFailed, [scheduleIds])
  return new Map(rows.map((row) => [row.scheduleId, row]))
}

/** One batch. A due time whose firing is gone is not fired again: entries only go forward. */
export const deleteOldFirings: Operation<'deleteOldFirings'> = async (database, { olderThanMs, limit }) => {
  const [row] = await database.call<{ readonly deleted: number }>(deleteOld, [olderThanMs, limit])
  return row?.deleted ?? 0
}
