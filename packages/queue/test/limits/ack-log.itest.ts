import { createBroker } from '@celeriac/broker'
import { encodeTaskCall, newCall } from '@celeriac/celery'
import { silentLogger } from '@celeriac/runtime'
import { Celeriac } from '@celeriac/tasks'
import { useTestRabbit, useTestRedis } from '@celeriac/testkit'
import { expect, onTestFinished, test, vi } from 'vitest'
import { z } from 'zod'
import { logQueueOf } from '../../src/revocation/revocation-log.ts'

const patiently = { timeout: 60_000, interval: 50 }

test('the log of acknowledgements is trimmed, and an early call that it cannot vouch for is parked', async () => {
  const [rabbit, redis] = [await useTestRabbit(), await useTestRedis()]
  const { topology, url } = rabbit
  const { prefix } = topology
  const logger = silentLogger()
  const broker = createBroker({ url, topology, name: 'test', logger })
  const app = new Celeriac({ broker: url, prefix, backend: redis.url, keyPrefix: redis.keyPrefix, logger })
  onTestFinished(async () => {
    await app.stop()
    await Promise.all([broker.stop(), rabbit.close(), redis.close()])
  })
  const ran: string[] = []
  const job = app.task('job', z.tuple([z.string()]), ([name]) => void ran.push(name), {
    rate: { limit: '5/s' },
  })
  const log = `${prefix}celeriac.acknowledged`
  const count = async (queue: string) => (await broker.depths([queue]))[0]?.messages
  await broker.start()
  await broker.declare({ queues: [logQueueOf(log)] })
  // Of these 120,060 tokens, those of the times up to 335 do not fit.
  const entries = Array.from({ length: 2_001 }, (_, at) => ({
    at: at + 1,
    tokens: Array.from({ length: 60 }, (_token, n) => `${at + 1}.${n}`),
  }))
  await broker.publish(
    entries.map((each) => ({ exchange: '', routingKey: log, body: Buffer.from(JSON.stringify(each)) })),
  )
  await vi.waitFor(async () => expect(await count(log)).toBe(2_001), patiently)
  await app.worker()
  await Promise.all((await app.applyMany([job.si('first'), job.si('second')])).map((each) => each.get()))
  await vi.waitFor(async () => expect([20, 21]).toContain(await count(log)), patiently)

  const { codec } = await app.forWorker()
  const copyOf = (name: string, note: object) => {
    const route = {
      exchange: '',
      routingKey: `${prefix}celeriac.copies.celery`,
      serializer: 'json',
      compression: null,
    }
    const headers = { celeriac_copy: JSON.stringify({ id: name, checks: 0, isMissed: true, ...note }) }
    return encodeTaskCall({ ...newCall(name, 'job', [name], {}), headers }, route, codec, 0)
  }
  await broker.publish([
    copyOf('acknowledged', { token: '2000.1', storedAt: 1_000 }),
    copyOf('doubtful', { token: '1.1', storedAt: 1, isAtMostOnce: true }),
    copyOf('late', { token: '1.2', storedAt: 1 }),
    copyOf('waiting', { token: 'other', storedAt: 1, seenAt: 1_000, isAtMostOnce: true }),
  ])
  await vi.waitFor(async () => {
    expect(ran.toSorted()).toEqual(['first', 'late', 'second', 'waiting'])
    expect(await count(topology.deadLetter)).toBe(1)
  }, patiently)
})
