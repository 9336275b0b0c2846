import type { BackfillBody } from '@celeriac/contracts'
import { startsOnEvents, type DagVersionRecord, type ScheduleRecord, type Store } from '@celeriac/core'
import { timetableOf, type Timetable } from '@celeriac/dag'
import { findSchedule } from '../schedules/dag-schedules.ts'
import { findTimetable } from '../schedules/dag-sources.ts'
import { backfillRefused } from './due-range.ts'

type Dag = Pick<DagVersionRecord, 'dagId' | 'name'>

/** Where the due times of a backfill come from. Throws NOT_FOUND_SCHEDULE and VALIDATION_SCHEDULE_INVALID. */
export async function chooseTimes(
  dag: Dag,
  { when, schedule: name }: Pick<BackfillBody, 'when' | 'schedule'>,
  store: Store,
): Promise<{ readonly timetable: Timetable; readonly schedule: ScheduleRecord | null }> {
  if (when !== undefined && name !== undefined)
    throw backfillRefused('give a schedule or times of your own, not both')
  // Intervals are counted from 1970, so that ranges which overlap agree on their due times.
  if (when !== undefined) return { timetable: timetableOf(when, 0), schedule: null }
  const schedule = name === undefined ? await scheduleOf(dag, store) : await findSchedule(name, store)
  if (!starts(schedule, dag))
    throw backfillRefused(`the schedule ${schedule.name} does not start ${dag.name}`)
  const timetable = await findTimetable(schedule, store)
  if (timetable === null && startsOnEvents(schedule))
    throw backfillRefused(
      `the schedule ${schedule.name} starts on events and has no due times; give them, for example with --cron '@daily' (over HTTP: when)`,
    )
  if (timetable === null) throw backfillRefused(`the times of the schedule ${schedule.name} cannot be read`)
  return { timetable, schedule }
}

const starts = ({ target }: ScheduleRecord, { dagId, name }: Dag): boolean =>
  target.kind === 'dag' && (target.dag === dagId || target.dag === name)

/** The schedule of the document, or else the only one that starts the DAG. */
async function scheduleOf(dag: Dag, store: Store): Promise<ScheduleRecord> {
  const own = await store.findSchedule(dag.name)
  if (own?.ownerDagId === dag.dagId) return own
  const found: ScheduleRecord[] = []
  let cursor: string | undefined
  do {
    const page = await store.listSchedules({ limit: 500, ...(cursor !== undefined && { cursor }) })
    found.push(...page.items.filter((schedule) => starts(schedule, dag)))
    cursor = page.cursor ?? undefined
  } while (cursor !== undefined && found.length < 2)
  const [only, other] = found
  if (only === undefined)
    throw backfillRefused(
      `${dag.name} has no schedule; say when it is due, for example with --cron '@daily' (over HTTP: when)`,
    )
  if (other !== undefined)
    throw backfillRefused(
      `both ${only.name} and ${other.name} start ${dag.name}; choose a schedule with --schedule`,
    )
  return only
}
