import { useTestRabbit } from '@celeriac/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { OwnRedis } from '../../../../test/support/own-redis.ts'
import { Celeriac } from '../../src/index.ts'
import { readGauges } from './read-gauges.ts'

async function fillQueue(broker: string, prefix = '') {
  const app = new Celeriac({ broker, prefix, backend: 'disabled://' })
  onTestFinished(() => app.stop())
  const mail = app.task('mail', z.tuple([]), () => {}, { queue: `${prefix}mail` })
  for (const priority of [0, 0, 9]) await mail.applyAsync({ priority, eta: new Date() })
  const read = async (source: { metrics(): Promise<string> }) => readGauges(await source.metrics(), prefix)
  return { app, read }
}

const unserved = { 'messages mail': 3, 'consumers mail': 0, 'messages celery': 0 }

test('on RabbitMQ the application and a worker report a queue that has no worker', async () => {
  const rabbit = await useTestRabbit()
  onTestFinished(() => rabbit.close())
  const { app, read } = await fillQueue(rabbit.url, rabbit.topology.prefix)
  await expect.poll(() => read(app)).toEqual({ ...unserved, 'consumers celery': 0 })
  const worker = await app.worker()
  await expect.poll(() => read(worker)).toEqual({ ...unserved, 'consumers celery': 1 })
  expect(await worker.metrics()).toContain('celeriac_worker_ready{check="tasks"} 1')
})

test('on Redis they also report the oldest age, and nothing once Redis is down', async () => {
  const redis = await OwnRedis.start()
  onTestFinished(() => redis.kill())
  const { app, read } = await fillQueue(`redis://127.0.0.1:${redis.port}`)
  await expect.poll(() => read(app)).toMatchObject({ ...unserved, 'oldest_age_seconds celery': 0 })
  const worker = await app.worker()
  await expect.poll(() => read(worker)).toMatchObject({ ...unserved, 'consumers celery': 1 })
  await expect.poll(async () => (await read(app))['oldest_age_seconds mail']).toBeGreaterThan(0)
  await redis.kill()
  expect([await read(app), await read(worker)]).toEqual([{}, {}])
  await worker.abort()
  await app.stop()
  expect(await read(app)).toEqual({})
})
