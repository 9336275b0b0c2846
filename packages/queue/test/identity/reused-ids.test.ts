import { callKeyOf, readIdentity } from '@celeriac/celery'
import { chain } from '@celeriac/tasks'
import { expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { createTestQueue } from '../../src/testing/index.ts'
import { limitedApp } from '../limits/limited-app.ts'
import { notingApp } from '../revocation/deployments.ts'
import { exerciseReusedIds } from './exercise-reused-ids.ts'

/** A task that takes as many seconds as its argument says. */
async function setUp(options = {}) {
  const setup = await limitedApp()
  const ended: number[] = []
  const handler = async ([seconds], { signal }) => {
    await setup.work(seconds * 1_000)
    if (!signal.aborted) ended.push(seconds)
    return seconds
  }
  return { ...setup, ended, job: setup.app.task('job', z.tuple([z.int()]), handler, options) }
}

test('each handle reports its own call, and the id shows the newest', async () => {
  const { app } = notingApp({ broker: 'redis://unused.invalid' })
  await exerciseReusedIds(app, async () => {
    const queue = await createTestQueue(app)
    onTestFinished(() => queue.stop())
  })
})

test.each(['Node.js', 'a chain', 'Python', "Python's chain", 'ctx.apply'])(
  'a call from %s that reuses an id runs after its worker is lost',
  async (sender) => {
    const { app, job, ended, pass, startWorker, sendUnstamped } = await setUp()
    const last = (n: number) => job.si(n).set({ taskId: 'x' })
    const relay = app.task('relay', z.tuple([z.int()]), async ([n], ctx) => void (await ctx.apply(last(n))))
    const send = {
      'Node.js': (n) => app.apply(last(n)),
      'a chain': (n) => app.apply(chain(job.si(0), last(n))),
      Python: (n) => sendUnstamped('job', [n], { id: 'x' }),
      "Python's chain": (n) => sendUnstamped('job', [0], { chain: [last(n).toJSON()] }),
      'ctx.apply': (n) => relay.delay(n),
    }[sender]
    const { worker } = await startWorker()
    await send(1)
    await send(5)
    await pass(2_000)
    await Promise.all([worker.abort(), pass(500)])
    await startWorker()
    await pass(8_000)
    expect(ended.filter(Boolean)).toEqual([1, 5])
  },
)

test.each([
  [true, [1, 2]],
  [false, [1, 2, 1, 2]],
])(
  'with deduplicate: %s, redeliveries of calls that have ended give the runs %j',
  async (deduplicate, runs) => {
    const { ended, pass, startWorker, sendUnstamped } = await setUp({ deduplicate })
    await startWorker()
    for (const returned of [{}, { celeriac_returns: 1 }]) {
      await sendUnstamped('job', [1], { id: 'x', headers: returned })
      await sendUnstamped('job', [2], { id: 'x', headers: { ...returned, celeriac_call: '1 salt@1 x' } })
      await pass(3_000)
    }
    expect(ended).toEqual(runs)
  },
)

test('an id is free for its new call, which a Python worker needs, and an older call that ends later does not take it', async () => {
  const { app, job, pass, startWorker } = await setUp()
  await startWorker()
  const call = (seconds: number) => job.applyAsync({ args: [seconds], taskId: 'x' })
  await call(0)
  await pass(500)
  const slow = await call(5)
  expect(await app.result('x').meta()).toBeNull()
  await pass(500)
  await call(1)
  await pass(6_000)
  expect([await app.result('x').result(), await slow.result()]).toEqual([1, 5])
})

test.each([
  ['before the call', 'PENDING'],
  ['afterwards, by a clock that is behind', 'SUCCESS'],
])('a result that Python has stored %s leaves the handle at %s', async (when, status) => {
  const { app, job, clock, pass } = await setUp()
  const meta = {
    task_id: 'x',
    status: 'SUCCESS',
    result: 1,
    date_done: new Date(clock.now() - 5).toISOString(),
  }
  const { backend } = await app.forWorker()
  await backend.start()
  const store = () => backend.store([{ meta, replyTo: null }])
  if (status === 'PENDING') await store()
  const handle = await job.applyAsync({ args: [2], taskId: 'x' })
  await pass(100)
  await store()
  expect(await handle.status(), when).toBe(status)
})

test('a replacement takes the id from a call that was running', async () => {
  const { app, job, pass, startWorker } = await setUp()
  await startWorker()
  await job.applyAsync({ args: [1], taskId: 'x' })
  await pass(500)
  await job.applyAsync({ args: [2], taskId: 'x', replace: true })
  await pass(3_000)
  expect(await app.result('x').result()).toBe(2)
})

test('a revocation covers the unpublished step of an earlier chain, but not of a later one', async () => {
  const { app, job, pass, startWorker } = await setUp()
  const send = (n: number) => app.apply(chain(job.si(1), job.si(n).set({ taskId: 'x' })))
  await startWorker()
  const earlier = await send(2)
  await earlier.revoke()
  const later = await send(3)
  await pass(5_000)
  expect([await earlier.status(), await later.result()]).toEqual(['REVOKED', 3])
})

test('a retry keeps the token and the time, and a call that is given its headers does not', async () => {
  const { app, pass, startWorker } = await setUp()
  const seen = []
  const task = app.task('task', z.tuple([]), async (_, context) => {
    const { request } = context
    if (seen.push({ token: callKeyOf(request), time: readIdentity(request).time }) === 1)
      context.retry({ countdown: 1, options: { headers: {} } })
    if (seen.length === 2) await task.applyAsync({ headers: request.headers })
  })
  await startWorker()
  await task.applyAsync({ taskId: 'x' })
  await pass(3_000)
  expect(seen[1]).toEqual(seen[0])
  expect(seen[2].token).not.toContain('/')
  expect(seen[2].time).toBeGreaterThan(seen[0].time)
})
