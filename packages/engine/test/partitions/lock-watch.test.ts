import { FakeClock } from '@celeriac/testkit'
import { setImmediate as settle } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { LockWatch } from '../../src/partitions/lock-watch.ts'

// Each letter is the transaction that blocks at one check.
test.each([
  ['short transactions of one session are not reported', 'abc-d', '-----', 0],
  ['a lock is reported once, across the pauses between tries', 'aa-a--a---', '-aaaaaaaa-', 1],
  ['another long transaction replaces the first', 'aabb', '-aab', 2],
])('%s', async (_, seen, expected, warningCount) => {
  const clock = new FakeClock()
  const warnings = []
  let reported = ''
  const findBlockingSession = async () => {
    const transaction = seen[reported.length]
    return transaction === '-' ? null : { pid: 7, transaction }
  }
  const logger = { warn: (fields) => warnings.push(fields), info: () => {} }
  const watch = new LockWatch({ store: { findBlockingSession }, clock, logger })
  await watch.start()
  while (reported.length < seen.length) {
    clock.advance(2_000)
    await settle()
    reported += watch.blocker?.transaction ?? '-'
  }
  expect(reported).toBe(expected)
  expect(warnings).toHaveLength(warningCount)
})
