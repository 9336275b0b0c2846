import { setTimeout } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { z } from 'zod'
import { ArgumentsError, Celeriac, MaxRetriesExceededError, Reject } from '../../src/index.ts'
import { testedApp } from './production-app.ts'

const none = z.tuple([])

test('arguments and the result pass through the serializer and the schema', async () => {
  const { app, queue } = await testedApp()
  const schema = z.object({ page: z.any(), size: z.int().default(20) })
  const echo = app.task('echo', schema, ({ page, size }) => ({ type: typeof page, size, at: new URL(page) }))
  const attempt = await queue.run(echo, { page: new URL('x:a') })
  expect(attempt).toMatchObject({ state: 'SUCCESS', kwargs: { page: 'x:a' }, queue: 'celery', retry: null })
  expect(attempt.result).toEqual({ type: 'string', size: 20, at: 'x:a' })
  await expect(queue.run(echo, { page: 'x:a', size: 0.5 })).rejects.toThrow(ArgumentsError)
})

test('a result that cannot be serialized fails the attempt', async () => {
  const { app, queue } = await testedApp()
  const attempt = await queue.run(
    app.task('symbol', none, () => Symbol()),
    [],
  )
  expect(attempt).toMatchObject({ state: 'FAILURE', result: undefined, error: expect.any(Error) })
})

test('the attempt has the error object that the handler threw', async () => {
  const { app, queue } = await testedApp()
  const error = new RangeError('no')
  const fail = app.task('fail', none, () => Promise.reject(error), { ignoreResult: true })
  const attempt = await queue.run(fail, [])
  expect(attempt.state).toBe('FAILURE')
  expect(attempt.error).toBe(error)
})

test('a retry stays enqueued, even without a delay, and the last one fails', async () => {
  const { app, queue } = await testedApp()
  const cause = new Error('busy')
  const again = app.task('again', z.tuple([z.boolean()]), ([hasCause], context) =>
    context.retry({ countdown: 0, ...(hasCause ? { cause } : {}) }),
  )
  const first = await queue.run(again, [true])
  expect(first).toMatchObject({
    state: 'RETRY',
    retry: { id: first.id, retries: 1, countdown: 0 },
    calls: [],
  })
  expect(first.error).toBe(cause)
  expect(queue.enqueued()).toEqual([first.retry])
  expect((await queue.run(again, [true], { retries: 3 })).error).toBe(cause)
  expect((await queue.run(again, [false], { retries: 3 })).error).toBeInstanceOf(MaxRetriesExceededError)
})

test('state updates and child calls are recorded, and no other task runs', async () => {
  const { app, queue } = await testedApp()
  const child = app.task('child', z.tuple([z.int()]), () => null)
  const parent = app.task('parent', none, async (_, context) => {
    const progress = { done: 0 }
    for (; progress.done < 2; progress.done++) await context.updateState('PROGRESS', progress)
    await setTimeout(1)
    await child.applyAsync({ args: [1], countdown: 1.5 })
  })
  await child.delay(0)
  const { id, updates, calls } = await queue.run(parent, [])
  expect(updates.map(({ meta }) => meta)).toEqual([{ done: 0 }, { done: 1 }])
  expect(calls).toMatchObject([{ name: 'child', args: [1], countdown: 1.5, parentId: id }])
  expect(queue.enqueued(child).map(({ args }) => args)).toEqual([[0], [1]])
  expect(queue.attempts(child)).toEqual([])
})

test('a replacement and a rejection are reported', async () => {
  const { app, queue } = await testedApp()
  const replaced = app.task('old', none, (_, context) => context.replace(app.signature('new')))
  expect(await queue.run(replaced, [])).toMatchObject({ state: 'IGNORED', calls: [{ name: 'new' }] })
  const reject = app.task('reject', none, () => Promise.reject(new Reject('no', false)))
  expect(await queue.run(reject, [])).toMatchObject({ state: 'REJECTED', error: expect.any(Reject) })
})

test('a task that asks to be requeued runs once', async () => {
  const { app, queue } = await testedApp()
  const reject = app.task('reject', none, () => Promise.reject(new Reject('later', true)))
  expect((await queue.run(reject, [])).state).toBe('REJECTED')
  expect(queue.attempts()).toHaveLength(1)
  expect(queue.enqueued()).toMatchObject([{ name: 'reject' }])
  await expect(app.result(queue.attempts()[0].id).get()).rejects.toThrow(Reject)
})

test("the test's signal aborts the handler", async () => {
  const { app, queue } = await testedApp()
  const controller = new AbortController()
  const wait = app.task('wait', none, async (_, { signal }) => {
    const waiting = setTimeout(3_600_000, null, { signal }).catch(() => signal.reason)
    controller.abort('enough')
    return waiting
  })
  expect((await queue.run(wait, [], { signal: controller.signal })).result).toBe('enough')
})

test('middleware wraps the call and the run, and an isolated task runs inline', async () => {
  const { app, queue } = await testedApp()
  app.use({
    call: ({ headers }, next) => ((headers['tenant'] = 'acme'), next()),
    run: async (_, next) => [await next(), process.pid],
  })
  const tenant = app.task('tenant', none, (_, { request }) => request.headers['tenant'], {
    isolation: 'process',
  })
  expect((await queue.run(tenant, [])).result).toEqual(['acme', process.pid])
})

test('a call that never reaches its handler is an error', async () => {
  const { app, queue } = await testedApp()
  const once = app.task('once', none, () => 1, { unique: { for: 60 } })
  await queue.run(once, [])
  await expect(queue.run(once, [])).rejects.toThrow(/once did not run.*state SUCCESS, result 1/)
  const foreign = new Celeriac(app[Symbol.for('celeriac.testSeam')]().options).task('once', none, () => 2)
  await expect(queue.run(foreign, [])).rejects.toThrow("not a task of this test queue's application")
})
