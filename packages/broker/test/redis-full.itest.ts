import { expect, onTestFinished, test } from 'vitest'
import { connectRedis, createRedisClient, passingRefusalOf, refusalOf } from '@celeriac/broker'
import { OwnRedis } from '../../../test/support/own-redis.ts'
import { connectTo, declareQueues, receive, to, waiting } from './redis-fixture.ts'

test('a full Redis refuses callers with the reason, and takes the messages of workers', async () => {
  const server = await OwnRedis.start()
  onTestFinished(() => server.kill())
  const url = `redis://127.0.0.1:${server.port}`
  const admin = await createRedisClient({ host: '127.0.0.1', port: server.port })
  await connectRedis(admin)
  onTestFinished(() => admin.disconnect())
  await admin.config('SET', 'maxmemory', '1')
  const [caller, worker] = [await connectTo(url), await connectTo(url, { writesWhenFull: true })]
  await declareQueues(worker, 'jobs')

  const refused = [to('jobs', 'refused'), to('jobs', 'refused later', { delayMs: 1 })]
  expect(await caller.publish(refused)).toEqual(['rejected', 'rejected'])
  for (const message of refused) expect(passingRefusalOf(message)).toContain('Redis is full')
  expect(refused.map(refusalOf)).toEqual([null, null])

  const followUps = [to('jobs', 'next'), to('jobs', 'retry', { delayMs: 1 })]
  expect(await worker.publish(followUps)).toEqual(['confirmed', 'confirmed'])
  const jobs = await receive(worker, 'jobs', { whenFiled: () => undefined })
  await expect.poll(jobs.texts, waiting).toEqual(['next', 'retry'])
})
