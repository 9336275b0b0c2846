import { Redis } from 'ioredis'
import { expect, onTestFinished, test, vi } from 'vitest'
import { silentLogger } from '@celeriac/runtime'
import { connectTo, declareQueues, receive, to, waiting } from '../../packages/broker/test/redis-fixture.ts'
import { OwnRedis } from '../support/own-redis.ts'
import { freePort } from '../support/processes.ts'

async function startRedis(...settings: string[]) {
  const server = await OwnRedis.start(settings)
  onTestFinished(() => server.kill())
  return { server, url: `redis://127.0.0.1:${server.port}/2` }
}

function openAdmin(url: string): Redis {
  const admin = new Redis(url)
  onTestFinished(() => admin.disconnect())
  return admin
}

test('a broker restores its queues, bindings and scripts after Redis has lost them', async () => {
  const { server, url } = await startRedis()
  const broker = await connectTo(url)
  await broker.declare({
    exchanges: [{ name: 'work', type: 'direct', isDurable: true }],
    queues: [{ name: 'jobs', type: 'classic' }],
    bindings: [{ exchange: 'work', routingKey: 'key', queue: 'jobs' }],
  })
  await broker.declarePrivateQueue({ name: 'events', bindings: [{ exchange: 'celeryev', routingKey: '#' }] })
  const [jobs, events] = [await receive(broker, 'jobs'), await receive(broker, 'events')]
  const expectToArrive = async (text: string): Promise<void> => {
    for (const exchange of ['work', 'celeryev'])
      await expect.poll(() => broker.publish([to('key', text, { exchange })]), waiting).toEqual(['confirmed'])
    await expect.poll(() => [jobs.texts().at(-1), events.texts().at(-1)], waiting).toEqual([text, text])
  }
  await server.kill()
  // The last line takes precedence.
  await startRedis(`port ${server.port}`)
  await expectToArrive('restarted')
  const admin = openAdmin(url)
  await admin.script('FLUSH')
  await expectToArrive('no scripts')
  await admin.flushdb()
  await expect.poll(() => admin.exists('_kombu.binding.work'), waiting).toBe(1)
  await expectToArrive('emptied')
})

test('a full Redis refuses calls, but a new worker can still empty it', async () => {
  const { url } = await startRedis()
  const caller = await connectTo(url)
  await declareQueues(caller, 'jobs')
  await caller.publish(Array.from({ length: 100 }, (_, index) => to('jobs', String(index))))
  await openAdmin(url).config('SET', 'maxmemory', '1')
  expect(await caller.publish([to('jobs', 'too much')])).toEqual(['rejected'])
  const worker = await connectTo(url)
  const jobs = await receive(worker, 'jobs', { prefetch: 7, onDelivery: (delivery) => delivery.ack() })
  await expect.poll(jobs.texts, waiting).toHaveLength(100)
})

test('a Redis that may evict keys is warned about, and a cluster is refused', async () => {
  const logger = silentLogger()
  const warn = vi.fn()
  const watched = Object.assign(Object.create(logger), { warn, child: () => watched })
  await connectTo((await startRedis('maxmemory-policy allkeys-lru')).url, { logger: watched })
  expect(warn).toHaveBeenCalledWith({ policy: 'allkeys-lru' }, expect.stringContaining('noeviction'))
  const { server } = await startRedis('cluster-enabled yes', `cluster-port ${await freePort()}`)
  await expect(connectTo(`redis://127.0.0.1:${server.port}`)).rejects.toThrow('Cluster is not supported')
})
