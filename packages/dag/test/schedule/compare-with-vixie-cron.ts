import fc from 'fast-check'
import { expect } from 'vitest'
import { cronTimes } from '../../src/schedule/cron-times.ts'
import { vixieStarts, wallClock } from './vixie-cron.ts'

/** Changes by half an hour to three hours, at midnight too, on both halves of the globe, and a day that was left out. */
const zones = [
  'Europe/Berlin',
  'Europe/Dublin',
  'America/New_York',
  'America/Havana',
  'America/Santiago',
  'America/St_Johns',
  'America/Nuuk',
  'Africa/Cairo',
  'Africa/Casablanca',
  'Asia/Beirut',
  'Asia/Pyongyang',
  'Australia/Lord_Howe',
  'Antarctica/Troll',
  'Antarctica/Casey',
  'Pacific/Apia',
  'Pacific/Auckland',
  'Asia/Kolkata',
]
const dayMinutes = 1_440

interface Window {
  readonly firstMinute: number
  /** What the wall shows in each minute. */
  readonly clock: readonly number[]
}

/** The days around each change of the clocks in a year; New Year where there is none. */
function windowsOf(zone: string, year: number): readonly Window[] {
  const wall = wallClock(zone)
  const isPlain = (from: number, minutes: number): boolean => wall(from + minutes) - wall(from) === minutes
  const newYear = Date.UTC(year) / 60_000
  const days = Array.from({ length: 365 }, (_, day) => newYear + day * dayMinutes)
  const changing = days.filter((day) => !isPlain(day, dayMinutes))
  return (changing.length === 0 ? [newYear] : changing).map((day) => {
    const firstMinute = day - dayMinutes
    const hours = Array.from({ length: 72 }, (_, hour) => firstMinute + hour * 60)
    const clock = hours.flatMap((hour) => {
      const shown = isPlain(hour, 60) ? wall(hour) : null
      return Array.from({ length: 60 }, (_, minute) =>
        shown === null ? wall(hour + minute) : shown + minute,
      )
    })
    return { firstMinute, clock }
  })
}

const field = (low: number, high: number, star: number): fc.Arbitrary<string> => {
  const value = fc.integer({ min: low, max: high })
  const span = fc.tuple(value, value).map((ends) => ends.toSorted((a, b) => a - b).join('-'))
  const step = fc.integer({ min: 1, max: Math.ceil((high - low) / 2) })
  const part = fc.oneof(
    value.map(String),
    value.map(String),
    span,
    fc.tuple(span, step).map((parts) => parts.join('/')),
  )
  const list = fc.array(part, { minLength: 1, maxLength: 3 }).map((parts) => parts.join(','))
  return fc.oneof(
    { weight: star, arbitrary: fc.constant('*') },
    { weight: 1, arbitrary: step.map((size) => `*/${size}`) },
    { weight: 3, arbitrary: list },
  )
}

const expressions = fc
  .tuple(field(0, 59, 0), field(0, 23, 1), field(1, 31, 4), field(1, 12, 30), field(0, 7, 4))
  .map((fields) => fields.join(' '))

const months = ' jan feb mar apr may jun jul aug sep oct nov dec'.split(' ')
const weekdays = 'sun mon tue wed thu fri sat'.split(' ')

/** The same with the names of months and weekdays, which stand for numbers but not for steps. */
function withNames(expression: string): string {
  const named = (text: string, names: readonly string[]): string =>
    text.replace(/(?<!\/\d*)\d+/g, (value) => names[Number(value)] ?? value)
  const [minute, hour, dayOfMonth, month = '', dayOfWeek = ''] = expression.split(' ')
  // Sunday is the seventh day as a number only.
  const isNamed = !/(?<!\/)7/.test(dayOfWeek)
  return [
    minute,
    hour,
    dayOfMonth,
    named(month, months),
    isNamed ? named(dayOfWeek, weekdays) : dayOfWeek,
  ].join(' ')
}

/** With a day that was left out in Samoa, half an hour in Korea, and three hours in the Antarctic. */
const fewYears = [2011, 2018, 2026]
const allYears = Array.from({ length: 27 }, (_, index) => 2010 + index)

/**
 * Compares due times with those of Vixie cron on the days around each change of the clocks, for as many random expressions,
 * each in a random zone and year.
 */
export function compareWithVixieCron(draws: number, years: 'few' | 'all'): void {
  const windows = new Map<string, readonly Window[]>()
  const year = fc.constantFrom(...(years === 'all' ? allYears : fewYears))
  fc.assert(
    fc.property(
      expressions,
      fc.boolean(),
      fc.constantFrom(...zones),
      year,
      (drawn, isNamed, zone, inYear) => {
        const times = cronTimes(isNamed ? withNames(drawn) : drawn, zone)
        const key = `${zone} ${inYear}`
        const around = windows.get(key) ?? windowsOf(zone, inYear)
        windows.set(key, around)
        for (const { firstMinute, clock } of around) {
          const start = firstMinute * 60_000
          const end = start + clock.length * 60_000
          const found: number[] = []
          for (let dueAt = times.next(start - 1); dueAt !== null && dueAt < end; dueAt = times.next(dueAt))
            found.push(dueAt)
          const expected = vixieStarts(drawn, clock).map((minute) => start + minute * 60_000)
          expect(found).toEqual(expected)
          expect(times.last(end - 1, 3)).toEqual(
            expected.length < 3 ? expect.anything() : expected.slice(-3).toReversed(),
          )
        }
      },
    ),
    { numRuns: draws },
  )
}
