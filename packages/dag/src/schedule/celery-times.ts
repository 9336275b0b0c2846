import { zoneClock, type DueTimes, type Instant } from '@celeriac/core'
import { cronCalendar } from './cron-calendar.ts'
import { lastTimes } from './cron-times.ts'

const longestChangeMs = 3 * 3_600_000

/**
 * Due times of Celery's `crontab`. An hour that comes twice fires only the first time. The first due time of a skipped hour
 * is read by the old clock, so 02:30 becomes 03:30.
 */
export function celeryCronTimes(expression: string, timezone: string): DueTimes {
  const calendar = cronCalendar(expression)
  const clockAt = zoneClock(timezone)
  const follow = (last: Instant): Instant | null => {
    const wall = calendar.next(last + clockAt(last).offsetMs + 1)
    if (wall === null) return null
    for (let period = clockAt(last); ; period = clockAt(period.endAt)) {
      const offsetMs = Math.max(
        period.offsetMs,
        period.endAt < Infinity ? clockAt(period.endAt).offsetMs : -Infinity,
      )
      if (wall - offsetMs < period.endAt) return wall - period.offsetMs
    }
  }
  const next = (instant: Instant): Instant | null => {
    // Celery counts from its last firing, so the times just after a change depend on those before it.
    const { startAt } = clockAt(instant)
    let dueAt = follow(instant - startAt < longestChangeMs ? startAt - 1 : instant)
    while (dueAt !== null && dueAt <= instant) dueAt = follow(dueAt)
    return dueAt
  }
  return { next, last: (instant, count) => lastTimes(next, instant, count) }
}
