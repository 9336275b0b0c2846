import { FakeClock } from '@celeriac/testkit'
import { expect, test } from 'vitest'
import { processorWaitMs } from '@celeriac/runtime/system'
import { limitStart } from '../src/start-limit.ts'

/** A process that waits for a processor for this share of its time. */
function aStart(waitingShare: number) {
  const clock = new FakeClock()
  const startedAt = clock.now()
  let isExceeded = false
  const cancel = limitStart({
    clock,
    limitMs: 60_000,
    waitedMs: () => Math.floor((clock.now() - startedAt) * waitingShare),
    onExceeded: () => void (isExceeded = true),
  })
  return { clock, cancel, isExceeded: () => isExceeded }
}

test.each([
  [0, 60],
  [1 / 2, 120],
  [29 / 30, 1_800],
])('a process that waits for %d of its time is given up after %d s', (share, seconds) => {
  const { clock, isExceeded } = aStart(share)
  clock.advance((seconds - 1) * 1_000)
  expect(isExceeded()).toBe(false)
  clock.advance(1_000)
  expect(isExceeded()).toBe(true)
})

test('a limit that was extended can be cancelled', () => {
  const { clock, cancel } = aStart(0.9)
  clock.advance(200_000)
  cancel()
  expect(clock.pending).toBe(0)
})

test('a process that does not exist has not waited', () => {
  expect([undefined, 2 ** 30].map(processorWaitMs)).toEqual([0, 0])
})
