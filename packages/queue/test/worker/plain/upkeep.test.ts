import { expect, test, vi } from 'vitest'
import { MemoryBackend } from '@celeriac/tasks'
import { z } from 'zod'
import { limitedApp } from '../../limits/limited-app.ts'

const minute = 60_000

test.each([
  ['postgres', 3],
  // Django's table belongs to its project.
  ['django', 0],
])('a worker on the backend %s deletes expired results %i times in two hours', async (name, times) => {
  const { createApp, clock, pass } = await limitedApp()
  const removeExpired = vi.fn().mockRejectedValueOnce(new Error('down')).mockResolvedValue(0)
  const app = await createApp({
    backend: Object.assign(new MemoryBackend({ clock }), { name, removeExpired }),
  })
  await app.worker()
  await pass(125 * minute, 5 * minute)
  expect(removeExpired).toHaveBeenCalledTimes(times)
})

async function servedApp(options = {}) {
  const { app, startWorker, work, pass, logs } = await limitedApp()
  const job = app.task('job', z.tuple([z.number()]), ([ms]) => work(ms), options)
  const { worker, count } = await startWorker()
  const run = async (ms, forMs = ms) => {
    await job.delay(ms)
    await pass(forMs + 20_000, 10_000)
  }
  const report = async () => ({
    logged: logs.filter(({ msg }) => msg.includes('longer than')).length,
    listed: worker.plain.held.all('active').filter((task) => task.info().overdue === true).length,
    alerted: await count('plain_tasks_overdue{', 'task="job"'),
  })
  return { run, report, pass }
}

const quiet = { logged: 0, listed: 0, alerted: 0 }

test("a call that runs far longer than its task's usual time is logged once, listed and counted until it ends", async () => {
  const { run, report, pass } = await servedApp()
  await run(20_000)
  await run(10 * minute, 2 * minute)
  expect(await report()).toEqual(quiet)
  await pass(3 * minute, 10_000)
  expect(await report()).toEqual({ logged: 1, listed: 1, alerted: 1 })
  await pass(6 * minute, 10_000)
  expect(await report()).toEqual({ ...quiet, logged: 1 })
})

test('the first call of a task is logged and listed after five minutes, and counted after an hour', async () => {
  const { run, report, pass } = await servedApp()
  await run(100 * minute, 6 * minute)
  expect(await report()).toEqual({ logged: 1, listed: 1, alerted: 0 })
  await pass(60 * minute, minute)
  expect(await report()).toMatchObject({ logged: 1, alerted: 1 })
})

test('a call within its time limit is never overdue', async () => {
  const { run, report } = await servedApp({ timeLimit: 7_200 })
  await run(1_000)
  await run(100 * minute, 10 * minute)
  expect(await report()).toEqual(quiet)
})
