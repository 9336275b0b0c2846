import type { Instant } from '../encoding/json.ts'

/** Clocks show universal time and `offsetMs`, from `startAt` up to and without `endAt`. The same may go on after either. */
export interface ClockPeriod {
  readonly startAt: Instant
  readonly endAt: Instant
  readonly offsetMs: number
}

/** Since 1990 no zone has changed its clocks twice within less than this, and a bit. */
const searchMs = 6 * 86_400_000

/**
 * The clocks of a time zone: the period around an instant, some days long at most. Throws what `Intl` throws for a zone that
 * it does not know.
 */
export function zoneClock(timeZone: string): (instant: Instant) => ClockPeriod {
  const format = new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' })
  const offsetAt = (instant: Instant): number => offsetOf(format.format(instant))
  // Asking `Intl` takes some ten times as long as all the rest, and questions come close to each other.
  let known: ClockPeriod = { startAt: 0, endAt: 0, offsetMs: 0 }
  return (instant) => {
    if (instant >= known.startAt && instant < known.endAt) return known
    const offsetMs = offsetAt(instant)
    const isSame = (other: Instant): boolean => offsetAt(other) === offsetMs
    known = {
      startAt: lastOf(isSame, instant, instant - searchMs),
      endAt: lastOf(isSame, instant, instant + searchMs) + 1,
      offsetMs,
    }
    return known
  }
}

/** From `from`, where it holds, towards `to`: the last instant at which it still does. */
function lastOf(holds: (instant: Instant) => boolean, from: Instant, to: Instant): Instant {
  if (holds(to)) return to
  let [inside, outside] = [from, to]
  while (Math.abs(outside - inside) > 1) {
    const middle = Math.trunc((inside + outside) / 2)
    if (holds(middle)) inside = middle
    else outside = middle
  }
  return inside
}

/** `3/29/2026, GMT+02:00`; plain `GMT` for none. */
function offsetOf(formatted: string): number {
  const [, sign, hours, minutes, seconds = '0'] = /GMT([+-])(\d\d):(\d\d)(?::(\d\d))?$/.exec(formatted) ?? []
  if (sign === undefined) return 0
  const amount = (Number(hours) * 3_600 + Number(minutes) * 60 + Number(seconds)) * 1_000
  return sign === '-' ? -amount : amount
}

const isoTime = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d)(:\d\d(?:\.\d+)?)? ?(Z|[+-]\d\d:\d\d)?)?$/
const dayMs = 86_400_000

/**
 * Reads an ISO 8601 date or time, in `timeZone` unless it has an offset. Returns null for anything else. A time that the
 * clocks show twice is the first of the two, and one that they skip moves forward by the gap.
 */
export function parseInstant(text: string, timeZone = 'UTC'): Instant | null {
  const [, date, time = '00:00', seconds = '', offset] = isoTime.exec(text.trim()) ?? []
  if (date === undefined) return null
  /* oxlint-disable no-restricted-globals -- These only parse, and read no clock. */
  const shown = Date.parse(`${date}T${time}${seconds}${offset ?? 'Z'}`)
  // Date.parse turns 30 February into a day of March.
  if (Number.isNaN(shown) || !new Date(date).toISOString().startsWith(date)) return null
  /* oxlint-enable no-restricted-globals */
  if (offset !== undefined || timeZone === 'UTC') return shown
  const clock = zoneClock(timeZone)
  const [before, after] = [clock(shown - dayMs).offsetMs, clock(shown + dayMs).offsetMs]
  return shown - ([before, after].find((offsetMs) => clock(shown - offsetMs).offsetMs === offsetMs) ?? before)
}
