import fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  describeNews,
  inheritFromCauses,
  planEventFirings,
  type EventFiring,
  type EventSource,
  type ScheduleEvent,
} from '../src/schedule-events.ts'

/** `a1` is a run of the DAG a for January 1, and `7` a replacement of that data set. */
const eventsOf = (names: readonly string[]): ScheduleEvent[] =>
  names.map((name, index) => {
    const [at, date] = [`2026-01-0${name[1]}T02:00:00.000Z`, `2026-01-0${name[1]}`]
    const times = { due_at: at, due_date: date, interval_start: at, interval_end: at, interval_date: date }
    const id = `${name}#${index}`
    return name === '7' ? { id, at: 5, source: 'dataset:7' } : { id, at: 5, source: `dag:${name[0]}`, times }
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
  ['an event of another source is dropped', [a], 'b1', [], []],
])('%s', (_, sources, names, fired, kept) => {
  const plan = planEventFirings(sources, eventsOf(names.split(' ')), null)
  expect(plan.firings.map(({ causes }) => causes.map(({ id }) => id).join(' '))).toEqual(fired)
  expect(plan.kept.map(({ id }) => id)).toEqual(kept)
})

test('the firings are the same however often a scheduler looks, are in order, and use no event twice', () => {
  const names = fc.array(fc.constantFrom('a1', 'a2', 'b1', 'b2', '7'), { maxLength: 30 })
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
      expect(new Set(used).size).toBe(firings.length * sources.length + kept.length)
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
