import { sql } from 'drizzle-orm'
import {
  followsPrevious,
  type FiringRecord,
  type FiringStart,
  type ScheduleRecord,
  type ScheduleWait,
} from '@celeriac/core'
import type { Operation, Queryable, Statement } from '../../database.ts'
import { epochMsText, fromEpochMs } from '../../schema/columns.ts'
import { rowsOf } from '../../sql-rows.ts'
import { storableJson } from '../../storable-json.ts'
import { isUuid } from '../../uuid.ts'
import { eventJson } from './events.ts'

const waits: Statement = {
  name: 'find_schedule_waits',
  text: `
    select s.id, (
      select coalesce(jsonb_agg(${eventJson} - 'datasets' order by e.position), '[]')
      from schedule_events e where e.schedule_id = s.id
    ) as events, (
      select jsonb_build_object(
        'dueAt', ${epochMsText('b.due_at')}, 'runId', b.run_id, 'state', (select state from runs where id = b.run_id),
        'held', (select count(*) from schedule_firings where schedule_id = b.schedule_id and state = 'waiting')
      ) from schedule_blockers b where b.schedule_id = s.id
    ) as blocker
    from unnest($1::uuid[]) as s (id)`,
}

const release: Statement = {
  name: 'release_schedule',
  text: `
    delete from schedule_blockers
    where schedule_id = $1 and due_at = to_timestamp($2::float8 / 1000)::timestamptz(3) returning 1`,
}

export const findScheduleWaits: Operation<'findScheduleWaits'> = async (database, scheduleIds) => {
  if (scheduleIds.length === 0) return new Map()
  const rows = await database.call<ScheduleWait & { id: string }>(waits, [scheduleIds])
  return new Map(rows.map(({ id, ...wait }) => [id, wait]))
}

export const releaseSchedule: Operation<'releaseSchedule'> = async (database, { scheduleId, dueAt }) =>
  (await database.call(release, [scheduleId, dueAt])).length > 0

/** The caller holds the lock on the entry, so no blocker can appear meanwhile. */
export async function hasBlocker(db: Queryable, schedule: ScheduleRecord): Promise<boolean> {
  if (!followsPrevious(schedule)) return false
  const rows = await rowsOf(db, sql`select 1 from schedule_blockers where schedule_id = ${schedule.id}::uuid`)
  return rows.length > 0
}

/** With `after: previous`, a due time that was started, or could not be, holds the next. Returns whether this one does. */
export async function blockUntilSuccess(
  db: Queryable,
  schedule: ScheduleRecord,
  firing: FiringRecord,
  start: FiringStart,
): Promise<boolean> {
  const { id, target } = schedule
  const wasTried = firing.state === 'started' || firing.state === 'failed'
  if (!followsPrevious(schedule) || target.kind !== 'dag' || firing.cause !== 'due' || !wasTried) return false
  const run = start.kind === 'run' ? start : null
  const dagId = run?.dagId ?? (isUuid(target.dag.toLowerCase()) ? target.dag : null)
  await rowsOf(
    db,
    sql`
      insert into schedule_blockers (schedule_id, due_at, dag_id, run_id, parameters)
      values (
        ${id}::uuid, ${fromEpochMs(firing.dueAt)}, coalesce(${dagId}::uuid, (select id from dags where name = ${target.dag})),
        ${run && firing.id}::uuid, ${storableJson(run?.context?.parameters ?? target.parameters ?? {})}::jsonb
      )`,
  )
  return true
}
