import { expect, test } from 'vitest'
import { startOfDay } from '../../src/pages/dag/day-field.tsx'
import { buildGrid, labelTimes } from '../../src/pages/dag/grid-model.ts'
import { alignDueTimes } from '../../src/pages/schedules/schedule-times.ts'

const runOf = (id: string, version: number, states: string) => ({
  id,
  dag_version: version,
  cells: { states, durations_ms: [10, 20, 30], details: [{ ordinal: 0, reuse: 'hit' }] },
})

test('an operator of an older version keeps its place, and has no cell in the newer runs', () => {
  const versions = [
    { version: 2, operators: ['read', 'fit', 'report'] },
    { version: 1, operators: ['read', 'clean', 'fit'] },
  ]
  const grid = buildGrid([
    { dag: { version: 2 }, versions, items: [runOf('new', 2, 'sfu'), runOf('old', 1, 'sks')] },
  ])
  const [old, newer] = grid.runs
  expect(grid.operators).toEqual(['read', 'clean', 'fit', 'report'])
  expect(grid.operators.map((id) => grid.cellOf(old, id)?.state)).toEqual([
    'succeeded',
    'skipped',
    'succeeded',
    undefined,
  ])
  expect(grid.operators.map((id) => grid.cellOf(newer, id)?.state)).toEqual([
    'succeeded',
    undefined,
    'failed',
    'upstream_failed',
  ])
  expect(grid.isInNewest('clean')).toBe(false)
  // Neither failures nor cache hits say how long the work takes.
  expect([grid.durationsOf('fit').medianMs, grid.durationsOf('read').medianMs]).toEqual([30, null])
})

test('columns are labelled with days or hours, in the zone of the page', () => {
  const label = (...times: string[]) =>
    labelTimes(
      times.map((at) => ({ at })),
      'en',
      'Asia/Shanghai',
    )
  expect(label('2026-01-30T18:00:00Z', '2026-01-31T18:00:00Z')).toMatchObject({
    ticks: ['31', '1'],
    bands: [{ label: 'Jan 2026' }, { label: 'Feb 2026' }],
  })
  expect(label('2026-01-30T01:00:00Z', '2026-01-30T02:00:00Z')).toMatchObject({
    ticks: ['09', '10'],
    bands: [{ label: 'Jan 30', length: 2 }],
  })
})

test.each([
  ['2026-03-29', 'Europe/Berlin', '2026-03-28T23:00:00.000Z'],
  ['2026-03-30', 'Europe/Berlin', '2026-03-29T22:00:00.000Z'],
  ['2024-09-08', 'America/Santiago', '2024-09-08T04:00:00.000Z'],
  ['2024-04-07', 'America/Santiago', '2024-04-07T04:00:00.000Z'],
  ['soon', 'UTC', undefined],
])('the day %s begins in %s at %s', (day, zone, start) => {
  expect(startOfDay(day, zone)).toBe(start)
})

test('the next times of an interval begin with the time that the server will fire, and stop at its end', () => {
  const at = (time: string): string => `2026-01-01T${time}:00.000Z`
  const schedule = { when: { every: '1h' }, next_due_at: at('10:15'), end_at: at('11:30') }
  expect(alignDueTimes([at('11:00'), at('12:00'), at('13:00')], schedule)).toEqual([at('10:15'), at('11:15')])
})
