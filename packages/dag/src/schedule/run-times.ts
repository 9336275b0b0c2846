import { zoneClock, type DueTimes, type Instant, type RunTimes } from '@celeriac/core'
import { parseDurationMs } from '../values/duration.ts'
import { dueTimesOf, intervalTimes } from './due-times.ts'
import type { ScheduleSpec } from './schedule-spec.ts'

const iso = (instant: Instant): string => new Date(instant).toISOString()
const utcDate = (instant: Instant): string => iso(instant).slice(0, 10)

/** The times of a run. One that no schedule asked for has an empty interval. */
export const runTimes = (dueAt: Instant, startAt: Instant = dueAt, dateOf = utcDate): RunTimes => ({
  due_at: iso(dueAt),
  due_date: dateOf(dueAt),
  interval_start: iso(startAt),
  interval_end: iso(dueAt),
  interval_date: dateOf(startAt),
})

/** The due times of a schedule, also those before it was made, and what each of them stands for. */
export interface Timetable extends Pick<DueTimes, 'next'> {
  /** The last due time before the instant. Null if there is none. */
  previous(instant: Instant): Instant | null
  /** The date in the schedule's time zone. */
  readonly dateOf: (instant: Instant) => string
  /** By default the interval begins at the due time before, whether or not that one was fired. */
  timesAt(dueAt: Instant, previous?: Instant): RunTimes
}

export function timetableOf(spec: ScheduleSpec, anchorAt: Instant): Timetable {
  const everyMs = 'every' in spec ? parseDurationMs(spec.every) : null
  // An interval keeps its phase, but is counted from before 1970 so that it reaches into the past.
  const times =
    everyMs === null ? dueTimesOf(spec, anchorAt) : intervalTimes(everyMs, (anchorAt % everyMs) - 2 * everyMs)
  const clockAt = 'cron' in spec && spec.timezone !== 'UTC' ? zoneClock(spec.timezone) : null
  const dateOf = (instant: Instant): string => utcDate(instant + (clockAt?.(instant).offsetMs ?? 0))
  return {
    next: (instant) => times.next(instant),
    previous: (instant) => times.last(instant - 1, 1)[0] ?? null,
    dateOf,
    timesAt: (dueAt, previous = times.last(dueAt - 1, 1)[0]) => runTimes(dueAt, previous, dateOf),
  }
}
