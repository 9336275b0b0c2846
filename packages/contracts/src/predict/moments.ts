/** The dates and times of requests: their format and their zones. */
import type { SignatureColumn } from './model-signature.ts'

const moment =
  /^(\d{4})-(\d{2})-(\d{2})(?:[T ](\d{2}):(\d{2})(?::(\d{2})(?:\.\d{1,9})?)?(?:Z|[+-](\d{2}):(\d{2}))?)?$/

/** A date, or a date and a time, in the part of ISO 8601 that Python's `fromisoformat` reads as well. */
export function isMoment(text: string): boolean {
  const parts = moment.exec(text)
  if (parts === null) return false
  const [, year = 0, month = 0, day = 0, hour = 0, minute = 0, second = 0, zoneHour = 0, zoneMinute = 0] =
    parts.map(Number)
  // Python's years begin with 1. What was left out is NaN, and not too large.
  const isDay = year >= 1 && month >= 1 && month <= 12 && day >= 1 && day <= daysOf(year, month)
  const isTime = !(hour > 23 || minute > 59 || second > 59)
  return isDay && isTime && !(zoneHour > 23 || zoneMinute > 59)
}

function daysOf(year: number, month: number): number {
  if (month !== 2) return [4, 6, 9, 11].includes(month) ? 30 : 31
  const isLeap = year % 4 === 0 && (year % 100 !== 0 || year % 400 === 0)
  return isLeap ? 29 : 28
}

const dayMs = 86_400_000
const timeParts = /^(.{10})(?:.(\d\d:\d\d)([:.\d]*)(.*))?$/

/**
 * Writes a valid time as the training had it. A model that knows instants gets the offset of `zone` for a bare time.
 * Any other gets the clock time in `zone`. Both the gateway and the worker call this, so a second call changes nothing.
 */
export function applyZone(text: string, zone: string, observed: SignatureColumn['observed']): string {
  const [, day, clock = '00:00', seconds = '', offset = ''] = timeParts.exec(text) ?? []
  const needsOffset = typeof observed?.zone === 'string'
  if (needsOffset === (offset !== '')) return text
  const written = Date.parse(`${day}T${clock}${offset || 'Z'}`)
  if (!needsOffset) {
    const local = new Date(written + toMs(findOffset(zone, written))).toISOString().slice(0, 16)
    // Databases write "never" as the first or last moment of the calendar, and that cannot be shifted.
    return (isMoment(local) ? local : `${day}T${clock}`) + seconds
  }
  // A time that a clock change repeats or skips gets the offset from before the change, as in Python's zoneinfo.
  const [before, after] = [findOffset(zone, written - dayMs), findOffset(zone, written + dayMs)]
  const fits = (each: string): boolean => findOffset(zone, written - toMs(each)) === each
  return `${day}T${clock}${seconds}${before === after || fits(before) || !fits(after) ? before : after}`
}

const toMs = (offset: string): number => -Date.parse(`1970-01-01T00:00${offset}`)

const formats = new Map<string, Intl.DateTimeFormat>()

/** Returns an offset such as `+02:00`. */
function findOffset(timeZone: string, instant: number): string {
  let format = formats.get(timeZone)
  if (format === undefined) {
    format = new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' })
    formats.set(timeZone, format)
  }
  return /[+-]\d\d:\d\d/.exec(format.format(instant))?.[0] ?? '+00:00'
}
