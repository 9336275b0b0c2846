import type { JsonObject, JsonValue } from '@celeriac/core'
import { parseDurationMs } from '../../values/duration.ts'
import { usualDuration } from '../../values/spelled-duration.ts'
import { yaml11Value } from '../../values/yaml11-values.ts'

const weekdays = ['', 'SUN', 'MON', 'TUE', 'WED', 'THU', 'FRI', 'SAT']
/** Keys of a schedule that mean `timezone`. */
export const zoneKeys = ['timezone', 'tz', 'time_zone', 'timeZone', 'zone'] as const
const nickname = /^(hourly|daily|midnight|weekly|monthly|yearly|annually)$/i

/**
 * A document's schedule as other systems have it, in the spelling of this one: cron expressions of Quartz and AWS, a time
 * zone before the expression or as `tz`, Airflow's `catchup` and `None`, intervals such as "15 minutes" and "@every 5m". What
 * can be read in two ways stays as it is. `timezone` is what the document says beside the schedule; null: nothing.
 */
export function usualSchedule(value: JsonValue, timezone: JsonValue): JsonValue {
  if (typeof value === 'string') {
    if (/^\s*none\s*$/i.test(value)) return null
    const every = usualInterval(value)
    if (every !== null) return { every }
    const spec = usualCron(value)
    const zone = spec.timezone ?? timezone
    return zone === null ? spec.cron : { cron: spec.cron, timezone: zone }
  }
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value
  const { every, catchup, ...given } = value as JsonObject
  const fields: Record<string, JsonValue> = { ...given }
  // The SDK puts any text under `cron` when it adds a setting to a schedule.
  const interval =
    typeof fields['cron'] === 'string' && every === undefined ? usualInterval(fields['cron']) : null
  if (interval !== null) {
    delete fields['cron']
    fields['every'] = interval
  } else if (typeof fields['cron'] === 'string') {
    const spec = usualCron(fields['cron'])
    fields['cron'] = spec.cron
    const zoneKey = zoneKeys.slice(1).find((key) => Object.hasOwn(fields, key))
    const zone = zoneKey === undefined ? null : (fields[zoneKey] ?? null)
    if (zoneKey !== undefined) delete fields[zoneKey]
    const meant = spec.timezone ?? zone ?? timezone
    if (meant !== null) fields['timezone'] ??= meant
  }
  if (every !== undefined) fields['every'] = usualDuration(every) as JsonValue
  const isCaughtUp = catchup === undefined ? undefined : yaml11Value(catchup, ['boolean'])
  if (typeof isCaughtUp === 'boolean') fields['catch_up'] ??= isCaughtUp ? 'all' : 'none'
  else if (catchup !== undefined) fields['catchup'] = catchup
  return fields
}

/** An interval where a cron expression may stand too; a bare number is neither. */
function usualInterval(text: string): string | null {
  const [, spelled, called] = /^\s*(?:@?every\s+)?(?:rate\((.*)\)|(.*?))\s*$/i.exec(text) ?? []
  const every = usualDuration(spelled ?? called)
  return typeof every === 'string' && /[a-z]/.test(every) && parseDurationMs(every) !== null ? every : null
}

interface CronSpec {
  readonly cron: string
  readonly timezone: string | null
}

function usualCron(text: string): CronSpec {
  const [, timezone = null, rest = ''] = /^\s*(?:(?:CRON_)?TZ=(\S+)\s+)?(.*?)\s*$/s.exec(text) ?? []
  const expression = /^cron\((.*)\)$/.exec(rest)?.[1] ?? rest
  if (nickname.test(expression)) return { cron: `@${expression.toLowerCase()}`, timezone }
  return { cron: fiveFields(expression.trim().split(/\s+/)) ?? (timezone === null ? text : rest), timezone }
}

/** Null: it has five fields already, or none that have one meaning. */
function fiveFields(fields: readonly string[]): string | null {
  const unset = fields.indexOf('?')
  if (unset < 0) return null
  if (fields.length === 5) return fields.map((field) => (field === '?' ? '*' : field)).join(' ')
  // Quartz: seconds first, a year may follow. AWS: no seconds, and always a year.
  const isQuartz = (fields.length === 6 || fields.length === 7) && (unset === 3 || unset === 5)
  const isAws = fields.length === 6 && (unset === 2 || unset === 4)
  if (!isQuartz && !isAws) return null
  const [minute = '', hour = '', day = '', month = '', weekday = '', year = '*'] = isQuartz
    ? fields.slice(1)
    : fields
  const days = numberedWeekdays(weekday)
  if ((isQuartz && !/^0+$/.test(fields[0] ?? '')) || !['*', '?'].includes(year) || days === null) return null
  return [minute, hour, day, month, days]
    .map((field, at) => (field === '?' ? '*' : openSteps(field, bounds[at] ?? [0, 7])))
    .join(' ')
}

/** Of minute, hour, day and month. */
const bounds = [
  [0, 59],
  [0, 23],
  [1, 31],
  [1, 12],
] as const

/** Both have `0/15` for every quarter, from the first value on; cron wants to know how far. */
const openSteps = (field: string, [first, last]: readonly [number, number]): string =>
  field.replace(/(?<![\d-])(\d+)\//g, (_, from: string) =>
    Number(from) === first ? '*/' : `${from}-${last}/`,
  )

/** Both count the days of the week from Sunday as 1, where cron has 0. */
function numberedWeekdays(field: string): string | null {
  if (!/\d/.test(field)) return field
  return /^[1-7]([-,][1-7])*$/.test(field)
    ? field.replace(/\d/g, (day) => weekdays[Number(day)] ?? day)
    : null
}
