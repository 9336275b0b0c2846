import type { ScheduleView } from '@celeriac/contracts/http'
import { waitsForCoverage, type JsonObject } from '@celeriac/core'
import i18next from 'i18next'
import { formatWeekday, normalizeCron, parseCalendarTimes } from './calendar-times.ts'

type When = ScheduleView['when']

/** Shapes of the answer are open: what is no text or number is not shown. */
export const textOf = (value: unknown, otherwise = ''): string =>
  typeof value === 'string' || typeof value === 'number' ? String(value) : otherwise

/** The sources of a schedule that starts on events; null for one with times. */
export const sourcesOf = (when: When): readonly JsonObject[] | null =>
  Array.isArray(when['after']) && !waitsForCoverage({ spec: when as JsonObject })
    ? (when['after'] as JsonObject[])
    : null

/** The DAGs that have to cover each interval of a schedule with times. */
export const coveringDagsOf = (when: When): readonly JsonObject[] =>
  waitsForCoverage({ spec: when as JsonObject }) ? (when['after'] as JsonObject[]) : []

export const solarEvents = [
  'dawn_astronomical',
  'dawn_nautical',
  'dawn_civil',
  'sunrise',
  'solar_noon',
  'sunset',
  'dusk_civil',
  'dusk_nautical',
  'dusk_astronomical',
] as const

/** An unusual expression stays as it is. */
function describeCron(cron: string): string {
  const [, step, minute] = /^(?:\*\/([1-9]\d?)|([0-5]?\d)) \* \* \* \*$/.exec(normalizeCron(cron)) ?? []
  if (minute !== undefined) return i18next.t('schedules:words.hourly', { minute })
  // A step that does not divide the hour leaves a shorter last gap.
  if (Number(step) > 1 && 60 % Number(step) === 0) return i18next.t('schedules:words.minutes', { step })
  const times = parseCalendarTimes(cron)
  if (times === null) return cron
  const { repeat, time, weekdays, dayOfMonth: day } = times
  const { language } = i18next
  const names = weekdays.map((each) => formatWeekday(each, language, language === 'en' ? 'long' : 'short'))
  const kind = weekdays.join('') === '12345' ? 'workdays' : repeat
  return i18next.t(`schedules:words.${kind}`, {
    time,
    day,
    days: new Intl.ListFormat(language).format(names),
  })
}

/** The times in the language of the page, such as `every Monday at 07:00 (Europe/Berlin)`. */
export function whenText(when: When): string {
  if (typeof when['cron'] === 'string')
    return `${describeCron(when['cron'])} (${textOf(when['timezone'], 'UTC')})`
  if ('every' in when) return i18next.t('schedules:everyValue', { interval: textOf(when['every']) })
  const { event, latitude, longitude } = when['solar'] as Readonly<Record<string, unknown>>
  const known = solarEvents.find((each) => each === event)
  const name = known ? i18next.t(`schedules:solarEvents.${known}`) : textOf(event)
  return `${name} (${textOf(latitude)}°, ${textOf(longitude)}°)`
}

/** The zone in which it was thought of. */
export const zoneOf = (when: When): string | null =>
  typeof when['cron'] === 'string' ? textOf(when['timezone'], 'UTC') : null

/** A target may refer to its DAG by id. The server then adds the name. */
export const targetText = ({ dag_name: name, target }: ScheduleView): string =>
  name ?? textOf(target['dag'] ?? target['task'])

/** The choices of a time zone, with the present one even if the browser does not list it. */
export const listZones = (present: string) =>
  [...new Set([present, 'UTC', ...Intl.supportedValuesOf('timeZone')])].map((value) => ({
    value,
    label: value,
  }))

/**
 * The due times of a stored schedule. A preview counts intervals from now, while the schedule counts them from its own
 * start, so the times are aligned with the one that the server will fire next.
 */
export function alignDueTimes(
  preview: readonly string[],
  { when, next_due_at: next, end_at: end }: Pick<ScheduleView, 'when' | 'next_due_at' | 'end_at'>,
): string[] {
  if (next === null) return []
  const shift = 'every' in when ? Date.parse(next) - Date.parse(preview[0] ?? next) : 0
  const later = preview.map((at) => new Date(Date.parse(at) + shift).toISOString()).filter((at) => at > next)
  return [next, ...later].filter((at) => end === null || at <= end).slice(0, Math.max(1, preview.length))
}
