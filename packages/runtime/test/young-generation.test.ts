import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'

/** Makes garbage of which nothing survives, and prints the largest young generation that it has seen, in MiB. */
const program = `
  import { setImmediate } from 'node:timers/promises'
  import { getHeapSpaceStatistics } from 'node:v8'
  import { watchYoungGeneration } from '${new URL('../src/young-generation.ts', import.meta.url).href}'
  // All scavenges count as close together, however busy the machine is.
  if (process.argv[1] === 'watched') watchYoungGeneration(Infinity)
  let largest = 0
  for (let call = 0; call < 4000; call++) {
    globalThis.garbage = new Array(5000)
    globalThis.garbage = null
    await setImmediate()
    if (call % 100 === 0)
      largest = Math.max(largest, getHeapSpaceStatistics().find((space) => space.space_name === 'new_space').space_size)
  }
  console.log(largest / 2 ** 20)
`

async function measureMib(mode: 'watched' | 'unwatched'): Promise<number> {
  const options = ['--import', 'tsx', '--input-type', 'module', '--eval', program, mode]
  return Number((await promisify(execFile)(process.execPath, options)).stdout)
}

test('short-lived garbage gets a large young generation only when it is watched', async () => {
  const [watched, unwatched] = await Promise.all([measureMib('watched'), measureMib('unwatched')])
  expect(watched).toBeGreaterThanOrEqual(32)
  expect(unwatched).toBeLessThan(watched)
})
