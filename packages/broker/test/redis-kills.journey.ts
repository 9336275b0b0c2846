import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'
import { connectTo, declareQueues, keysOf, receive, to, useRedisBroker, waiting } from './redis-fixture.ts'

const relay = fileURLToPath(new URL('programs/redis-relay.mjs', import.meta.url))
const texts = ['0', '1', '2', '3', '4']

test('a process on Redis that is killed after any of its commands loses no message and leaves no key', async () => {
  const rounds = []
  for (let signal: unknown = 'SIGKILL'; signal === 'SIGKILL';) {
    const { broker, url, redis } = await useRedisBroker()
    await declareQueues(broker, 'done')
    await broker.publish(texts.map((text) => to('jobs', text)))
    await broker.stop()
    const child = spawn(process.execPath, [relay, url, String(rounds.length + 1)], { stdio: 'inherit' })
    const [code, endedBy] = await once(child, 'exit')
    expect(code ?? 0).toBe(0)
    signal = endedBy
    rounds.push({ url, redis })
  }
  expect(rounds.length).toBeGreaterThan(12)

  await Promise.all(
    rounds.map(async ({ url, redis }) => {
      const survivor = await connectTo(url, { leaseMs: 6_000 })
      const seen = new Set<string>()
      for (const queue of ['jobs', 'done'])
        await receive(survivor, queue, { noAck: true, onDelivery: ({ body }) => seen.add(String(body)) })
      await expect.poll(() => [...seen].toSorted(), waiting).toEqual(texts)
      await expect.poll(() => redis.client.zcard(`${redis.keyPrefix}_celeriac.sessions`), waiting).toBe(1)
      await expect
        .poll(async () => (await keysOf(redis)).filter((key) => !/session|consumers/.test(key)), waiting)
        .toSatisfy((keys: string[]) => keys.every((key) => /^_celeriac\.(queues|exchanges)$/.test(key)))
      await survivor.stop()
      expect((await keysOf(redis)).filter((key) => key !== '_celeriac.exchanges')).toEqual([
        '_celeriac.queues',
      ])
      expect((await redis.client.hkeys(`${redis.keyPrefix}_celeriac.queues`)).toSorted()).toEqual([
        'done',
        'jobs',
      ])
    }),
  )
}, 300_000)
