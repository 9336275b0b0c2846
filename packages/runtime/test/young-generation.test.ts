import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'

/**
 * Makes garbage of which nothing survives, has V8 give memory back, and makes more. Prints the size of the young
 * generation in MiB: the largest in each busy period, and the one between them.
 */
const program = `
  import { Session } from 'node:inspector/promises'
  import { setImmediate } from 'node:timers/promises'
  import { getHeapSpaceStatistics } from 'node:v8'
  import { watchYoungGeneration } from '${new URL('../src/young-generation.ts', import.meta.url).href}'
  // All scavenges count as close together, however busy the machine is.
  if (process.argv[1] === 'watched') watchYoungGeneration(Infinity)
  const measure = () => getHeapSpaceStatistics().find((space) => space.space_name === 'new_space').space_size / 2 ** 20
  async function makeGarbage() {
    let largest = 0
    for (let call = 0; call < 12000; call++) {
      globalThis.garbage = new Array(5000)
      globalThis.garbage = null
      await setImmediate()
      if (call % 100 === 0) largest = Math.max(largest, measure())
    }
    return largest
  }
  const first = await makeGarbage()
  const session = new Session()
  session.connect()
  // The inspector's task does not keep the process alive.
  const alive = setInterval(() => {}, 10)
  await session.post('HeapProfiler.collectGarbage')
  clearInterval(alive)
  const reduced = measure()
  console.log(JSON.stringify({ first, reduced, second: await makeGarbage() }))
`

async function measureMib(mode: 'watched' | 'unwatched') {
  const options = ['--import', 'tsx', '--input-type', 'module', '--eval', program, mode]
  return JSON.parse((await promisify(execFile)(process.execPath, options)).stdout)
}

test('short-lived garbage gets a large young generation only when it is watched', async () => {
  const [watched, unwatched] = await Promise.all([measureMib('watched'), measureMib('unwatched')])
  expect(watched.first).toBeGreaterThanOrEqual(32)
  expect(unwatched.first).toBeLessThan(watched.first)
})

test('the young generation grows again when V8 has shrunk it during traffic', async () => {
  const { reduced, second } = await measureMib('watched')
  expect(reduced).toBeLessThan(16)
  expect(second).toBeGreaterThanOrEqual(32)
})
