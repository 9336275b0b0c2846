import { expect, test } from 'vitest'
import { connectRedis, createRedisClient, parseRedisUrl } from '@celeriac/broker'
import { useRedisBroker } from './redis-fixture.ts'

async function refusalOf(url: string): Promise<unknown> {
  const client = await createRedisClient(parseRedisUrl(url).server, { connectTimeoutMs: 500 })
  return connectRedis(client).then(
    () => client.disconnect(),
    (error: unknown) => error,
  )
}

test('a database that does not exist is a fault of the configuration', async () => {
  const url = new URL((await useRedisBroker()).url)
  url.pathname = '/99999'
  expect(await refusalOf(url.href)).toMatchObject({ code: 'CONFIG_INVALID' })
})

test('TLS to a plain port names the address and the other scheme', async () => {
  const { url } = await useRedisBroker()
  const { message } = (await refusalOf(url.replace('redis:', 'rediss:'))) as Error
  expect(message).toContain(new URL(url).host)
  expect(message).toContain('does not use TLS, use redis://')
})
