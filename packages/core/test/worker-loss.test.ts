import { expect, test } from 'vitest'
import { RunHarness } from './builders.ts'

function endLease(harness, type) {
  harness.tell('a', { type: 'started', worker: 'w1', startedAt: harness.now, isLeased: true })
  return harness.tell('a', { type, worker: 'w1' })
}

test('an expired lease starts a new attempt without a retry, and the sixth fails the operator', () => {
  const harness = new RunHarness([{ id: 'a', retry: { max: 9 } }]).start()
  for (let loss = 1; loss <= 5; loss++) {
    expect(JSON.stringify(endLease(harness, 'lease_expired').facts)).toContain('TASK_WORKER_LOST')
    expect(harness.task('a')).toMatchObject({ state: 'ready', attempt: loss + 1, retries: 0 })
  }
  endLease(harness, 'lease_expired')
  expect(harness.task('a')).toMatchObject({ state: 'failed', error: { code: 'TASK_WORKER_LOST' } })
})

test('a returned lease starts a new attempt, and counts as neither a retry nor a loss', () => {
  const harness = new RunHarness([{ id: 'a' }]).start()
  for (let stop = 1; stop <= 10; stop++) endLease(harness, 'returned')
  expect(harness.task('a')).toMatchObject({ state: 'ready', attempt: 11, retries: 0, losses: 0 })
})

function deadLetter(harness) {
  const failure = { code: 'TASK_WORKER_LOST', message: 'too often', details: { deliveries: 0 } }
  return harness.tell('a', { type: 'failed', failure, retryable: false, worker: 's1', startedAt: null })
}

test('an attempt that the broker gave up on before it started is replaced once, without a retry', () => {
  const harness = new RunHarness([{ id: 'a' }]).start()
  const { attemptId } = harness.task('a')
  expect(deadLetter(harness).effects).toContainEqual({ type: 'revoke', attemptIds: [attemptId] })
  expect(harness.task('a')).toMatchObject({ state: 'ready', attempt: 2, retries: 0 })
  deadLetter(harness)
  expect(harness.task('a')).toMatchObject({ state: 'failed', error: { code: 'TASK_WORKER_LOST' } })
})

test('an attempt that the broker gave up on while it ran fails its operator', () => {
  const harness = new RunHarness([{ id: 'a' }]).start()
  harness.tell('a', { type: 'started', worker: 'w1', startedAt: harness.now })
  deadLetter(harness)
  expect(harness.task('a')).toMatchObject({ state: 'failed', attempt: 1 })
})
