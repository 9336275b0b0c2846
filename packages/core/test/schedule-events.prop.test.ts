import fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  describeNews,
  inheritFromCauses,
  planEventFirings,
  type DatasetSnapshot,
  type EventFiring,
  type EventSource,
  type ScheduleEvent,
} from '../src/schedules/schedule-events.ts'

/** `a1` is a run of the DAG a for January 1, `a1w` one that wrote data set 7, and `7` a write by somebody else. */
const eventsOf = (names: readonly string[]): ScheduleEvent[] =>
  names.map((name, index) => {
    const [at, date] = [`2026-01-0${name[1]}T02:00:00.000Z`, `2026-01-0${name[1]}`]
    const times = { due_at: at, due_date: date, interval_start: at, interval_end: at, interval_date: date }
    const id = `${name}#${index}`
    if (name === '7') return { id, at: 5, source: 'dataset:7' }
    const datasets = name.endsWith('w') ? [{ id: 7, uri: id } as DatasetSnapshot] : []
    return { id, at: 5, source: `dag:${name[0]}`, times, datasets }
  })
const [a, b, seven] = [{ dag: 'a' }, { dag: 'b' }, { dataset: 7 }]

test.each<[string, EventSource[], string, string[], string[]]>([
  ['every event of a single source fires', [a], 'a1 a1 a2', ['a1#0', 'a1#1', 'a2#2'], []],
  ['DAG sources agree on the due date', [a, b], 'a1 b2 a3 a2', ['a2#3 b2#1'], ['a1#0', 'a3#2']],
  ['a later event of a source replaces one that waits', [a, seven], '7 7 a1 a2', ['a1#2 7#1'], ['a2#3']],
  [
    'of the dates that waited for a data set, the latest fires',
    [a, seven],
    'a2 a1 7 7',
    ['a2#0 7#2'],
    ['7#3'],
  ],
  [
    'a run that wrote the data set fires with its own write, in any order of dates',
    [a, seven],
    'a2w a1w',
    ['a2w#0 a2w#0/7', 'a1w#1 a1w#1/7'],
    [],
  ],
  ['a run that wrote nothing shifts no later pair', [a, seven], 'a1 a2w 7', ['a2w#1 a2w#1/7'], ['7#2']],
  ['a write of the run replaces one of somebody else', [a, seven], '7 a1w a2', ['a1w#1 a1w#1/7'], ['a2#2']],
  ['an older date leaves a later one waiting', [a, seven], 'a2 a1w 7', ['a1w#1 a1w#1/7', 'a2#0 7#2'], []],
  [
    'a write waits with its date, and outlasts a run that wrote nothing',
    [a, b, seven],
    'a1w a2w a1 b1 b2',
    ['a1w#0 b1#3 a1w#0/7', 'a2w#1 b2#4 a2w#1/7'],
    [],
  ],
  ['an event of another source is dropped', [a], 'b1', [], []],
])('%s', (_, sources, names, fired, kept) => {
  const plan = planEventFirings(sources, eventsOf(names.split(' ')), null)
  expect(plan.firings.map(({ causes }) => causes.map(({ id }) => id).join(' '))).toEqual(fired)
  expect(plan.kept.map(({ id }) => id)).toEqual(kept)
})

test('for a target that reads its times, each date that waited for a data set fires, oldest first', () => {
  const { firings, kept } = planEventFirings([a, seven], eventsOf(['a2', 'a1', '7']), null, {
    firesEachDate: true,
  })
  expect(firings.map(({ causes }) => causes.map(({ id }) => id).join(' '))).toEqual(['a1#1 7#2', 'a2#0 7#2'])
  expect(kept).toEqual([])
})

test('by due time, a run pairs only with its own hour, in any order and whichever runs are missing', () => {
  const hours = [1, 2, 3, 4].map((hour) => `2026-01-01T0${hour}:00:00.000Z`)
  const all = eventsOf(['a1', 'b1']).flatMap((event) =>
    hours.map((at) => ({
      ...event,
      times: { ...event.times!, interval_start: '', due_at: at, interval_end: at },
    })),
  )
  fc.assert(
    fc.property(fc.shuffledSubarray(all), (events) => {
      const { firings } = planEventFirings([a, b], [...eventsOf(['a1']), ...events], null, {
        byDueTime: true,
      })
      const complete = hours.filter((at) => events.filter(({ times }) => times.due_at === at).length === 2)
      const paired = firings.map(({ causes }) =>
        causes.map(({ times }) => times?.interval_start + ' ' + times?.due_at).join(),
      )
      expect(paired.toSorted()).toEqual(complete.map((at) => ` ${at}, ${at}`))
    }),
  )
})

test('the firings are the same however often a scheduler looks, are in order, and use no event twice', () => {
  const names = fc.array(fc.constantFrom('a1', 'a2', 'a1w', 'a2w', 'b1', 'b2', 'b2w', '7'), { maxLength: 30 })
  const lists = fc.shuffledSubarray<EventSource>([a, b, seven], { minLength: 1 })
  fc.assert(
    fc.property(lists, names, fc.integer({ min: 1, max: 5 }), (sources, given, step) => {
      const events = eventsOf(given)
      const firings: EventFiring[] = []
      let kept: readonly ScheduleEvent[] = []
      for (let from = 0; from < events.length; from += step) {
        const read = [...events.filter((event) => kept.includes(event)), ...events.slice(from, from + step)]
        const plan = planEventFirings(sources, read, firings.at(-1)?.dueAt ?? null)
        firings.push(...plan.firings)
        kept = plan.kept
      }
      expect(firings).toEqual(planEventFirings(sources, events, null).firings)
      expect(firings.map(({ dueAt }) => dueAt)).toEqual(firings.map((_, index) => 5 + index))
      const used = [...firings.flatMap(({ causes }) => causes), ...kept]
      expect(new Set(used.map(({ id }) => id)).size).toBe(firings.length * sources.length + kept.length)
      expect(describeNews(sources, kept).events).toContain(null)
    }),
  )
})

test('the news is described for the latest due date that is nearest to firing', () => {
  const { dueDate, events } = describeNews([a, b, { dag: 'c' }], eventsOf(['a1', 'b1', 'a2', 'b2', 'a3']))
  expect([dueDate, ...events.map((event) => event?.id)]).toEqual(['2026-01-02', 'a2#2', 'b2#3', undefined])
})

test('a run takes the times of its first DAG source, wherever a data set stands in the list', () => {
  const causes = eventsOf(['7', 'b2', 'a2'])
  expect(inheritFromCauses(causes).times).toBe(causes[1]?.times)
})

test('the write of a run is described as news for its date only', () => {
  const describe = (...names: string[]) =>
    describeNews([a, b, seven], eventsOf(names)).events.map((event) => event?.id)
  expect(describe('7', 'a1w')).toEqual(['a1w#1', undefined, 'a1w#1/7'])
  expect(describe('a1w', 'a2')).toEqual(['a1w#0', undefined, 'a1w#0/7'])
  expect(describe('a1w', 'a2', 'b2')).toEqual(['a2#1', 'b2#2', undefined])
})

test('the write of a backfill counts only if the data set source takes backfills', () => {
  const events = eventsOf(['a1w']).map((event) => ({ ...event, isBackfill: true as const }))
  const count = (backfills: boolean) =>
    planEventFirings(
      [
        { ...a, backfills: true },
        { ...seven, backfills },
      ],
      events,
      null,
    ).firings.length
  expect([count(false), count(true)]).toEqual([0, 1])
})
