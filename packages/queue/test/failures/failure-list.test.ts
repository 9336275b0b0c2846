import { AppError } from '@celeriac/core'
import { chain } from '@celeriac/tasks'
import { expect, it, onTestFinished, vi } from 'vitest'
import { z } from 'zod'
import { failureBounds } from '../../src/failures/stored-failure.ts'
import { flowApp } from './flow-app.ts'

const fail = (given) => Promise.reject(new Error(`refused ${JSON.stringify(given)}`))

it.each([{}, { signingKeys: [{ id: 'one', secret: 's'.repeat(32) }] }])(
  'lists a failure, and retries it once with the rest of its chain (%#)',
  async (options) => {
    const { app, job, finish, broken, finished, startWorker, pass, failures } = await flowApp(options)
    await startWorker()
    broken.add('a')
    const { parent } = await app.apply(chain(job.si('a'), finish.s()))
    await job.delay('b')
    await pass(500)
    const listed = await failures()
    const error = { type: 'RangeError', message: 'a is broken' }
    expect(listed).toMatchObject([{ id: parent.id, task: 'job', queue: 'celery', args: "['a']", error }])
    expect(await failures({ task: 'finish' })).toEqual([])
    broken.clear()
    const [{ value: retry }] = await Promise.allSettled([listed[0].retry(), listed[0].retry()])
    await pass(500)
    expect((await listed[0].retry()).id).toBe(retry.id)
    await pass(500)
    expect([await retry.result(), finished, await failures()]).toEqual(['A', ['A'], []])
  },
)

it('masks failures like the history', async () => {
  const { app, startWorker, pass, failures } = await flowApp()
  const schema = z.object({ card: z.string() })
  await startWorker()
  for (const [index, options] of [
    { sensitive: true },
    { history: { redact: ['card'] } },
    { history: false },
  ].entries())
    await app.task(`pay${index}`, schema, fail, options).delay({ card: 'hunter2' })
  await pass(500)
  const listed = await failures()
  expect(listed.map(({ task }) => task).toSorted((a, b) => a.localeCompare(b))).toEqual(['pay0', 'pay1'])
  expect(JSON.stringify(listed)).not.toContain('hunter2')
  for (const failure of listed) {
    await expect(failure.retry()).rejects.toMatchObject({ details: { reason: 'sensitive' } })
    await failure.retry({ kwargs: { card: 'other' } })
  }
})

it('lists each failed call of a reused id, and no attempt that is retried', async () => {
  const { app, startWorker, pass, failures } = await flowApp()
  const handler = (given, context) =>
    context.request.retries === 0 ? context.retry({ countdown: 0 }) : fail(given)
  const task = app.task('twice', z.tuple([z.number()]), handler)
  await startWorker()
  for (const value of [1, 2]) {
    await task.applyAsync({ args: [value], taskId: 'x' })
    await pass(500)
  }
  expect((await failures()).map(({ args }) => args)).toEqual(['[2]', '[1]'])
})

it('retries every page once, although the retries fail again', async () => {
  const { app, job, broken, ran, startWorker, pass, failures } = await flowApp()
  await startWorker(50)
  broken.add('a')
  await app.applyMany(Array.from({ length: 120 }, () => job.si('a')))
  await pass(1_000)
  for await (const failure of app.failures()) await failure.retry().then(() => pass(1))
  await pass(500)
  expect([ran.length, (await failures()).length]).toEqual([240, 120])
})

it.each([
  [3_000, 1],
  [15_000, 0],
])('keeps a failed call unacknowledged for a while if the store is down for %i ms', async (ms, kept) => {
  const { app, job, broken, startWorker, pass, failures, logs } = await flowApp()
  const store = (await app.forWorker()).limits.journal.inMemory
  store.addFailures = () =>
    Promise.reject(new AppError('STORE_UNAVAILABLE', 'the test has cut the connection'))
  const hasEnded = () => logs.some(({ msg }) => msg === 'task failed')
  await startWorker()
  broken.add('a')
  await job.delay('a')
  const other = await job.delay('b')
  await pass(ms)
  expect([hasEnded(), await other.result()]).toEqual([kept === 0, 'B'])
  delete store.addFailures
  await pass(6_000)
  expect([hasEnded(), (await failures()).length]).toEqual([true, kept])
})

it('lists a failure whose worker died between its result and its record', async () => {
  const { app, job, broken, ran, startWorker, pass, failures } = await flowApp()
  const store = (await app.forWorker()).limits.journal.inMemory
  let release
  store.addFailures = () => new Promise((resolve) => (release = resolve))
  const { broker } = await startWorker()
  broken.add('a')
  const { id } = await job.delay('a')
  await pass(500)
  await broker.stop()
  release()
  delete store.addFailures
  await startWorker()
  await pass(2_000)
  expect([ran, await failures()]).toMatchObject([['a'], [{ id }]])
})

it('deletes old failures although no call fails any more', async () => {
  const { app, clock, startWorker, pass } = await flowApp()
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  onTestFinished(() => void vi.useRealTimers())
  await startWorker()
  const store = await (await app.forWorker()).limits.journal.open()
  const old = { key: 'k', callId: 'c', task: 't', at: clock.now() - failureBounds.keepMs, value: '' }
  await store.addFailures([old], failureBounds)
  await pass(100)
  expect(await store.countFailures()).toEqual({ kept: 1, dropped: 0 })
  await vi.advanceTimersByTimeAsync(60_000)
  expect(await store.countFailures()).toEqual({ kept: 0, dropped: 0 })
})
