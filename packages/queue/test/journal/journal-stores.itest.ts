import { parseRedisUrl } from '@celeriac/broker'
import { createPgTaskJournalStore } from '@celeriac/store/queue'
import { createTestDatabase, useTestRedis } from '@celeriac/testkit'
import { RedisJournalStore } from '../../src/journal/redis-journal-store.ts'
import { exerciseJournalStore } from './exercise-journal-store.ts'

exerciseJournalStore('Redis', async () => {
  const redis = await useTestRedis()
  return {
    create: (scope) => new RedisJournalStore(parseRedisUrl(redis.url).server, scope, redis.keyPrefix),
    close: () => redis.close(),
  }
})

exerciseJournalStore('PostgreSQL', async () => {
  const database = await createTestDatabase()
  return {
    create: (scope) => createPgTaskJournalStore({ url: database.url }, scope),
    close: () => database.drop(),
  }
})
