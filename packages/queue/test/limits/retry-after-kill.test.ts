import { expect, test } from 'vitest'
import { z } from 'zod'
import { limitedApp } from './limited-app.ts'

test('an ordered call that is retried after its worker was killed keeps its place', async () => {
  const { app, pass, work, startWorker } = await limitedApp()
  const started: string[] = []
  const task = app.task(
    'job',
    z.tuple([z.int()]),
    async ([n], context) => {
      started.push(`${n}/${context.request.retries}`)
      await work(1_000)
      if (n === 1 && context.request.retries === 0) return context.retry({ countdown: 5 })
      return n
    },
    { concurrency: { key: () => 'key', max: 1, ordered: true } },
  )
  const { worker } = await startWorker()
  await task.delay(1)
  await task.delay(2)
  await pass(200)
  await worker.abort()
  await startWorker()
  await pass(90_000, 500)
  expect(started).toEqual(['1/0', '1/0', '1/1', '2/0'])
})
