import { connectRedis, createRedisClient, parseRedisUrl } from '@celeriac/broker'
import { createPgTaskLimitStore } from '@celeriac/store'
import { createTestDatabase, useTestRedis } from '@celeriac/testkit'
import { expect, it, onTestFinished, vi } from 'vitest'
import { OwnRedis } from '../../../../test/support/own-redis.ts'
import { PgDatabase } from '../../../store/src/pg-database.ts'
import { RedisLimitStore } from '../../src/limits/redis-limit-store.ts'
import { exerciseLimitStore } from './exercise-limit-store.ts'
import { exerciseLineStore } from './exercise-line-store.ts'

async function openRedis() {
  const redis = await useTestRedis()
  return {
    create: () => new RedisLimitStore(parseRedisUrl(redis.url).server, redis.keyPrefix),
    hasKey: async (key) => (await redis.client.exists(`${redis.keyPrefix}celeriac-limit:${key}`)) === 1,
    close: () => redis.close(),
  }
}

async function openEvictingRedis() {
  const own = await OwnRedis.start(['maxmemory-policy volatile-lru'])
  const { server } = parseRedisUrl(`redis://127.0.0.1:${own.port}`)
  const client = await createRedisClient(server, {})
  await connectRedis(client)
  return {
    create: () => new RedisLimitStore(server),
    hasKey: async (key) => (await client.exists(`celeriac-limit:${key}`)) === 1,
    close: () => (client.disconnect(), own.kill()),
  }
}

async function openPostgres() {
  const database = await createTestDatabase()
  return {
    create: () => createPgTaskLimitStore({ url: database.url, poolSize: 4 }),
    hasKey: async (key) => (await database.sql('select 1 from task_limits where key = $1', [key])).length > 0,
    close: () => database.drop(),
  }
}

exerciseLimitStore('Redis', openRedis)
exerciseLineStore('Redis', openRedis)
exerciseLimitStore('a Redis that evicts', openEvictingRedis)
exerciseLineStore('a Redis that evicts', openEvictingRedis)
exerciseLimitStore('PostgreSQL', openPostgres)
exerciseLineStore('PostgreSQL', openPostgres)

it.each([
  ['alone', 'select 1'],
  ['beside a writer in another database', 'select txid_current()'],
])('warns once of a transaction that keeps PostgreSQL from reusing rows, %s', async (_, elsewhere) => {
  const [database, other, warn] = [await createTestDatabase(), await createTestDatabase(), vi.fn()]
  const store = createPgTaskLimitStore({ url: database.url, logger: { warn } })
  const report = new PgDatabase({ url: database.url, applicationName: 'report' })
  const neighbor = new PgDatabase({ url: other.url })
  onTestFinished(async () => {
    await Promise.all([store.stop(), report.close(), neighbor.close()])
    await Promise.all([database.drop(), other.drop()])
  })
  await store.start()
  await Promise.all([report.open(), neighbor.open()])
  await neighbor.script(async (runElsewhere) => {
    await runElsewhere(elsewhere)
    await report.script(async (run) => {
      await run('set transaction isolation level repeatable read; select 1')
      await database.sql('do $$ begin for n in 1..2000 loop perform txid_current(); commit; end loop; end $$')
      for (let count = 0; count < 3; count++) await store.removeExpired(1)
    })
  })
  expect(warn.mock.calls).toMatchObject([[{ backend: { application: 'report' } }, expect.any(String)]])
})

it.each(['calls', 'messages', 'leaders', 'followers:g', 'queue:q ids', 'queue:q ready', 'queue:q line:a=k'])(
  'a copy finds its call in Redis again, or learns that it is lost, when %s was evicted',
  async (evicted) => {
    const redis = await useTestRedis()
    onTestFinished(() => redis.close())
    const store = new RedisLimitStore(parseRedisUrl(redis.url).server, redis.keyPrefix)
    await store.start()
    onTestFinished(() => store.stop())
    const exchange = (more) =>
      store.exchangeCalls({
        queue: 'q',
        token: crypto.randomUUID(),
        rules: { a: 9 },
        leaseMs: 600_000,
        releases: [],
        ends: [],
        entries: [],
        slots: 0,
        reviews: 0,
        ...more,
      })
    const ids = ['1', '2', '3']
    const place = { line: 'a=k', group: 'g', delayMs: 0, rank: 0, note: '' }
    const entries = ids.map((id) => ({
      ...place,
      id,
      generation: 0,
      priority: 0,
      message: id,
      hasCopy: true,
    }))
    const { now: storedAt } = await exchange({ entries })
    expect(await redis.client.del(`${redis.keyPrefix}celeriac-limit:${evicted}`)).toBe(1)

    const states = await store.checkCopies(ids.map((id) => ({ id, storedAt })))
    await exchange({ entries: entries.filter((_, index) => states[index] === 'lost') })
    const ran: string[] = []
    for (let { claims } = await exchange({ slots: 9 }); claims.length > 0;) {
      ran.push(...claims.map(({ message }) => message))
      ;({ claims } = await exchange({
        slots: 9,
        ends: claims.map(({ id, holder }) => ({ id, holder, outcome: 'ended' })),
      }))
    }
    expect(ran).toEqual(ids)
  },
)
