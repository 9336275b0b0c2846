import { sql } from 'drizzle-orm'
import { decideFiring, type FiringRecord, type ScheduleRecord } from '@celeriac/core'
import type { Operation, Queryable, Statement } from '../../database.ts'
import { rowsOf } from '../../sql-rows.ts'
import { isUuid } from '../../uuid.ts'
import { hasEnded, settleActiveFirings } from './active-firings.ts'
import { firingColumns, scheduleColumns } from './columns.ts'
import { fateOfStart, reachedByStart, settleFiring, writeStart, type FiringFate } from './start-firing.ts'
import { blockUntilSuccess, hasBlocker } from './waits.ts'

/**
 * The oldest of each entry. The index of what waits is read whole, but has no held firings. What is active is a
 * hint for whoever cancels; the start itself looks again, under the entry's lock. `lateral … offset 0` keeps the planner from
 * scanning the entries and joining.
 */
const oldestWaiting: Statement = {
  name: 'list_waiting_firings',
  text: `
    select
      (select to_jsonb(firing) from (
        select ${firingColumns} from schedule_firings f where f.id = w.id
      ) firing) as firing,
      (select to_jsonb(schedule) from (select ${scheduleColumns}) schedule) as schedule,
      (
        select coalesce(jsonb_agg(jsonb_build_object('id', f.id, 'kind', f.kind)), '[]') from schedule_firings f
        where f.schedule_id = s.id and f.is_open and not ${hasEnded}
      ) as active
    from (
      select distinct on (schedule_id) id, schedule_id from schedule_firings
      where state = 'waiting' and not is_held order by schedule_id, due_at, id
    ) w
    cross join lateral (select * from schedules s where id = w.schedule_id and s.is_enabled offset 0) s
    where (select 1 from schedule_blockers b where b.schedule_id = s.id) is null
    limit $1`,
}

/** Index: `schedule_firings_ready`, empty at most times. */
export const listWaitingFirings: Operation<'listWaitingFirings'> = (database, { limit }) => {
  return database.call(oldestWaiting, [limit])
}

/** `taken`: it waits no more, something of its entry is active, too many runs are open, or somebody else is at it. */
export const startWaitingFiring: Operation<'startWaitingFiring'> = async (database, request) => {
  const { firingId, scheduleId, start } = request
  if (!isUuid(firingId) || !isUuid(scheduleId)) return { kind: 'taken' }
  return database.transaction(async (db) => {
    const [schedule] = await rowsOf<ScheduleRecord>(
      db,
      sql`
        select ${sql.raw(scheduleColumns)} from schedules s
        where s.id = ${scheduleId}::uuid and s.is_enabled for update skip locked`,
    )
    if (schedule === undefined) return { kind: 'taken' }

    const waits = await rowsOf(
      db,
      sql`select 1 from schedule_firings where id = ${firingId}::uuid and state = 'waiting' and not is_held`,
    )
    const active = await settleActiveFirings(db, schedule)
    const isBlocked = await hasBlocker(db, schedule)
    const decision = decideFiring(schedule, { active: active.length, waiting: 0, isBlocked })
    if (waits.length === 0 || decision.kind !== 'start') return { kind: 'taken' }
    if ((await reachedByStart(db, start)) !== null) return { kind: 'taken' }
    const firing = await settleFiring(db, firingId, fateOfStart(start, schedule))
    await writeStart(db, firingId, start, schedule)
    await blockUntilSuccess(db, schedule, firing, start)
    return { kind: 'fired', firings: [firing] }
  })
}

type Ids = readonly string[]

/** Settles the first of these failed firings, and has the others wait. Returns null if the first was retried before. */
export async function retryFirings(db: Queryable, ids: Ids, fate: FiringFate): Promise<FiringRecord | null> {
  const revive = sql`
    update schedule_firings set state = 'waiting', reason = null, message = null
    where id = any(${`{${ids.join(',')}}`}::uuid[]) and state = 'failed' returning id`
  const first = (await rowsOf<{ id: string }>(db, revive)).find(({ id }) => id === ids[0])
  return first === undefined ? null : settleFiring(db, first.id, fate)
}
