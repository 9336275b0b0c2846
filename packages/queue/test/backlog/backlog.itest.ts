import { useTestRabbit, useTestRedis } from '@celeriac/testkit'
import { Redis } from 'ioredis'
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
  onTestFinished(() => rabbit.remove({ queues: [`${rabbit.topology.prefix}mail`], exchanges: [] }))
  const { app, read } = await fillQueue(rabbit.url, rabbit.topology.prefix)
  await expect.poll(() => read(app)).toEqual({ ...unserved, 'consumers celery': 0 })
  const worker = await app.worker({ queues: [`${rabbit.topology.prefix}celery`] })
  await expect.poll(() => read(worker)).toEqual({ ...unserved, 'consumers celery': 1 })
  expect(await worker.metrics()).toContain('celeriac_worker_ready{check="tasks"} 1')
})

test('on Redis they also report the oldest age, and nothing once Redis is down', async () => {
  const redis = await OwnRedis.start()
  onTestFinished(() => redis.kill())
  const { app, read } = await fillQueue(`redis://127.0.0.1:${redis.port}`)
  await expect.poll(() => read(app)).toMatchObject({ ...unserved, 'oldest_age_seconds celery': 0 })
  const worker = await app.worker({ queues: ['celery'] })
  await expect.poll(() => read(worker)).toMatchObject({ ...unserved, 'consumers celery': 1 })
  await expect.poll(async () => (await read(app))['oldest_age_seconds mail']).toBeGreaterThan(0)
  await redis.kill()
  expect([await read(app), await read(worker)]).toEqual([{}, {}])
  await worker.abort()
  await app.stop()
  expect(await read(app)).toEqual({})
})

async function useRedisApps() {
  const redis = await useTestRedis()
  onTestFinished(() => redis.close())
  const createApp = () => {
    const app = new Celeriac({ broker: `${redis.url}?global_keyprefix=${redis.keyPrefix}` })
    onTestFinished(() => app.stop())
    return app
  }
  return { redis, createApp }
}

test('on Redis a delayed call counts once it is due, even at the first scrape after all processes have ended', async () => {
  const { redis, createApp } = await useRedisApps()
  const client = new Redis(redis.url, { keyPrefix: redis.keyPrefix })
  onTestFinished(() => client.disconnect())
  const delayed = '_celeriac.delayed'
  const app = createApp()
  const mail = app.task('mail', z.tuple([]), (_, context) => context.retry({ countdown: 3_600 }))
  await app.worker()
  await mail.delay()
  for (const countdown of [7_200, 9_000]) await mail.applyAsync({ countdown })
  await expect.poll(() => client.zcard(delayed)).toBe(3)
  await app.stop()
  const counts: unknown[] = []
  for (const member of await client.zrangebyscore(delayed, 0, '+inf')) {
    await client.zadd(delayed, 0, member)
    const exporter = createApp()
    counts.push(readGauges(await exporter.metrics())['messages celery'])
    await exporter.stop()
  }
  expect(counts).toEqual([1, 2, 3])
})

test('on Redis dropped failures are counted, once the process has opened their store', async () => {
  const app = (await useRedisApps()).createApp()
  const fail = app.task('fail', z.tuple([]), () => Promise.reject(new Error('no')))
  const worker = await app.worker()
  const read = () =>
    Promise.all(
      [app, worker].map(
        async (each) => /^celeriac_task_failures_dropped_total\S* (.*)/m.exec(await each.metrics())?.[1],
      ),
    )
  expect(await read()).toEqual([undefined, undefined])
  await fail.delay()
  const store = await (await app.forWorker()).limits!.journal.open()
  await expect.poll(() => store.countFailures()).toMatchObject({ kept: 1 })
  const [failure] = await store.listFailures({ limit: 1 })
  await store.addFailures([{ ...failure!, key: 'another' }], { max: 1, keepMs: 600_000 })
  expect([...(await read()), ...(await read())]).toEqual(['1', '1', '1', '1'])
})
