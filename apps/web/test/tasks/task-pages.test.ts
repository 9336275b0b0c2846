import { expect, test } from 'vitest'
import { argumentFaultOf, newForm } from '../../src/pages/schedules/schedule-form.ts'
import { buildTree } from '../../src/pages/task/workflow-tree.ts'
import { planIntervals } from '../../src/pages/tasks/stats-series.ts'
import { fromLocalText, toLocalText } from '../../src/pages/tasks/zoned-time.ts'

/** Each call is its id, its parent and its group, in the order of sending. */
const draw = (...calls: string[]): string[] =>
  buildTree(
    calls.map((text, index) => {
      const [id, parent = null, group = null] = text.split(' ')
      return { id, parent_id: parent, group_id: group, sent_at: new Date(index).toISOString() } as never
    }),
  ).map((row) => `${' '.repeat(row.depth)}${'call' in row ? row.call.id : `[${row.members.length}]`}`)

test('a chain stays at one depth, and the body of a chord follows its whole group', () => {
  expect(draw('a', 'b a', 'x b g', 'y b g', 'body x', 'end body')).toEqual([
    'a',
    'b',
    ' [2]',
    '  y',
    '  x',
    '   body',
    '   end',
  ])
})

test('calls with a missing parent, or with parents in a cycle, are shown once', () => {
  expect(draw('orphan gone', 'a b', 'b a', 'self self')).toEqual(['orphan', 'a', ' b', 'self'])
})

test('the intervals of a chart begin at round times and cover the period', () => {
  const { intervalS, starts } = planIntervals({
    since: '2026-03-01T10:17:00Z',
    until: '2026-03-02T10:17:00Z',
  })
  expect([intervalS, starts[0], starts.at(-1)]).toEqual([
    1_800,
    '2026-03-01T10:00:00.000Z',
    '2026-03-02T10:00:00.000Z',
  ])
})

test.each([
  ['2026-03-29T01:30', '2026-03-29T00:30:00.000Z'],
  ['2026-03-29T03:30', '2026-03-29T01:30:00.000Z'],
  ['', undefined],
])('the time %j in Berlin, around a change of the clocks, is %s', (text, instant) => {
  expect(fromLocalText(text, 'Europe/Berlin')).toBe(instant)
  expect(toLocalText(Date.parse(instant ?? ''), 'Europe/Berlin')).toBe(text)
})

test.each([
  ['[1234567890123456789]', null],
  ['[1e999]', 'digits'],
  ['["1234567890123456789", 1e18, 1000000000000000000]', null],
])('the arguments %s of a scheduled task have the fault %s', (args, fault) => {
  expect(argumentFaultOf({ ...newForm('UTC'), starts: 'task', args }, 'args')).toBe(fault)
})
