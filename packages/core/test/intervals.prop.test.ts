import fc from 'fast-check'
import { expect, test } from 'vitest'
import { findDay, subtractIntervals, type Interval } from '../src/schedules/intervals.ts'

const intervals = fc.record({ startAt: fc.nat(30), endAt: fc.nat(30) })
const points = Array.from({ length: 31 }, (_, at) => at)
const includes = (list: readonly Interval[], at: number): boolean =>
  list.some(({ startAt, endAt }) => startAt <= at && at < endAt)

test('a subtraction leaves exactly the uncovered instants, in pieces that are in order and do not touch', () => {
  fc.assert(
    fc.property(intervals, fc.array(intervals), (whole, covers) => {
      const rest = subtractIntervals(whole, covers)
      expect(points.filter((at) => includes(rest, at))).toEqual(
        points.filter((at) => includes([whole], at) && !includes(covers, at)),
      )
      const edges = rest.flatMap(({ startAt, endAt }) => [startAt, endAt])
      expect(edges).toEqual([...new Set(edges)].toSorted((a, b) => a - b))
    }),
  )
})

test('the instants of a date are found in any year and at any offset', () => {
  const [hourMs, dayMs] = [3_600_000, 86_400_000]
  fc.assert(
    fc.property(fc.integer({ min: 0, max: 2_900_000 }), fc.integer({ min: -12, max: 14 }), (days, hours) => {
      const dateOf = (at: number): string => new Date(at + hours * hourMs).toISOString().slice(0, 10)
      const startAt = days * dayMs - hours * hourMs
      expect(findDay(dateOf(startAt), dateOf)).toEqual({ startAt, endAt: startAt + dayMs })
    }),
  )
})
