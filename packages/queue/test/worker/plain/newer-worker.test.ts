import { expect, test } from 'vitest'
import { mayStillWait } from '../../../src/worker/plain/newer-worker.ts'

test('with a wait of 0, an unknown call does not wait, even if the clock ticks meanwhile', () => {
  let now = 1_000
  const task = { call: { id: 'a', headers: {} }, deliveries: [{}] }
  const deps = { app: { waitForNewerWorkerMs: 0 }, clock: { now: () => now++ } }
  expect(mayStillWait(task as never, deps as never)).toBe(false)
})
