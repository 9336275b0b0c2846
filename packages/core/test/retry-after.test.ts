import { expect, test } from 'vitest'
import { defaultRetryPolicy } from '../src/index.ts'
import { RunHarness } from './builders.ts'

test.each([
  [30_000, 30_000],
  [5, 1_000],
  ['30000', 1_000],
  [1e15, 86_400_000],
])('a failure that asks for a delay of %j ms is retried after %i ms', (asked, delayMs) => {
  const harness = new RunHarness([
    { id: 'a', retry: { ...defaultRetryPolicy, max: 1, jitter: false } },
  ]).start()
  const failure = { code: 'TASK_FAILED', message: 'HTTP 429', details: { retry_after_ms: asked } } as const
  harness.send({
    type: 'failed',
    ordinal: 0,
    attempt: 1,
    failure,
    retryable: true,
    worker: 'w1',
    startedAt: harness.now,
  })
  expect(harness.task('a')).toMatchObject({ state: 'retry_wait', retryAt: harness.now + delayMs })
})
