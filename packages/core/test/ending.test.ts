import { expect, test } from 'vitest'
import { skipFault } from '../src/index.ts'
import { RunHarness, aPlan, aResult, aValueOf, type OperatorSpec } from './builders.ts'

const ordered = { inputs: [] }
const withCleanup: OperatorSpec[] = [
  { id: 'train' },
  { id: 'report', after: ['train'], with: ordered },
  { id: 'release', after: ['report'], rule: 'finally', timeoutMs: 60_000, retry: { max: 1 }, with: ordered },
]
const cancel = { type: 'cancel_requested' } as const
const skip = { type: 'skip_requested', by: 'ops' } as const

test('a finally operator runs after a cancel, with its retries, and the run ends as cancelled', () => {
  const harness = new RunHarness(withCleanup).start()
  harness.send(cancel)
  expect(harness.states()).toEqual({ train: 'cancelled', report: 'cancelled', release: 'ready' })
  expect(harness.send(cancel)).toEqual({ kind: 'ignored', why: 'duplicate' })
  harness.fail('release')
  harness.wake('release')
  harness.succeed('release')
  expect([harness.task('release').state, harness.run.head.state]).toEqual(['succeeded', 'cancelled'])
})

test('a finally operator outlives the grace period, but not its own allowance', () => {
  const harness = new RunHarness([{ id: 'train' }, { ...withCleanup[2]!, after: ['train'] }]).start()
  harness.begin('train')
  harness.send(cancel)
  expect(harness.task('release').state).toBe('pending')
  harness.wake()
  expect(harness.states()).toEqual({ train: 'cancelled', release: 'ready' })
  expect(harness.send({ type: 'cancel_deadline' }).kind).toBe('ignored')
  expect(harness.run.head.cancelDeadlineAt).toBeGreaterThan(harness.now + 120_000)
  harness.wake()
  expect([harness.task('release').state, harness.run.head.state]).toEqual(['cancelled', 'cancelled'])
})

test('a forced cancel ends the finally operators', () => {
  const harness = new RunHarness(withCleanup).start()
  harness.send(cancel)
  const attemptIds = [harness.task('release').attemptId]
  expect(harness.send({ ...cancel, isForced: true })).toMatchObject({
    head: { state: 'cancelled' },
    effects: [{ type: 'revoke', attemptIds }],
  })
})

test('a run that is cancelled before it starts cleans nothing up', () => {
  const harness = new RunHarness(withCleanup)
  expect(harness.send(cancel)).toMatchObject({ head: { state: 'cancelled' }, effects: [] })
})

test('a run that times out cleans up and fails, and its rerun has the whole time again', () => {
  const harness = new RunHarness({ ...aPlan(withCleanup), timeoutMs: 500 }).start()
  harness.wake()
  harness.succeed('release')
  expect(harness.run.head).toMatchObject({ state: 'failed', stop: { isTimeout: true }, finishedAt: 1_500 })
  harness.rerun()
  expect(harness.run.head.stop).toBeUndefined()
  expect(harness.send({ type: 'run_timed_out', at: 1_500 }).kind).toBe('ignored')
  harness.wake()
  expect([harness.now, harness.run.head.state]).toEqual([2_000, 'cancelling'])
})

test('an allowed failure releases what follows, skips what reads, alerts, and leaves the run successful', () => {
  const harness = new RunHarness([
    { id: 'extra', with: { allowFailure: true } },
    { id: 'follows', after: ['extra'], with: ordered },
    { id: 'reads', after: ['extra'] },
    { id: 'alert', after: ['extra'], rule: 'one_failed', with: ordered },
  ]).start()
  harness.fail('extra')
  expect(harness.states()).toEqual({ extra: 'failed', follows: 'ready', reads: 'skipped', alert: 'ready' })
  harness.succeed('follows')
  harness.succeed('alert')
  expect(harness.run.head.state).toBe('succeeded')
})

test.each(['is skipped', 'may fail'])(
  'a cleanup that needs the value of an operator that %s is skipped',
  (way) => {
    const templates = [{ path: ['params', 'cluster'], parts: [aValueOf(0, 'id')] }]
    const harness = new RunHarness([
      { id: 'start', with: { allowFailure: true } },
      { id: 'stop', after: ['start'], rule: 'finally', with: { ...ordered, templates } },
    ]).start()
    if (way === 'may fail') harness.fail('start')
    else harness.succeed('start', aResult({ skipped: 'not needed' }))
    expect([harness.task('stop').state, harness.run.head.state]).toEqual(['skipped', 'succeeded'])
  },
)

test('a skip restarts a failed run, keeps the failure in the history, and cleans up again', () => {
  const harness = new RunHarness(withCleanup).start()
  harness.fail('train')
  expect(skipFault(harness.run, harness.task('train'))).toBe(
    'release is cleaning up; wait until it has ended',
  )
  expect(harness.tell('train', skip).kind).toBe('ignored')
  harness.succeed('release')
  const result = harness.tell('train', skip)
  expect(result.kind === 'applied' && result.facts[0]).toMatchObject({
    ordinal: 0,
    attempt: { outcome: 'failed' },
  })
  expect(harness.states()).toEqual({ train: 'skipped', report: 'ready', release: 'pending' })
  expect(harness.tell('train', skip).kind).toBe('ignored')
  harness.succeed('report')
  harness.succeed('release')
  expect(harness.run.head.state).toBe('succeeded')
})

test('a skip that has to wait for admission starts nothing until then', () => {
  const harness = new RunHarness(withCleanup.slice(0, 2)).start()
  harness.fail('train')
  expect(harness.tell('train', { ...skip, isQueued: true })).toMatchObject({
    head: { state: 'queued' },
    effects: [],
  })
  expect(harness.start().states()).toEqual({ train: 'skipped', report: 'ready' })
})

test('a skip releases no operator that another failure holds back', () => {
  const harness = new RunHarness([
    { id: 'a' },
    { id: 'b' },
    { id: 'c', after: ['a', 'b'], with: ordered },
  ]).start()
  harness.fail('a')
  harness.fail('b')
  harness.tell('a', skip)
  expect([harness.task('c').state, harness.run.head.state]).toEqual(['upstream_failed', 'failed'])
})
