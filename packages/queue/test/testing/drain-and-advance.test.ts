import { setTimeout } from 'node:timers/promises'
import { expect, onTestFinished, test, vi } from 'vitest'
import { z } from 'zod'
import { chain, chord, group, ResultTimeoutError, TimeLimitExceeded } from '../../src/index.ts'
import { testedApp } from './production-app.ts'

const none = z.tuple([])
const one = z.tuple([z.number()])

test('a nested canvas runs across queues, with a stub for the Python step', async () => {
  const { app, queue } = await testedApp({ prefix: 'shop.', routes: { 'py.*': { queue: 'python' } } })
  const double = app.task('double', one, ([x]) => 2 * x, { queue: 'math' })
  const sum = app.signature('py.sum')
  const result = await app.apply(chain(double.s(1), chord([double.s(), double.s()], sum), double.s()))
  await expect(result.get()).rejects.toThrow(ResultTimeoutError)
  await expect(result.get()).rejects.toThrow('py.sum has no handler and needs stub()')
  expect(queue.enqueued()).toMatchObject([{ name: 'py.sum', args: [[4, 4]], queue: 'python' }])
  queue.stub('py.sum', ([[x, y]]) => x + y)
  expect(await queue.drain()).toMatchObject([{ result: 8 }, { result: 16, queue: 'math' }])
  expect(await result.get()).toBe(16)
})

test('advance runs each call at its own time, and a year passes at once', async () => {
  const { app, queue, elapsed } = await testedApp()
  const task = app.task('task', one, () => null)
  for (const countdown of [31_536_000, 10, 0.05]) await task.applyAsync({ args: [countdown], countdown })
  expect(queue.enqueued().map(({ dueAt }) => elapsed(dueAt))).toEqual([0.05, 10, 31_536_000])
  expect(await queue.advance(9.999)).toHaveLength(1)
  expect(queue.enqueued()[0]?.countdown).toBe(0.001)
  expect(await queue.advance(0.001)).toHaveLength(1)
  await queue.advance(40_000_000)
  expect(queue.attempts().map(({ startedAt }) => elapsed(startedAt))).toEqual([0.05, 10, 31_536_000])
  expect(elapsed()).toBe(40_000_010)
})

test('waiting for a result leaves later calls alone', async () => {
  const { app, queue, elapsed } = await testedApp()
  const task = app.task('task', one, ([x]) => x)
  await task.applyAsync({ args: [0], countdown: 100 })
  const result = await app.apply(group(task.s(1), task.s(2).set({ countdown: 5 })))
  expect(await result.get()).toEqual([1, 2])
  expect([elapsed(), queue.enqueued().length]).toEqual([5, 1])
})

test('errbacks run after the last retry', async () => {
  const { app, queue, elapsed } = await testedApp()
  const options = { retryFor: [RangeError], retryBackoff: 2, retryJitter: false, history: { sample: 1 } }
  const fail = app.task('fail', none, () => Promise.reject(new RangeError('no')), options)
  const seen: unknown[] = []
  const inline = app.task(
    'inline',
    z.tuple([z.any(), z.any(), z.any()]),
    async ([, { exc_type }]) => {
      await setTimeout(5)
      seen.push(exc_type)
    },
    { takesFailure: true },
  )
  queue.stub('alarm')
  const { id } = await fail.applyAsync({ linkError: [inline.s(), app.signature('alarm')] })
  const attempts = await queue.drain()
  expect(attempts.map(({ state }) => state)).toEqual(['RETRY', 'RETRY', 'RETRY', 'FAILURE', 'SUCCESS'])
  expect([elapsed(), seen, attempts[4]?.args]).toEqual([14, ['RangeError'], [id]])
})

test("a handler's real I/O takes no time on the clock", async () => {
  const { app, queue } = await testedApp()
  await app.task('io', none, () => setTimeout(30, 'done'), { timeLimit: 0.001 }).delay()
  expect(await queue.advance(60)).toMatchObject([{ state: 'SUCCESS', result: 'done' }])
})

test('a handler that sleeps on the test clock is killed at its time limit', async () => {
  const { app, queue, elapsed } = await testedApp()
  const result = await app.task('slow', none, () => queue.sleep(600), { timeLimit: 30 }).delay()
  expect(await queue.drain()).toMatchObject([{ state: 'FAILURE', error: expect.any(TimeLimitExceeded) }])
  expect(elapsed()).toBe(30)
  await expect(result.get()).rejects.toThrow(TimeLimitExceeded)
})

test('a handler that hangs is named, and its limit is reached without waiting for it', async () => {
  const { app, queue } = await testedApp({}, { timeout: 0.05 })
  const result = await app.task('hang', none, () => new Promise(() => {}), { timeLimit: 30 }).delay()
  await expect(queue.drain()).rejects.toThrow('hang is still running after 0.05 real seconds')
  await queue.advance(29, { wait: false })
  expect(queue.attempts()).toMatchObject([{ state: 'STARTED' }])
  await queue.advance(1, { wait: false })
  expect(await result.status()).toBe('FAILURE')
})

test('a handler that reports progress until it is aborted does not hold up the clock', async () => {
  const { app, queue } = await testedApp()
  const report = async (_, { signal, updateState }) => {
    while (!signal.aborted) await updateState('PROGRESS')
  }
  await app.task('report', none, report, { softTimeLimit: 30 }).delay()
  expect(await queue.advance(30, { wait: false })).toMatchObject([{ state: 'SUCCESS' }])
})

test.each([0, 60])('a task that retries for ever after %i s ends the drain with its error', async (delay) => {
  const { app, queue } = await testedApp({}, { maxAttempts: 20 })
  const options = { retryFor: [Error], maxRetries: null, defaultRetryDelay: delay }
  await app.task('stubborn', none, () => Promise.reject(new Error('down')), options).delay()
  await expect(queue.drain()).rejects.toThrow(
    'stubborn is still enqueued after 20 attempts (last error: down)',
  )
  expect(queue.enqueued()).toMatchObject([{ retries: 20 }])
})

test('a handler can wait for a delayed child, and one that nobody runs is named', async () => {
  const { app, queue, elapsed } = await testedApp()
  const parent = app.task('parent', none, async () =>
    (await app.sendTask('child', [], {}, { countdown: 7 })).get(),
  )
  const result = await parent.delay()
  await expect(queue.drain()).rejects.toThrow('parent cannot finish; it may wait for child')
  queue.stub('child', () => 'late')
  expect([await result.get(), elapsed()]).toEqual(['late', 7])
})

test('revoked, expired and purged calls do not run', async () => {
  const { app, queue } = await testedApp()
  const task = app.task('task', none, () => null)
  const revoked = await task.delay()
  await revoked.revoke()
  const expired = await task.applyAsync({ countdown: 10, expires: 5 })
  await task.applyAsync({ queue: 'other' })
  expect(await app.purge(['other'])).toBe(1)
  expect(await queue.drain()).toEqual([])
  expect([await revoked.status(), await expired.status()]).toEqual(['REVOKED', 'REVOKED'])
})

test('priorities and exchanges route as declared', async () => {
  const exchange = { name: 'news', type: 'fanout', isDurable: true } as const
  const queues = [{ name: 'celery', maxPriority: 9 }, ...['a', 'b'].map((name) => ({ name, exchange }))]
  const { app, queue } = await testedApp({ queues }, { concurrency: 1 })
  const task = app.task('task', one, ([x]) => x)
  for (const priority of [1, 9, 5]) await task.applyAsync({ args: [priority], priority })
  expect((await queue.drain()).map(({ result }) => result)).toEqual([9, 5, 1])
  await task.applyAsync({ args: [0], exchange: 'news', countdown: 3 })
  expect(queue.enqueued().map((call) => [call.queue, call.countdown])).toEqual([
    ['a', 3],
    ['b', 3],
  ])
  expect(await queue.drain()).toHaveLength(2)
})

test('limits follow the test clock', async () => {
  const { app, queue, elapsed } = await testedApp()
  const rated = app.task('rated', one, () => null, { rate: { limit: '1/m' } })
  const single = app.task('single', one, () => queue.sleep(100), { concurrency: { max: 1 } })
  const debounced = app.task('debounced', one, ([x]) => x, { debounce: { key: () => 'all', wait: 10 } })
  for (const x of [1, 2, 3]) await Promise.all([rated.delay(x), single.delay(x), debounced.delay(x)])
  await queue.advance(1)
  expect([queue.enqueued(rated).length, queue.enqueued(single).length]).toEqual([2, 2])
  await queue.drain()
  const gaps = (task) =>
    queue
      .attempts(task)
      .flatMap(({ startedAt }, index, all) =>
        index === 0 ? [] : [elapsed(startedAt) - elapsed(all[index - 1].startedAt)],
      )
  expect(gaps(rated).map((gap) => gap >= 59.99)).toEqual([true, true])
  expect(gaps(single).map((gap) => gap >= 100)).toEqual([true, true])
  expect(queue.attempts(debounced)).toMatchObject([{ result: 3 }])
})

test('a call in a transaction is listed with it, and a rollback drops it', async () => {
  const { app, queue } = await testedApp()
  const task = app.task('task', one, ([x]) => x)
  const [kept, undone] = [{ query: vi.fn() }, { query: vi.fn() }]
  await task.applyAsync({ args: [1], tx: kept, countdown: 5 })
  await task.applyAsync({ args: [2], tx: undone })
  expect(queue.enqueued().map(({ tx }) => tx === kept)).toEqual([false, true])
  expect(queue.rollback(undone)).toBe(1)
  expect(await queue.drain()).toMatchObject([{ result: 1 }])
  expect(kept.query).not.toHaveBeenCalled()
})

test('what production would refuse is refused', async () => {
  const { app, queue } = await testedApp({ backend: 'rpc://' })
  const task = app.task('task', none, () => null)
  await expect(app.apply(chord([task.s(), task.s()], task.si()))).rejects.toThrow('has no chords')
  await task.applyAsync({ serializer: 'msgpack' })
  await expect(queue.drain()).rejects.toThrow(/the worker cannot read a call of task.*msgpack/)
})

test('fake timers work unless they replace setImmediate', async () => {
  const { app, queue } = await testedApp()
  const task = app.task('task', none, () => 1)
  onTestFinished(() => void vi.useRealTimers())
  vi.useFakeTimers({ toFake: ['setTimeout', 'Date'] })
  expect((await queue.run(task, [], { countdown: 5 })).result).toBe(1)
  vi.useFakeTimers({ toFake: ['setImmediate'] })
  await expect(queue.drain()).rejects.toThrow('needs the real setImmediate')
})
