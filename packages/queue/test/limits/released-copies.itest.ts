import { createBroker, buildTopology } from '@celeriac/broker'
import { silentLogger } from '@celeriac/runtime'
import { useTestRabbit } from '@celeriac/testkit'
import { Redis } from 'ioredis'
import { expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { OwnRedis } from '../../../../test/support/own-redis.ts'
import { notingApp } from '../revocation/deployments.ts'

const long = { timeout: 60_000 }

test('the safety copies of released calls leave the delay queues, and never bring their calls back', async () => {
  const [rabbit, redis] = await Promise.all([useTestRabbit(), OwnRedis.start()])
  onTestFinished(() => Promise.all([rabbit.close(), redis.kill()]))
  const [{ prefix }, store] = [rabbit.topology, `redis://127.0.0.1:${redis.port}`]
  const { app, ran } = notingApp({ broker: rabbit.url, prefix, backend: store, limitLease: 2 })
  const rare = app.task('rare', z.tuple([z.string()]), ([text]) => void ran.push(text), {
    rate: { limit: '1/h' },
  })
  const topology = buildTopology({ prefix })
  const broker = createBroker({ url: rabbit.url, topology, name: 'test', logger: silentLogger() })
  await broker.start()
  onTestFinished(() => broker.stop())
  const count = async (queue: string) => (await broker.depths([prefix + queue]))[0]?.messages

  const first = await app.worker()
  for (const text of ['first', 'second', 'third']) await rare.delay(text)
  const queue = app.queue(`${prefix}celery`)
  await expect.poll(() => queue.counts(), long).toMatchObject({ limited: 2, running: 0 })
  await first.stop()
  expect(await queue.release()).toMatchObject({ limited: 2 })
  // A copy without a queue would stay in its delay queue, and hold up the calls behind it.
  await expect.poll(() => count('celeriac.copies.celery'), long).toBeGreaterThanOrEqual(2)

  // Celery's workers run the released calls, and Redis forgets them.
  await rabbit.purge()
  const client = new Redis(store)
  await client.flushall()
  client.disconnect()
  const second = await app.worker()
  await expect.poll(() => count('celeriac.copies.celery'), long).toBe(0)
  await second.stop()
  const left = [
    'celeriac.copies.celery',
    'celery',
    ...[0, 1, 2, 3, 4].map((level) => `celery_delayed_${level}`),
  ]
  expect(await Promise.all(left.map(count))).toEqual(left.map(() => 0))
  expect(ran).toEqual(['first'])
})
