/** Translates between the cron expressions that most schedules have, and days with a time. */

export interface CalendarTimes {
  readonly repeat: 'daily' | 'weekly' | 'monthly'
  /** Such as `07:00`. */
  readonly time: string
  /** Ascending, from 1 for Monday to 7 for Sunday. */
  readonly weekdays: readonly number[]
  readonly dayOfMonth: number
}

export const allWeekdays = [1, 2, 3, 4, 5, 6, 7]
export const defaultTimes: CalendarTimes = { repeat: 'daily', time: '02:00', weekdays: [1], dayOfMonth: 1 }

const dayNames = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat']
const aliases = new Map([
  ['@hourly', '0 * * * *'],
  ['@daily', '0 0 * * *'],
  ['@weekly', '0 0 * * 0'],
  ['@monthly', '0 0 1 * *'],
])

export function normalizeCron(cron: string): string {
  const text = cron.trim().toLowerCase().replaceAll(/\s+/g, ' ')
  return aliases.get(text) ?? text
}

function parseWeekdays(field: string): number[] | null {
  const days = new Set<number>()
  for (const part of field.split(',')) {
    const ends = part.split('-').map((end) => (/^[0-7]$/.test(end) ? Number(end) : dayNames.indexOf(end)))
    const [first = -1, last = first] = ends
    if (ends.length > 2 || first < 0 || last < first) return null
    for (let day = first; day <= last; day++) days.add(day || 7)
  }
  return allWeekdays.filter((day) => days.has(day))
}

/** Returns null for an expression that days and one time cannot express. */
export function parseCalendarTimes(cron: string): CalendarTimes | null {
  const match = /^([0-5]?\d) ([01]?\d|2[0-3]) (\*|[1-9]|[12]\d|3[01]) \* (\S+)$/.exec(normalizeCron(cron))
  if (match === null) return null
  const [, minute = '', hour = '', day, weekday = ''] = match
  const daily = { ...defaultTimes, time: `${hour.padStart(2, '0')}:${minute.padStart(2, '0')}` }
  if (weekday === '*') return day === '*' ? daily : { ...daily, repeat: 'monthly', dayOfMonth: Number(day) }
  const weekdays = day === '*' ? parseWeekdays(weekday) : null
  return weekdays && { ...daily, repeat: 'weekly', weekdays }
}

export function toCron({ repeat, time, weekdays, dayOfMonth }: CalendarTimes): string {
  const [hour, minute] = time.split(':').map(Number)
  const names = repeat === 'weekly' ? weekdays.map((day) => dayNames[day % 7]).join(',') : '*'
  return `${minute} ${hour} ${repeat === 'monthly' ? dayOfMonth : '*'} * ${names}`
}

/** 1 January 2024 was a Monday. */
export const formatWeekday = (day: number, language: string, weekday: 'long' | 'short'): string =>
  new Intl.DateTimeFormat(language, { weekday, timeZone: 'UTC' }).format(Date.UTC(2024, 0, day))
