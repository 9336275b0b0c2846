import { expect, test } from 'vitest'
import { summarizeCall } from '../../src/operations/task-history/summarize-call.ts'
import { event, record } from './call-reports.ts'

const ran = (state, at, startedAt, fields = {}) =>
  record('a', state, at, { startedAt, runtimeMs: 1, ...fields })
const received = (at) => event('a', 'waiting', at, { attempt: 0 })
const started = (at) => event('a', 'running', at, { startedAt: at })
const ended = (at, state = 'succeeded') => event('a', state, at)
const steps = { at: 1, count: 0, items: [] }

test.each([
  [
    'three deliveries, two of them at once',
    [ran('succeeded', 2, 1), ran('succeeded', 3, 1), ran('succeeded', 9, 8)],
    3,
  ],
  ['a killed worker and its successor', [ran('running', 1, 1), ran('running', 5, 5, { worker: 'w2' })], 2],
  [
    'a repetition before a retry',
    [ran('retrying', 2, 1), ran('retrying', 4, 3), ran('failed', 6, 5, { attempt: 1 })],
    2,
  ],
  ['two deliveries in events', [received(0), started(1), started(2), ended(3), ended(4)], 2],
  [
    'a start, progress and an end',
    [ran('running', 1, 1), ran('running', 2, 1), ran('succeeded', 3, 1)],
    undefined,
  ],
  ['a retry', [ran('retrying', 2, 1), ran('succeeded', 4, 3, { attempt: 1 })], undefined],
  ['a replacement', [ran('replaced', 2, 1), ran('succeeded', 4, 3, { nesting: 1 })], undefined],
  ['the runs of a durable call', [ran('running', 1, 1), ran('succeeded', 9, 8, { steps })], undefined],
  [
    'a delivery that found the stored result',
    [ran('succeeded', 2, 1), ran('succeeded', 3, 8, { runtimeMs: 0 })],
    undefined,
  ],
  ['an execution in a record and in events', [started(1), ran('succeeded', 3, 2), ended(4)], undefined],
  ['a replacement in events', [received(0), started(1), received(2), started(3), ended(4)], undefined],
  ['a retry whose receipt is missing', [started(1), ended(2, 'retrying'), started(3), ended(4)], undefined],
  ['an end that Celery reports twice', [started(1), ended(2, 'failed'), ended(3, 'failed')], undefined],
])('the executions of %s are counted', (_, reports, executions) => {
  expect(summarizeCall(reports, false).call.executions).toBe(executions)
})
