import { zoneClock, type ClockPeriod, type DueTimes, type Instant } from '@celeriac/core'
import { cronCalendar, type CronCalendar } from './cron-calendar.ts'

const fieldNames = ['minute', 'hour', 'day of month', 'month', 'day of week']

/** What is wrong with the expression, or null. */
export function cronProblem(expression: string): string | null {
  const text = expression.trim()
  const fields = text.split(/\s+/)
  const { length } = fields
  // Six fields with a question mark come from Quartz or AWS, which number the days of the week differently.
  const hasSeconds = length === fieldNames.length + 1 && !text.includes('?')
  if (!text.startsWith('@') && length !== fieldNames.length && !hasSeconds)
    return `a cron expression has five fields, for ${fieldNames.join(', ')}: '0 2 * * *' means 02:00 every day; a field for the second may come first`
  // A number in the last field may be a second of Airflow, or a day as Quartz counts them.
  if (hasSeconds && !/^(\*$|\+?[a-z])/i.test(fields.at(-1) ?? ''))
    return 'with six fields, the second comes first, not last as in Airflow, and the day of the week is * or has names, such as MON-FRI'
  try {
    return cronCalendar(text).next(Date.now()) === null ? 'this expression never matches' : null
  } catch (error) {
    if (!(error instanceof Error)) return String(error)
    return error.message
      .replace(/^CronPattern: /, '')
      .replace(/^configuration entry (\d)/, (_, field: string) => `the ${fieldNames[Number(field) - 1]}`)
  }
}

/** Celery requires both day fields to match, so an expression that was copied from there would fire too often. */
export function eitherDayWarning(expression: string): string | null {
  const fields = expression.trim().split(/\s+/)
  const [dayOfMonth = '*', , weekday = '*'] = fields.slice(-3)
  if (/^[*?]/.test(dayOfMonth) || /^[*?+]/.test(weekday)) return null
  const both = fields.with(-1, `+${weekday}`).join(' ')
  return `it fires when either the day of the month or the day of the week matches; to require both, as Celery does, write '${both}'`
}

const hourMs = 3_600_000
/** Clocks that are put on by as much or more were set anew, as cron sees it: nothing is made up for. */
const longGapMs = 3 * hourMs

/**
 * Due times of a cron expression by the clocks of a time zone. What a change of the clocks does is as in Vixie cron: where
 * the hour is a wildcard, due times follow the elapsed time, so there are none in an hour that is left out, and those of an
 * hour that comes twice come twice. Others are made up for right after the gap, and do not come again. Vixie cron takes a
 * star in the minute for a wildcard too, so that a job of every quarter past two is left out once a year: not so here.
 *
 * Throws what croner throws for an expression that {@link cronProblem} objects to.
 */
export function cronTimes(expression: string, timezone: string): DueTimes {
  const calendar = cronCalendar(expression)
  const clockAt = zoneClock(timezone)
  const next = (instant: Instant): Instant | null => nextCronTime(calendar, clockAt, instant)
  return { next, last: (instant, count) => lastTimes(next, instant, count) }
}

/**
 * Looks further and further back, and forward from there: there is one set of rules for both directions. A span with far
 * too many due times is narrowed again, because an expression with seconds can have millions.
 */
export function lastTimes(next: DueTimes['next'], instant: Instant, count: number): readonly Instant[] {
  const most = 4 * count + 100
  let [tooShortMs, tooLongMs] = [0, Infinity]
  for (let lookBackMs = hourMs; ;) {
    const found: Instant[] = []
    let dueAt = next(Math.max(0, instant - lookBackMs))
    for (; dueAt !== null && dueAt <= instant && found.length <= most; dueAt = next(dueAt)) found.push(dueAt)
    if (found.length > most) tooLongMs = lookBackMs
    else if (found.length >= count || lookBackMs >= instant) return found.slice(-count).toReversed()
    else tooShortMs = lookBackMs
    lookBackMs = tooLongMs === Infinity ? lookBackMs * 4 : Math.floor((tooShortMs + tooLongMs) / 2)
  }
}

/**
 * `reached` is the time on the wall from which on due times are new. While an hour comes again it is ahead of the clocks;
 * after a gap it is behind them, and what lies between is due at the change.
 */
function nextCronTime(
  calendar: CronCalendar,
  clockAt: (instant: Instant) => ClockPeriod,
  instant: Instant,
): Instant | null {
  const first = clockAt(instant)
  const before = instant - first.startAt < longGapMs ? clockAt(first.startAt - 1) : first
  let period = first
  let since = instant
  let reached = Math.max(
    instant + 1 + period.offsetMs,
    calendar.isHourWild ? -Infinity : first.startAt + before.offsetMs,
  )
  for (;;) {
    const wall = calendar.next(reached)
    if (wall === null) return null
    const dueAt = Math.max(since, wall - period.offsetMs)
    if (dueAt < period.endAt) return dueAt
    since = period.endAt
    const following = clockAt(since)
    const shown = since + following.offsetMs
    const expected = since + period.offsetMs
    reached = calendar.isHourWild || shown - expected >= longGapMs ? shown : Math.max(reached, expected)
    period = following
  }
}
