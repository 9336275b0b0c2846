import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { limitedApp } from './limited-app.ts'

const dayMs = 86_400_000
const key = (): string => 'key'

/** A task that takes a second, and fails while its number is in `failing`. */
async function setUp(options: object, toValue = (n: number, _context): unknown => n) {
  const setup = await limitedApp()
  const { app, clock, pass, sendUnstamped } = setup
  const [ran, failing, times] = [[] as number[], new Set<number>(), new Map<number, number>()]
  const retrying = new Set<number>()
  const handler = async ([n], context) => {
    ran.push(n)
    await setup.work(1_000)
    if (retrying.delete(n)) context.retry({ countdown: 10 })
    if (failing.delete(n)) throw new RangeError(`failed with ${n}`)
    return toValue(n, context)
  }
  const task = app.task('job', z.tuple([z.int()]), handler, options)
  let { worker } = await setup.startWorker()
  const call = async (n: number, waitMs = 5_000) => {
    times.set(n, clock.now())
    const result = await task.delay(n)
    await pass(waitMs, 250)
    return result
  }
  const fail = async (...numbers: number[]) => {
    for (const n of numbers) await (failing.add(n), call(n))
    ran.length = 0
  }
  /** Sends the message that the failure list sends. */
  const retry = async (n: number, waitMs = 5_000) => {
    const headers = { celeriac_call: String(times.get(n)), celeriac_retry_of: `first-${n}` }
    const result = await sendUnstamped('job', [n], { headers })
    await pass(waitMs, 250)
    return result
  }
  const skip = async (ms: number) => {
    await worker.stop()
    clock.advance(ms)
    ;({ worker } = await setup.startWorker())
  }
  return { ...setup, ran, failing, retrying, call, fail, retry, skip }
}

describe('the retry of a failed debounced call', () => {
  const debounce = { debounce: { key, wait: 2 } }

  it.each([
    [[3, 2, 1], 0, [3]],
    [[1, 3, 2], 0, [3]],
    [[3, 2, 1], 4 * dayMs, [3]],
    [[1, 2, 3], 4 * dayMs, [1, 2, 3]],
    [[2, 1, 3], 4 * dayMs, [2, 3]],
  ])('never beats a newer value, in the order %j and %i ms apart', async (order, apartMs, runs) => {
    const { ran, fail, retry, skip, pass } = await setUp(debounce)
    await fail(1, 2, 3)
    const values = []
    for (const n of order) {
      await skip(apartMs)
      const result = await retry(n, apartMs === 0 ? 250 : 5_000)
      values.push(result)
    }
    await pass(5_000, 250)
    expect(ran).toEqual(runs)
    for (const [index, result] of values.entries())
      expect(await result.result()).toBeGreaterThanOrEqual(order[index])
  })

  it.each([
    ['waits', 500, false],
    ['runs', 2_500, false],
    ['waits for its own retry', 4_000, true],
    ['has succeeded', 5_000, false],
  ])('gets the result of a newer call that %s', async (_, afterMs, isRetrying) => {
    const { ran, call, fail, retry, retrying } = await setUp(debounce)
    await fail(1)
    if (isRetrying) retrying.add(2)
    await call(2, afterMs)
    const result = await retry(1, 15_000)
    expect([await result.result(), new Set(ran)]).toEqual([2, new Set([2])])
  })

  it('runs if every newer call has failed', async () => {
    const { ran, fail, retry, failing } = await setUp(debounce)
    await fail(1, 2)
    failing.add(2)
    await retry(2)
    const results = [await retry(1), await retry(2)]
    expect([await results[0].result(), await results[1].result(), ran]).toEqual([1, 2, [2, 1, 2]])
  })

  it('remembers a success that came before the failure which it shared', async () => {
    const { ran, call, fail, retry, retrying, pass, skip } = await setUp(debounce)
    retrying.add(1)
    const first = await call(1, 3_500)
    await call(2, 3_500)
    await fail(3)
    await pass(5_000, 250)
    expect(await first.status()).toBe('FAILURE')
    await skip(dayMs)
    expect([await (await retry(1)).result(), ran]).toEqual([2, []])
  })

  it.each([
    ['large', {}, 'x'.repeat(2_000)],
    ['private', { sensitive: true }, 'secret'],
  ])('fails without running once a %s result is deleted', async (_, options, value) => {
    const { ran, call, fail, retry, skip } = await setUp({ ...debounce, ...options }, () => value)
    await fail(1)
    await call(2)
    expect(await (await retry(1)).result()).toBe(value)
    await skip(dayMs)
    const result = await retry(1)
    expect([await result.status(), (await result.result()).name, ran]).toEqual([
      'FAILURE',
      'ResultNotKept',
      [2],
    ])
  })

  it('does not run after a newer call that has replaced itself', async () => {
    const { app, ran, call, fail, retry } = await setUp(debounce, (_n, context) => context.replace(next.si()))
    const next = app.task('next', z.tuple([]), () => null)
    await fail(1)
    await call(2)
    expect([await (await retry(1)).status(), ran]).toEqual(['FAILURE', [2]])
  })

  it('runs if its key has had no failure, because such a key keeps nothing', async () => {
    const { ran, call, retry, skip } = await setUp(debounce)
    for (const n of [1, 2]) await call(n)
    await skip(600_000)
    await retry(1)
    expect(ran).toEqual([1, 2, 1])
  })
})

it('the retry of a failed unique call runs, and holds its key again', async () => {
  const { ran, call, fail, retry } = await setUp({ unique: { key, for: 60 } })
  await fail(1)
  const results = [await retry(1), await call(2)]
  expect([await results[0].result(), await results[1].result(), ran]).toEqual([1, 1, [1]])
})

it('the retries of ordered calls go before the later calls that have not started', async () => {
  const { ran, call, fail, retry, pass } = await setUp({ concurrency: { key, max: 1, ordered: true } })
  await fail(1, 2)
  for (const n of [3, 4, 5]) await call(n, 100)
  for (const n of [2, 1]) await retry(n, 100)
  await pass(6_000, 250)
  expect(ran).toEqual([3, 1, 2, 4, 5])
})
