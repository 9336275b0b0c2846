import type { Instant, ScheduleRecord } from '@celeriac/core'
import { withDatabase, type MigrationTarget } from './migration/migrate-target.ts'
import { epochMsText } from './schema/columns.ts'

type Times = Pick<ScheduleRecord, 'id' | 'name' | 'spec' | 'anchorAt'>
type Paused = Times & { dueAt: Instant; now: Instant; flag: string; isTracked: boolean }
/** Returns the schedule's last due time before an instant, or null. */
export type PreviousDueTime = (schedule: Times, instant: Instant) => Instant | null

// A restored database may not be migrated yet, so later columns are read through `to_jsonb`.
const listTimed = `
  select id, name, spec, ${epochMsText('anchor_at')} as "anchorAt", ${epochMsText('next_due_at')} as "dueAt",
    ${epochMsText('now()')} as now,
    case when is_enabled then 'is_enabled' else 'after_enabled' end as flag, to_jsonb(s) ? 'tracked_until' as "isTracked"
  from schedules s where next_due_at is not null and (is_enabled or to_jsonb(s) ->> 'after_enabled' = 'true')
  order by name for update`
const disable = (flag: string): string => `
  with s as (update schedules set ${flag} = false, version = version + 1 where id = $1)
  update schedule_firings set state = 'skipped', reason = 'disabled' where schedule_id = $1 and state = 'waiting'`
const track = `
  update schedules set tracked_from = coalesce(tracked_from, to_timestamp($2::float8 / 1000)),
    tracked_until = greatest(tracked_until, to_timestamp($3::float8 / 1000)) where id = $1`

/**
 * Disables every schedule that has due times, without a scheduler, and returns their names. The due times that have passed
 * become missing intervals at once. Schedules on events alone stay enabled, because disabling discards their events.
 */
export const pauseAllSchedules = (target: MigrationTarget, previous: PreviousDueTime): Promise<string[]> =>
  withDatabase(target, (database) =>
    database.script(async (run) => {
      const rows = await run<Paused>(listTimed)
      for (const row of rows) {
        const { id, dueAt, now, flag } = row
        await run(disable(flag), [id])
        if (row.isTracked && dueAt <= now)
          await run(track, [id, previous(row, dueAt) ?? dueAt, previous(row, now + 1) ?? dueAt])
      }
      return rows.map(({ name }) => name)
    }),
  )
