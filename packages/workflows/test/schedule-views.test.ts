import { cronProblem, cronTimes } from '../../dag/src/schedule/cron-times.ts'
import { expect, test } from 'vitest'
import { scheduleView } from '../src/schedules/views.ts'

const warningsOf = (cron, target = { kind: 'task', task: 'add', args: [], kwargs: {} }) => {
  const times = { createdAt: 0, updatedAt: 0, nextDueAt: null, lastDueAt: null, endAt: null }
  return scheduleView({ spec: { cron }, target, catchUp: { kind: 'last' }, ...times }).warnings
}

test.each([
  ['0 9 1-7 * MON', '0 9 1-7 * +MON'],
  ['0 0 9 1-7 * MON', '0 0 9 1-7 * +MON'],
  ['0 9 1-7 * 1', '0 9 1-7 * +1'],
])('a task on %s is warned of, and %s is the first Monday', (either, both) => {
  expect(warningsOf(either)).toEqual([expect.stringContaining(`'${both}'`)])
  expect(warningsOf(either, { kind: 'dag', dag: 'a' })).toBeUndefined()
  expect([cronProblem(both), warningsOf(both)]).toEqual([null, undefined])
  expect(cronTimes(both, 'UTC').next(Date.parse('2027-01-05'))).toBe(Date.parse('2027-02-01T09:00Z'))
})

test.each(['0 9 * * MON', '0 9 1 * *', '0 9 */2 * MON', '@weekly'])(
  '%s means what it does in Celery',
  (cron) => {
    expect(warningsOf(cron)).toBeUndefined()
  },
)
