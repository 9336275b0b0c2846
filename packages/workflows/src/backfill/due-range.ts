import type { BackfillBody } from '@celeriac/contracts'
import { AppError, findDay, type Instant, type RunTimes } from '@celeriac/core'
import type { Timetable } from '@celeriac/dag'
import { setImmediate } from 'node:timers/promises'

export const maxDueTimes = 10_000
/** Other requests get a turn after so many due times of a calendar. */
const dueTimesPerTurn = 200

export const backfillRefused = (message: string): AppError =>
  new AppError('VALIDATION_SCHEDULE_INVALID', message)

/** The first and the last instant of the range, both included. */
export function readBounds(
  timetable: Timetable,
  { from, to }: Pick<BackfillBody, 'from' | 'to'>,
): readonly [start: Instant, end: Instant] {
  const start = from.includes('T') ? Date.parse(from) : findDay(from, timetable.dateOf).startAt
  const end = to.includes('T') ? Date.parse(to) : findDay(to, timetable.dateOf).endAt - 1
  if (end < start) throw backfillRefused(`from (${from}) is after to (${to})`)
  return [start, end]
}

/** The times of each run from `from` to `to`, both included, that is due no later than `latest`. */
export async function dueRange(
  timetable: Timetable,
  bounds: Pick<BackfillBody, 'from' | 'to'>,
  latest: Instant,
): Promise<RunTimes[]> {
  const [start, end] = readBounds(timetable, bounds)
  const range: RunTimes[] = []
  let previous: Instant | undefined
  for (
    let at = timetable.next(start - 1);
    at !== null && at <= Math.min(end, latest);
    at = timetable.next(at)
  ) {
    if (range.length === maxDueTimes)
      throw backfillRefused(
        `the range has more than ${maxDueTimes} due times; choose a shorter range, such as up to ${range.at(-1)?.due_at}`,
      )
    range.push(timetable.timesAt(at, previous))
    previous = at
    if (range.length % dueTimesPerTurn === 0) await setImmediate()
  }
  return range
}
