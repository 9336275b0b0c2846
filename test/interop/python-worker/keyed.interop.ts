import { expect, test } from 'vitest'
import { checkCallLogs } from './call-logs.ts'
import { answeredBy, failedWith } from './keyed-rig.ts'

test('calls show their logs, duplicates get the outcome of a unique call, and ordered calls wait for their keys', async () => {
  const { play, playDuplicates, open, read } = await checkCallLogs('prefork')
  open('other name')
  expect(await playDuplicates(['retry', 'fail'])).toEqual({
    retry: [answeredBy('retry'), 1],
    fail: [failedWith("Refused('fail', 7)"), 1],
  })
  expect(read('other name')).toEqual([1, 2].map((retries) => ['retry', retries]))
  expect(read('errbacks')).toEqual([['fail2', "Refused('fail', 7)"]])
  expect(await play('in_order')).toEqual([[0, 1, 1, 2, 3]])
}, 300_000)
