import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { expect, test } from 'vitest'
import { startGuessing } from './wrong-tokens.ts'

/** Memory in use once everything that can be collected is. */
function usedHeap(): number {
  setFlagsFromString('--expose-gc')
  const collect = runInNewContext('gc') as () => void
  collect()
  collect()
  return process.memoryUsage().heapUsed
}

test('10,000 wrong tokens are 10,000 refusals, few lines of log, and no memory', async () => {
  const { sendWrongTokens, expectRefusals } = await startGuessing()
  await sendWrongTokens(1_000)
  const heapBefore = usedHeap()
  await sendWrongTokens(9_000)
  // A leak of one kilobyte for each of the 9,000 requests would be more.
  expect(usedHeap() - heapBefore).toBeLessThan(8 * 1_048_576)
  expectRefusals([1, 10, 100, 1_000, 10_000])
})
