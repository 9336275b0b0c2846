import { parseDurationMs } from './duration.ts'

const unitNames: Readonly<Record<string, string>> = {
  ms: 'ms|msecs?|milliseconds?',
  s: 's|secs?|seconds?',
  m: 'm|mins?|minutes?',
  h: 'h|hrs?|hours?',
  d: 'd|days?',
}
const anyUnit = Object.values(unitNames).join('|')
const spelledOut = new RegExp(`^\\d+(\\.\\d+)? ?(${anyUnit})((,? | and )\\d+(\\.\\d+)? ?(${anyUnit}))*$`, 'i')
const part = new RegExp(`(\\d+(?:\\.\\d+)?) ?(${anyUnit})\\b`, 'gi')
const clock = /^(\d{1,4}):([0-5]\d):([0-5]\d)$/
const iso = /^P(?:(\d+)D)?(?:T(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d+)?)S)?)?$/

/**
 * A duration as other systems have it, in the spelling of this one: "10 minutes" and "2 hours 30 minutes", "1:30:00", and
 * ISO 8601's "PT1H30M". What can be read in two ways, as "1:30", stays as it is.
 */
export function usualDuration(value: unknown): unknown {
  if (typeof value !== 'string' || value.length > 40 || parseDurationMs(value) !== null) return value
  const text = value.trim()
  if (spelledOut.test(text)) {
    const parts = [...text.matchAll(part)].map(([, amount, name = '']) => `${amount}${unitOf(name)}`)
    return parts.join('')
  }
  const [, hours = '0', minutes = '0', seconds = '0'] = clock.exec(text) ?? []
  if (clock.test(text)) return `${hours}h${minutes}m${seconds}s`
  const [isIso, ...amounts] = iso.exec(text) ?? []
  const given = ['d', 'h', 'm', 's'].flatMap((unit, at) =>
    amounts[at] === undefined ? [] : [amounts[at] + unit],
  )
  return isIso === undefined || given.length === 0 ? value : given.join('')
}

const unitOf = (name: string): string =>
  Object.entries(unitNames).find(([, names]) => new RegExp(`^(${names})$`, 'i').test(name))?.[0] ?? name
