import { FakeClock } from '@celeriac/testkit'
import { expect, test } from 'vitest'
import { anAttempt, setup } from '../../../tasks/test/worker/setup.ts'

test.each([
  [20_000, true],
  [100, false],
])('a time limit names the store if the log then waits for %i ms: %s', async (waitMs, namesStore) => {
  const clock = new FakeClock()
  const { startWorker, send, executor, heard } = await setup({ clock })
  await startWorker({ logs: { append: () => {}, close: async () => clock.advance(waitMs) } })
  const attempt = anAttempt()
  await send(attempt)
  await expect.poll(() => executor.runs).toHaveLength(1)
  const failure = { code: 'TASK_TIMED_OUT', message: 'too long' } as const
  executor.finish(attempt.attemptId, { status: 'failed', failure, retryable: true })
  await expect.poll(() => JSON.stringify(heard)).toContain('too long')
  expect(JSON.stringify(heard).includes('artifact store')).toBe(namesStore)
})
