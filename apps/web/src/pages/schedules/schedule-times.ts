import type { ScheduleView } from '@celeriac/contracts/http'
import type { JsonObject } from '@celeriac/core'

type When = ScheduleView['when']

/** Shapes of the answer are open: what is no text or number is not shown. */
export const textOf = (value: unknown, otherwise = ''): string =>
  typeof value === 'string' || typeof value === 'number' ? String(value) : otherwise

/** The sources of a schedule that starts on events; null for one with times. */
export const sourcesOf = ({ after }: When): readonly JsonObject[] | null =>
  Array.isArray(after) ? (after as JsonObject[]) : null

/** What a person reads of it: `0 2 * * * (Europe/Berlin)`, `15m`, `sunrise`. */
export function whenText(when: When): string {
  if (typeof when['cron'] === 'string') return `${when['cron']} (${textOf(when['timezone'], 'UTC')})`
  if ('every' in when) return textOf(when['every'])
  const { event, latitude, longitude } = when['solar'] as Readonly<Record<string, unknown>>
  return `${textOf(event)} (${textOf(latitude)}°, ${textOf(longitude)}°)`
}

/** The zone in which it was thought of. */
export const zoneOf = (when: When): string | null =>
  typeof when['cron'] === 'string' ? textOf(when['timezone'], 'UTC') : null

/** A document's schedule refers to its DAG by id, and has the DAG's name. */
export const targetText = ({ name, origin, target }: ScheduleView): string =>
  origin === 'document' ? name : textOf(target['dag'] ?? target['task'])
