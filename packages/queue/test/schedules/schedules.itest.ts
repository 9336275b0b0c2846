import { connectRedis, createRedisClient, parseRedisUrl } from '@celeriac/broker'
import { silentLogger } from '@celeriac/runtime'
import { createTestDatabase, useTestRabbit, useTestRedis } from '@celeriac/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { OwnRedis } from '../../../../test/support/own-redis.ts'
import { Celeriac, type CeleriacOptions } from '../../src/index.ts'

function createApp(options: CeleriacOptions) {
  const app = new Celeriac({ logger: silentLogger(), ...options })
  onTestFinished(() => app.stop())
  const due: number[] = []
  app.task(
    'tick',
    z.object({}),
    (_, { request }) => due.push(Date.parse(request.headers['celeriac_due'] as string)),
    {
      schedule: { cron: '* * * * * *' },
    },
  )
  return { app, due }
}

async function expectEachOnce(options: CeleriacOptions) {
  const { app, due } = createApp(options)
  await Promise.all([1, 2, 3].map(() => app.worker()))
  await expect
    .poll(() => [0, 1_000, 2_000].every((ms) => due.includes(Math.min(...due) + ms)), { timeout: 30_000 })
    .toBe(true)
  await app.stop()
  expect(due).toEqual([...new Set(due)])
}

test('three workers fire each due time once with only Redis', async () => {
  const redis = await useTestRedis()
  onTestFinished(() => redis.close())
  await expectEachOnce({ broker: `${redis.url}?global_keyprefix=${redis.keyPrefix}` })
})

test('three workers fire each due time once with RabbitMQ and PostgreSQL', async () => {
  const [rabbit, database] = await Promise.all([useTestRabbit(), createTestDatabase()])
  onTestFinished(() => rabbit.close())
  onTestFinished(() => database.drop())
  await expectEachOnce({ broker: rabbit.url, prefix: rabbit.topology.prefix, limitStore: database.url })
})

test('a schedule is kept by a full Redis that evicts only keys with a time to live', async () => {
  const redis = await OwnRedis.start(['maxmemory-policy volatile-lru'])
  onTestFinished(() => redis.kill())
  const limitStore = `redis://127.0.0.1:${redis.port}`
  await createApp({ broker: 'memory://', limitStore }).app.worker()
  const admin = await createRedisClient(parseRedisUrl(limitStore).server, {})
  await connectRedis(admin)
  onTestFinished(() => admin.disconnect())
  await admin.config('SET', 'maxmemory', '1')
  expect(await admin.info('keyspace')).toContain('expires=0')
  expect(await admin.keys('*schedule*')).toHaveLength(1)
})

test('a worker refuses a Redis that evicts any key, but starts while its store is unreachable', async () => {
  const redis = await OwnRedis.start(['maxmemory-policy allkeys-lru'])
  onTestFinished(() => redis.kill())
  const { app } = createApp({ broker: 'memory://', limitStore: `redis://127.0.0.1:${redis.port}` })
  await expect(app.worker()).rejects.toThrow(/schedule of tick.*allkeys-lru; set that to noeviction/)
  await redis.kill()
  expect((await app.worker()).isReady).toBe(true)
})
