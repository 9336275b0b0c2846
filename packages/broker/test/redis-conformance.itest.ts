import { buildTopology, createRedisBroker } from '@celeriac/broker'
import { silentLogger } from '@celeriac/runtime'
import { exerciseBroker, useTestRedis } from '@celeriac/testkit'
import { keysOf, withParameters } from './redis-fixture.ts'

exerciseBroker(
  'Redis',
  async () => {
    const redis = await useTestRedis()
    const topology = buildTopology({ prefix: 'test.' })
    const url = withParameters(redis.url, { global_keyprefix: redis.keyPrefix })
    const create = () => createRedisBroker({ url, topology, name: 'conformance', logger: silentLogger() })
    return {
      topology,
      create,
      connect: async () => {
        const broker = create()
        await broker.start()
        return broker
      },
      // `purge` deletes them too.
      remove: async () => {},
      purge: async () => {
        for (const key of await keysOf(redis)) await redis.client.del(redis.keyPrefix + key)
      },
      close: () => redis.close(),
    }
  },
  { isAmqp: false, canKeepOrder: true },
)
