import { Cron } from 'croner'

/** A time as a clock on the wall shows it, in milliseconds as if it were universal time. */
export type WallTime = number

/** What a cron expression says, with nothing about time zones. */
export interface CronCalendar {
  /** The first due time at or after `wall`; null: never again. */
  next(wall: WallTime): WallTime | null
  /** Whether the hour begins with a star. */
  readonly isHourWild: boolean
}

const nicknames: ReadonlyMap<string, string> = new Map([
  ['@yearly', '0 0 1 1 *'],
  ['@annually', '0 0 1 1 *'],
  ['@monthly', '0 0 1 * *'],
  ['@weekly', '0 0 * * 0'],
  ['@daily', '0 0 * * *'],
  ['@midnight', '0 0 * * *'],
  ['@hourly', '0 * * * *'],
])

const minuteMs = 60_000
const dayMs = 86_400_000
const startsWithStar = (field: string): boolean => /^[*?]/.test(field)

/**
 * croner knows which expressions and which days there are. Of day of month and day of week either is enough, unless one of
 * them begins with a star: then both have to match, also when the star has a step. Throws what croner throws.
 */
export function cronCalendar(expression: string): CronCalendar {
  const text = expression.trim()
  const [second = '', ...rest] = text.split(/\s+/)
  if (rest.length === 5) return withSeconds(cronCalendar(rest.join(' ')), second)
  const plain = nicknames.get(text.toLowerCase()) ?? text
  const [minute = '', hour = '', dayOfMonth = '', month = '', weekday = ''] = plain.split(/\s+/)
  // croner takes a Sunday that ends a range for the seventh day, so that this one would be the whole week.
  const dayOfWeek = weekday.replace(/sun-sun/gi, '0-0')
  const domAndDow = startsWithStar(dayOfMonth) || startsWithStar(dayOfWeek)
  const read = (fields: string): Cron =>
    new Cron(fields, { utcOffset: 0, mode: '5-part', paused: true, domAndDow })
  read(plain)
  const times = valuesOf(hour, 23).flatMap((hours) =>
    valuesOf(minute, 59).map((minutes) => (hours * 60 + minutes) * minuteMs),
  )
  const days = read(['0 0', dayOfMonth, month, dayOfWeek].join(' '))
  return { next: nextOf(days, times), isHourWild: startsWithStar(hour) }
}

/** Seconds are added to the due minutes, so that no list holds every second of a day. */
function withSeconds(minutes: CronCalendar, field: string): CronCalendar {
  try {
    // Seconds have the syntax and the range of minutes.
    cronCalendar(`${field} * * * *`)
  } catch (cause) {
    throw new Error('the first of six fields is the second: write 0 to 59, a range, a list or a step', {
      cause,
    })
  }
  const offsets = valuesOf(field, 59).map((seconds) => seconds * 1_000)
  const next = (wall: WallTime): WallTime | null => {
    const current = Math.floor(wall / minuteMs) * minuteMs
    const offset = offsets.find((each) => current + each >= wall)
    const minute = minutes.next(offset === undefined ? current + minuteMs : current)
    return minute === null ? null : minute + ((minute === current ? offset : offsets[0]) ?? 0)
  }
  return { ...minutes, next }
}

/** croner takes some ten microseconds for each step, so it is asked for days only. */
function nextOf(days: Cron, times: readonly number[]): CronCalendar['next'] {
  let known = { from: 0, day: -1 }
  const dayFrom = (from: WallTime): WallTime | null => {
    if (from >= known.from && from <= known.day) return known.day
    const day = days.nextRun(new Date(from - 1))?.getTime()
    if (day === undefined) return null
    known = { from, day }
    return day
  }
  return (wall) => {
    const today = Math.floor(wall / dayMs) * dayMs
    const time = times.find((each) => today + each >= wall)
    const day = dayFrom(time === undefined ? today + dayMs : today)
    if (day === null) return null
    return day + (day === today ? (time ?? 0) : (times[0] ?? 0))
  }
}

/** The minutes or hours of a field that croner accepts: stars, numbers and ranges, with steps, in a list. */
function valuesOf(field: string, last: number): readonly number[] {
  const ranges = field.split(',').map((range) => {
    const [span = '', step = '1'] = range.split('/')
    const [from = 0, to = from] = startsWithStar(span) ? [0, last] : span.split('-').map(Number)
    return { from, to, step: Number(step) }
  })
  return Array.from({ length: last + 1 }, (_, value) => value).filter((value) =>
    ranges.some(({ from, to, step }) => value >= from && value <= to && (value - from) % step === 0),
  )
}
