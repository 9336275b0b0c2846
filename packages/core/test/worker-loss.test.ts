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
