import { connectRedis, createRedisClient, parseRedisUrl } from '@celeriac/broker'
import { createLogger } from '@celeriac/runtime'
import { Celeriac } from '@celeriac/tasks'
import { createTestDatabase } from '@celeriac/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { OwnRedis } from '../../../../test/support/own-redis.ts'
import { listFailures } from './flow-app.ts'

/** `failAll` resolves when the worker has acknowledged every call. */
async function setUp(limitStore: string) {
  const logs: string[] = []
  const destination = { write: (line: string) => void logs.push(JSON.parse(line).msg) }
  const app = new Celeriac({
    broker: 'memory://',
    limitStore,
    logger: createLogger({ service: 'worker', level: 'warn', destination }),
  })
  onTestFinished(() => app.stop())
  const task = app.task('fail', z.tuple([z.string()]), () => Promise.reject(new Error('no')))
  await app.worker({ concurrency: 1 })
  const failAll = async (count: number, text = '') => {
    logs.length = 0
    await app.applyMany(Array.from({ length: count }, () => task.si(text)))
    await expect
      .poll(() => logs.filter((line) => line === 'task failed'), { timeout: 20_000 })
      .toHaveLength(count)
  }
  return { app, logs, failAll }
}

test('calls go on, with one warning, if the store is not migrated', async () => {
  const database = await createTestDatabase({ isMigrated: false })
  onTestFinished(() => database.drop())
  const { app, logs, failAll } = await setUp(database.url)
  await failAll(20)
  expect(logs.filter((line) => line.includes('not being kept'))).toHaveLength(1)
  await expect(listFailures(app)).rejects.toMatchObject({ code: 'STORE_SCHEMA_OLDER' })
})

test('failures take a tenth of a Redis at most, and calls go on when it is full', async () => {
  const server = await OwnRedis.start(['maxmemory 10000000'])
  onTestFinished(() => server.kill())
  const url = `redis://127.0.0.1:${server.port}`
  const { app, failAll } = await setUp(url)
  await failAll(20, 'x '.repeat(50_000))
  const store = await (await app.forWorker()).limits.journal.open()
  expect(await store.countFailures()).toEqual({ kept: 7, dropped: 13 })
  const admin = await createRedisClient(parseRedisUrl(url).server, {})
  await connectRedis(admin)
  await admin.config('SET', 'maxmemory', '1')
  admin.disconnect()
  await failAll(20)
})

test('failures outlast results on a Redis that evicts keys with a time to live, and a loss is counted', async () => {
  const server = await OwnRedis.start(['maxmemory 4000000', 'maxmemory-policy volatile-lru'])
  onTestFinished(() => server.kill())
  const url = `redis://127.0.0.1:${server.port}`
  const { app, failAll } = await setUp(url)
  const admin = await createRedisClient(parseRedisUrl(url).server, {})
  await connectRedis(admin)
  onTestFinished(() => admin.disconnect())
  await failAll(5)
  // The refused retry leaves its claim.
  await expect((await listFailures(app))[0].retry({ queue: 'missing' })).rejects.toThrow('not retried')
  await app.emit('paid')
  const keys = await admin.keys('*journals:*')
  expect(new Set(await Promise.all(keys.map((key) => admin.pttl(key))))).toEqual(new Set([-1]))
  for (let index = 0; index < 200; index++) await admin.set(`result${index}`, 'x'.repeat(50_000), 'EX', 600)
  expect(await listFailures(app)).toHaveLength(5)
  await admin.del(keys.find((key) => key.endsWith('failures')))
  const store = await (await app.forWorker()).limits.journal.open()
  expect(await store.countFailures()).toEqual({ kept: 0, dropped: 5 })
})
