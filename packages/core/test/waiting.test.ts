import { expect, test } from 'vitest'
import {
  deadlineGraceMs,
  parseInstant,
  resolvedOperator,
  wakeOfTask,
  type PlanOperator,
} from '../src/index.ts'
import { aResult, aValueOf, RunHarness } from './builders.ts'

const aWait = (change: Partial<PlanOperator>): RunHarness =>
  new RunHarness([
    { id: 'wait', with: change },
    { id: 'next', after: ['wait'] },
  ]).start()

const notYet = { type: 'not_yet', afterMs: null, note: 'no file' } as const
const approval = { wait: { kind: 'approval', role: 'admin', notify: [] } } as const
const approved = { type: 'decided', isApproved: true, by: 'risk', comment: null } as const
const child = { wait: { kind: 'run', dag: 'other' } } as const
const oneRetry = { max: 1, backoffMs: 10, backoffMaxMs: 10, jitter: false }

test('a wait for a duration sends nothing, and succeeds at its end', () => {
  const harness = new RunHarness([{ id: 'wait', with: { wait: { kind: 'time', delayMs: 500 } } }])
  expect(harness.send({ type: 'run_created' })).toMatchObject({ effects: [] })
  expect(harness.task('wait').state).toBe('waiting')
  harness.wake('wait')
  expect(harness.run.head).toMatchObject({ state: 'succeeded', finishedAt: 1_500 })
})

test('a wait until a local time ends at that time of its zone, plus the delay', () => {
  const wait = { kind: 'time', delayMs: 60_000, timeZone: 'Europe/Berlin' } as const
  const harness = aWait({ wait, params: { until: '2026-07-01 06:00' } })
  expect(harness.task('wait').wait?.until).toBe(Date.parse('2026-07-01T04:01:00Z'))
})

test.each([
  ['2026-01-31', 'UTC', '2026-01-31T00:00:00Z'],
  ['2026-01-31T06:00:30.5+02:00', 'Asia/Tokyo', '2026-01-31T04:00:30.500Z'],
  ['2026-03-29 02:30', 'Europe/Berlin', '2026-03-29T01:30:00Z'],
  ['2026-03-29 06:00', 'Europe/Berlin', '2026-03-29T04:00:00Z'],
  ['2026-10-25 02:30', 'Europe/Berlin', '2026-10-25T00:30:00Z'],
])('%s in %s is %s', (text, zone, instant) => {
  expect(parseInstant(text, zone)).toBe(Date.parse(instant))
})

test.each(['2026-02-30', '2026-13-01', '2026-01-01 25:00', '06:00', 'tomorrow'])(
  'a wait until %s fails without a retry',
  (until) => {
    const harness = aWait({ wait: { kind: 'time', delayMs: 0 }, params: { until }, retry: oneRetry })
    expect(harness.task('wait')).toMatchObject({ state: 'failed', error: { code: 'TASK_INVALID_PARAMS' } })
    expect(harness.run.head.state).toBe('failed')
  },
)

test('a poll spends no retry and leaves no history', () => {
  const harness = aWait({ wait: { kind: 'poll', everyMs: 100 } })
  expect(harness.tell('wait', notYet)).toMatchObject({ facts: [], effects: [] })
  expect(harness.task('wait')).toMatchObject({ state: 'waiting', wait: { until: 1_100, note: 'no file' } })
  expect(harness.wake('wait')).toMatchObject({ facts: [], effects: [{ type: 'dispatch', ordinal: 0 }] })
  harness.succeed('wait')
  expect(harness.task('wait')).toMatchObject({ attempt: 2, retries: 0, wait: { since: 1_000, polls: 1 } })
  expect(harness.task('next').state).toBe('ready')
})

test('the timeout covers all polls, and the last poll is made at the deadline', () => {
  const harness = aWait({ wait: { kind: 'poll', everyMs: 100 }, timeoutMs: 150, retry: oneRetry })
  for (const due of [1_100, 1_150]) {
    harness.tell('wait', notYet)
    harness.wake('wait')
    expect([harness.now, harness.task('wait').state]).toEqual([due, 'ready'])
  }
  harness.tell('wait', notYet)
  expect(harness.task('wait')).toMatchObject({
    state: 'failed',
    error: { code: 'TASK_TIMED_OUT', message: 'still waiting at its timeout: no file' },
  })
})

test('a poll that no worker takes is given up soon after the timeout', () => {
  const harness = aWait({ wait: { kind: 'poll', everyMs: 100 }, timeoutMs: 150, retry: oneRetry })
  expect(harness.wake('wait')).toMatchObject({ effects: [{ type: 'revoke' }], head: { state: 'failed' } })
  expect(harness.now).toBe(1_150 + deadlineGraceMs)
  expect(harness.task('wait').error?.message).toBe(
    'still waiting at its timeout: no worker took its poll; check that a worker has a free slot, and rerun',
  )
})

const softPoll = { wait: { kind: 'poll', everyMs: 200 }, timeoutMs: 150, onTimeout: 'skip' } as const

test('a wait that has never looked fails instead of being skipped, and names its connection', () => {
  const harness = aWait({ ...softPoll, params: { connection: 'warehose' } })
  harness.wake('wait')
  expect(harness.states()).toEqual({ wait: 'failed', next: 'upstream_failed' })
  expect(harness.task('wait').error?.message).toContain('the connection warehose')
})

test('a wait that has looked before is skipped only by the answer to its last poll', () => {
  const harness = aWait(softPoll)
  harness.tell('wait', notYet)
  harness.wake('wait')
  expect(wakeOfTask(harness.run, harness.task('wait'))).toBeNull()
  harness.tell('wait', notYet)
  expect(harness.states()).toEqual({ wait: 'skipped', next: 'skipped' })
})

test('a dotted name leads into a mapping', () => {
  const templates = [{ path: ['params', 'id'], parts: [aValueOf(0, 'data.job.id')] }]
  const harness = new RunHarness([{ id: 'up' }, { id: 'use', after: ['up'], with: { templates } }]).start()
  harness.succeed('up', aResult({ values: { data: { job: { id: 7 } } } }))
  expect(resolvedOperator(harness.run, 1).params).toEqual({ id: 7 })
})

test('any algorithm may answer "not yet", and say when to look again', () => {
  const harness = aWait({})
  harness.tell('wait', { ...notYet, afterMs: 5_000 })
  expect(wakeOfTask(harness.run, harness.task('wait'))?.at).toBe(6_000)
})

test('an approval counts once, and a rerun asks again', () => {
  const harness = aWait(approval)
  const first = { ...approved, ordinal: 0, attempt: 1 }
  harness.send(first)
  expect(harness.task('wait').result?.values).toEqual({ by: 'risk', comment: null })
  expect(harness.send({ ...first, isApproved: false }).kind).toBe('ignored')
  harness.succeed('next')
  harness.rerun('wait')
  expect(harness.send(first)).toEqual({ kind: 'ignored', why: 'stale_attempt' })
  expect(harness.states()).toEqual({ wait: 'waiting', next: 'pending' })
})

test('a rejection fails the operator without a retry, and cannot be skipped', () => {
  const harness = aWait({ ...approval, retry: oneRetry })
  harness.tell('wait', { ...approved, isApproved: false, comment: 'too weak' })
  expect(harness.task('wait').error).toMatchObject({ message: 'rejected by risk: too weak' })
  expect(harness.tell('wait', { type: 'skip_requested', by: 'ops' }).kind).toBe('ignored')
  expect(harness.states()).toEqual({ wait: 'failed', next: 'upstream_failed' })
})

test('a decision does not end a wait of another kind', () => {
  expect(aWait(child).tell('wait', approved).kind).toBe('ignored')
})

test('on_timeout: skip skips the operator and what follows it', () => {
  const harness = aWait({ ...approval, timeoutMs: 50, onTimeout: 'skip' })
  harness.wake('wait')
  expect(harness.states()).toEqual({ wait: 'skipped', next: 'skipped' })
})

test('allow_failure does not release what follows a rejected approval', () => {
  const harness = new RunHarness([
    { id: 'wait', with: { ...approval, allowFailure: true } },
    { id: 'next', after: ['wait'], with: { inputs: [] } },
  ]).start()
  harness.tell('wait', { ...approved, isApproved: false })
  expect(harness.states()).toEqual({ wait: 'failed', next: 'skipped' })
  expect(harness.run.head.state).toBe('succeeded')
})

test('the question of an approval holds values from upstream', () => {
  const templates = [{ path: ['params', 'message'], parts: ['AUC ', aValueOf(0, 'auc', 'text')] }]
  const harness = new RunHarness([
    { id: 'up' },
    { id: 'ask', after: ['up'], with: { ...approval, templates } },
  ])
  harness.start().succeed('up', aResult({ metrics: { auc: 0.8 } }))
  expect(harness.task('ask').wait?.note).toBe('AUC 0.8')
})
