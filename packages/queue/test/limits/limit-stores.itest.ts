import { parseRedisUrl } from '@celeriac/broker'
import { createPgTaskLimitStore } from '@celeriac/store'
import { createTestDatabase, useTestRedis } from '@celeriac/testkit'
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
exerciseLimitStore('PostgreSQL', openPostgres)
exerciseLineStore('PostgreSQL', openPostgres)
