import { Reject } from '@celeriac/tasks'
import { expect, test, vi } from 'vitest'
import { z } from 'zod'
import { createLeaseWait, releaseLimited } from '../../src/control/release-queue.ts'
import { MemoryLimitStore } from '../../src/limits/memory-limit-store.ts'
import { entryPrefixOf } from '../../src/limits/stored-call.ts'
import { limitedApp } from './limited-app.ts'

const key = () => 'key'

// A worker that dies between storing a call and acknowledging it leaves the call both in the store and at the broker.
test.for([
  ['concurrency', { concurrency: { key, max: 1 } }],
  ['ordered concurrency', { concurrency: { key, max: 1, ordered: true } }],
  ['rate', { rate: { key, limit: '1/s' } }],
  ['unique', { unique: { key, for: 60 } }],
  ['debounce', { debounce: { key, wait: 1 } }],
] as const)(
  '%s: a call is answered if the broker repeats it while it is being claimed',
  async ([, limits], { onTestFinished }) => {
    const { app, sendUnstamped, pass, work, startWorker } = await limitedApp()
    app.task('job', z.tuple([]), () => work(1_000).then(() => 'done'), limits)
    const send = (id: string) => sendUnstamped('job', [], { id })
    let isRepeated = false
    const exchange = Reflect.get(MemoryLimitStore.prototype, 'exchangeCalls')
    const spy = vi
      .spyOn(MemoryLimitStore.prototype, 'exchangeCalls')
      .mockImplementation(async function (request) {
        const answer = await exchange.call(this, request)
        if (!isRepeated && answer.claims.some(({ message }) => message?.includes('"second"'))) {
          isRepeated = true
          await send('second')
          await work(100)
        }
        return answer
      })
    onTestFinished(() => spy.mockRestore())
    await startWorker()
    await send('first')
    await pass(100)
    const second = await send('second')
    await pass(10_000)
    expect([isRepeated, await second.ready()]).toEqual([true, true])
    expect(await second.get()).toBe('done')
  },
)

test('a release takes the calls that a killed worker had claimed, and those that wait for a review', async () => {
  const { app, limitStore, connect, pass, startWorker, work } = await limitedApp()
  const job = app.task('job', z.tuple([]), () => work(10_000), { concurrency: { key, max: 1 } })
  const { worker } = await startWorker()
  const calls = await Promise.all([job.delay(), job.delay(), job.delay()])
  await pass(11_000, 1_000)
  const cut = vi.spyOn(MemoryLimitStore.prototype, 'exchangeCalls').mockRejectedValue(new Error('killed'))
  await worker.abort()
  cut.mockRestore()
  expect(await limitStore.wakeCalls([entryPrefixOf(calls[2].id)])).toBe(1)
  expect(await releaseLimited(limitStore, await connect(), 'celery', () => pass(5_000, 5_000))).toBe(2)
})

test('a release says once that it waits for a lease, and gives up on a holder that lives', async () => {
  const { clock, pass } = await limitedApp()
  const notices: string[] = []
  const wait = createLeaseWait('celery', (notice) => notices.push(notice), clock)
  const outcome = (async () => {
    for (let turn = 0; turn < 150; turn++) await wait()
  })().catch(String)
  await pass(151_000, 1_000)
  expect(await outcome).toContain('stop it, and release again')
  expect(notices).toEqual(['a worker still holds calls of celery; waiting up to two minutes'])
})

test('a worker that starts during the release of its queue stops the release, and loses no call', async () => {
  const { app, limitStore, connect, pass, startWorker } = await limitedApp()
  const job = app.task('job', z.tuple([]), () => 'done', { rate: { key, limit: '1/m' } })
  const { worker } = await startWorker()
  const results = await Promise.all([job.delay(), job.delay(), job.delay()])
  await pass(100)
  await worker.stop()
  await pass(1_000)
  const broker = await connect()
  const publish = broker.publish.bind(broker)
  vi.spyOn(broker, 'publish').mockImplementationOnce(async (messages) => {
    const outcomes = await publish(messages)
    await startWorker()
    await pass(1_000)
    return outcomes
  })
  const outcome = await releaseLimited(limitStore, broker, 'celery', () => pass(1_000)).catch(String)
  await pass(300_000, 5_000)
  expect(await Promise.all(results.map((each) => each.ready()))).toEqual([true, true, true])
  expect(outcome).toContain('a worker has stored a released call again')
})

test.each([
  ['its rate limit', 'job'],
  ['a newer worker', 'unknown'],
])('a call that waits for %s is answered if its copy is back before the confirm', async (_reason, name) => {
  const { app, pass, work, startWorker } = await limitedApp({ waitForNewerWorker: 20 })
  const job = app.task('job', z.tuple([]), () => 'done', { rateLimit: '1/m' })
  const { broker } = await startWorker()
  await job.delay()
  await pass(100)
  const publish = broker.publish.bind(broker)
  const spy = vi.spyOn(broker, 'publish').mockImplementation(async (...args) => {
    const report = await publish(...args)
    await work(90_000)
    return report
  })
  const result = await app.sendTask(name)
  await pass(100)
  expect(spy).toHaveBeenCalled()
  spy.mockRestore()
  await pass(200_000, 1_000)
  expect(await result.ready()).toBe(true)
})

test.each([false, true])(
  'a redelivered call is not taken for an ended one with its id (replace: %s)',
  async (replace) => {
    const { app, pass, startWorker } = await limitedApp()
    let runs = 0
    const job = app.task(
      'job',
      z.tuple([]),
      () => {
        if (++runs === 2) throw new Reject('not now', true)
      },
      { ignoreResult: true },
    )
    await startWorker()
    await job.applyAsync({ taskId: 'reminder' })
    await pass(1_000)
    await job.applyAsync({ taskId: 'reminder', replace })
    await pass(5_000)
    expect(runs).toBe(3)
  },
)

test('an ordered call keeps its place if it is claimed again while its retry is being sent', async () => {
  const { app, store, pass, work, startWorker } = await limitedApp({ limitLease: 60 })
  const started: string[] = []
  const job = app.task(
    'job',
    z.tuple([z.int()]),
    ([n], context) => {
      started.push(`${n}/${context.request.retries}`)
      return started.length === 1 ? context.retry({ countdown: 5 }) : n
    },
    { concurrency: { key, max: 1, ordered: true } },
  )
  const { broker } = await startWorker()
  const publish = broker.publish.bind(broker)
  const spy = vi
    .spyOn(broker, 'publish')
    .mockImplementation((...args) => work(80_000).then(() => publish(...args)))
  await job.delay(1)
  await job.delay(2)
  await pass(1_000)
  spy.mockRestore()
  store.isDown = true
  await job.delay(3)
  await pass(66_000, 500)
  store.isDown = false
  await pass(60_000, 500)
  expect(started).toEqual(['1/0', '1/1', '2/0', '3/0'])
})
