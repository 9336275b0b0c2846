import { wakeOfTask } from '@celeriac/core'
import { expect, test } from 'vitest'
import { RunHarness } from './builders.ts'

const waiting = (more = {}) =>
  new RunHarness([{ id: 'a', timeoutMs: 5_000, with: { lock: 'dbt', ...more } }]).start()
const started = (worker: string) => ({ type: 'started', worker, startedAt: null, isLeased: true }) as const

function running(more = {}): RunHarness {
  const harness = waiting(more)
  harness.tell('a', { type: 'lock_granted' })
  harness.tell('a', started('w1'))
  return harness
}

test('waiting for a lock sends nothing, has no time limit and ends at once with a cancel', () => {
  const harness = waiting()
  expect(harness.task('a')).toMatchObject({ state: 'waiting', attempt: 1 })
  expect(wakeOfTask(harness.run, harness.task('a'))).toBeNull()
  harness.send({ type: 'cancel_requested' })
  expect(harness.tell('a', { type: 'lock_granted' }).kind).toBe('ignored')
  expect(harness.run.head.state).toBe('cancelled')
})

test('the attempt stays with the first worker that starts it', () => {
  const harness = running()
  expect(harness.tell('a', started('w2')).kind).toBe('ignored')
  expect(harness.task('a').worker).toBe('w1')
})

const failure = { code: 'TASK_FAILED', message: 'no' }

test.each([
  [{ type: 'failed', worker: 'w1', failure, retryable: true, startedAt: null }, true, 'failed'],
  [{ type: 'revoked', worker: 'w1', reason: '' }, true, 'failed'],
  [{ type: 'returned', worker: 'w1' }, true, 'waiting'],
  [{ type: 'revoked', worker: 'w2', reason: '' }, false, 'failed'],
  [{ type: 'failed', worker: null, failure, retryable: true, startedAt: null }, false, 'failed'],
  [{ type: 'lease_expired', worker: 'w1' }, false, 'waiting'],
  [{ type: 'message_lost', from: 'running' }, false, 'waiting'],
  [{ type: 'deadline_passed' }, false, 'failed'],
] as const)('only the word of its own worker releases a lock at once (%j)', (event, isReleased, state) => {
  const harness = running()
  harness.now += 60_000
  const { effects } = harness.tell('a', event)
  expect(effects.filter(({ type }) => type === 'release_lock')).toEqual(
    isReleased ? [{ type: 'release_lock', lock: 'dbt', attemptId: 'attempt-1' }] : [],
  )
  expect(harness.task('a')).toMatchObject({ state, retries: 0, attempt: state === 'waiting' ? 2 : 1 })
})

test('each poll takes the lock again, and the time until it has it does not count', () => {
  const harness = running({ wait: { kind: 'poll', everyMs: 1_000 } })
  const { effects } = harness.tell('a', { type: 'not_yet', afterMs: null, note: '' })
  expect(effects).toMatchObject([{ type: 'release_lock' }])
  expect(harness.tell('a', { type: 'lock_granted' }).kind).toBe('ignored')
  expect(harness.wake('a')).toMatchObject({ effects: [], tasks: [{ state: 'waiting', attempt: 2 }] })
  harness.now += 60_000
  harness.tell('a', { type: 'lock_granted' })
  harness.tell('a', { type: 'not_yet', afterMs: null, note: '' })
  expect(harness.task('a')).toMatchObject({ state: 'waiting', wait: { polls: 2 } })
})

test('each item takes the lock, and the attempt that collects their tables does not', () => {
  const harness = waiting({ forEach: { list: [1, 2], maxActive: null, tablePorts: [0] } })
  expect(harness.states()).toEqual({ a: 'waiting', 'a.0': 'waiting', 'a.1': 'waiting' })
  for (const item of ['a.0', 'a.1']) {
    harness.tell(item, { type: 'lock_granted' })
    harness.succeed(item)
  }
  expect(harness.task('a').state).toBe('ready')
})
