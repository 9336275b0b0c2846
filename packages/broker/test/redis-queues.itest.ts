import { expect, test } from 'vitest'
import { refusalOf, withParked } from '@celeriac/broker'
import type { Broker } from '@celeriac/core'
import { connectTo, declareQueues, receive, to, topology, useRedisBroker, waiting } from './redis-fixture.ts'

const listParked = (broker: Broker) =>
  withParked(broker, topology, 10, async (held) => held.map(({ message }) => message))

test('a delayed message waits in Redis, and any process promotes it when it is due', async () => {
  const { broker, url, redis, key } = await useRedisBroker()
  const sentAt = Date.now()
  await broker.publish([
    to('jobs', 'next week', { delayMs: 604_800_000 }),
    to('jobs', 'second', { delayMs: 300, expirationMs: 60_000, priority: 6 }),
    to('jobs', 'first', { delayMs: 150 }),
  ])
  expect(await broker.publish([to('nowhere', 'x', { delayMs: 1 })])).toEqual(['unroutable'])
  await broker.stop()
  const dueAt = (await redis.client.zrange(key('_celeriac.delayed'), '-1', '-1', 'WITHSCORES'))[1]
  expect(Number(dueAt)).toBeGreaterThan(sentAt + 604_800_000 - 1)
  const jobs = await receive(await connectTo(url), 'jobs')
  await expect.poll(jobs.texts, waiting).toEqual(['first', 'second'])
  expect(await redis.client.zcard(key('_celeriac.delayed'))).toBe(1)
})

test('a task with an eta goes straight to a queue that no Celeriac worker consumes', async () => {
  const { broker, redis, key } = await useRedisBroker()
  const call = to('jobs', 'later', { delayMs: 60_000, headers: { task: 't', eta: '2999-01-01T00:00:00' } })
  await broker.publish([call])
  expect(await broker.purge('jobs')).toBe(1)
  await receive(broker, 'jobs')
  await broker.publish([call])
  expect(await redis.client.zcard(key('_celeriac.delayed'))).toBe(1)
})

test('an expired message is dead-lettered when it is taken, but an expired task reaches the worker', async () => {
  const { broker, redis } = await useRedisBroker()
  const deadLetter = { exchange: '', routingKey: 'jobs' }
  await broker.declare({ queues: [{ name: 'short', type: 'classic', deadLetter }] })
  const task = to('short', 'task', {
    expirationMs: 0,
    headers: { task: 't', expires: '2020-01-01T00:00:00' },
  })
  await broker.publish([to('short', 'late', { expirationMs: 0 }), task])
  const publishedAt = Date.now()
  await expect.poll(async () => (await redis.client.ping(), Date.now())).toBeGreaterThan(publishedAt + 1)
  const [short, dead] = [await receive(broker, 'short'), await receive(broker, 'jobs')]
  await expect.poll(() => [short.texts(), dead.texts()], waiting).toEqual([['task'], ['late']])
  expect(dead.deliveries[0]!.headers).toMatchObject({ 'x-death': [{ reason: 'expired', queue: 'short' }] })
})

test('entries that are not messages are parked with their bytes, and the queue goes on', async () => {
  const { broker, redis, key } = await useRedisBroker()
  const entries = ['', 'plain text', '{"body":7,"properties":{}}', Buffer.from([255, 0, 254])]
  await redis.client.lpush(key('jobs'), ...entries)
  await broker.publish([to('jobs', 'good')])
  const jobs = await receive(broker, 'jobs', { noAck: true })
  await expect.poll(jobs.texts, waiting).toEqual(['good'])
  await expect.poll(() => redis.client.llen(key(topology.deadLetter)), waiting).toBe(4)
  const parked = await receive(broker, topology.deadLetter, { noAck: true })
  await expect
    .poll(() => parked.deliveries.map(({ body }) => Buffer.from(body)), waiting)
    .toEqual(entries.map((entry) => Buffer.from(entry)))
  await expect.poll(() => redis.client.hlen(key('unacked')), waiting).toBe(0)
})

test('a task that always comes back is parked after 21 deliveries', async () => {
  const { broker, redis, key } = await useRedisBroker()
  await broker.publish([to('jobs', 'poison', { headers: { task: 'tasks.crash' } })])
  const jobs = await receive(broker, 'jobs', { onDelivery: (delivery) => delivery.requeue() })
  await expect.poll(() => redis.client.llen(key(topology.deadLetter)), waiting).toBe(1)
  expect(jobs.deliveries).toHaveLength(21)
  expect(await listParked(broker)).toMatchObject([{ queue: 'jobs', type: 'tasks.crash', isWhole: true }])
})

test.each([
  ['round_robin', ['b0', 'a0']],
  ['priority', ['b0']],
  ['sorted', ['a0']],
])('with the order %s, two long queues first deliver %j', async (order, expected) => {
  const { broker } = await useRedisBroker({ queue_order_strategy: order })
  await declareQueues(broker, 'a', 'b')
  const [b, a] = [await receive(broker, 'b', { prefetch: 1 }), await receive(broker, 'a', { prefetch: 1 })]
  const texts = (): string[] => [...b.texts(), ...a.texts()]
  await broker.publish(['a0', 'a1', 'b0', 'b1'].map((text) => to(text[0]!, text)))
  await expect.poll(texts, waiting).toEqual(expected)
  // A delayed message proves that further polls have passed.
  await broker.publish([to('jobs', 'clock', { delayMs: 300 })])
  await expect.poll(async () => (await broker.depths(['jobs']))[0]?.messages, waiting).toBe(1)
  expect(texts()).toEqual(expected)
  await expect
    .poll(() => ([...a.deliveries, ...b.deliveries].forEach((each) => each.ack()), texts().length), waiting)
    .toBe(4)
})

test('the bounds that one process declares hold for the others', async () => {
  const { broker, url } = await useRedisBroker()
  const sender = await connectTo(url)
  expect(await sender.publish([to('bounded', 'x')])).toEqual(['unroutable'])
  const bounds = { maxLength: 3, arguments: { 'x-max-length-bytes': 50_000 } }
  await broker.declare({ queues: [{ name: 'bounded', type: 'classic', ...bounds }] })
  const large = 'x'.repeat(20_000)
  const outcomes = await sender.publish([large, large, 'a', 'b', 'c'].map((text) => to('bounded', text)))
  expect(outcomes).toEqual(['confirmed', 'rejected', 'confirmed', 'confirmed', 'rejected'])
})

test('a list that nobody declared is reported and can be consumed', async () => {
  const { broker, redis, key } = await useRedisBroker()
  await broker.publish([to('jobs', 'a')])
  await redis.client.rename(key('jobs'), key('foreign'))
  expect(await broker.depths(['foreign'])).toEqual([
    { queue: 'foreign', messages: 1, consumers: 0, isUndeclared: true },
  ])
  await expect.poll((await receive(broker, 'foreign')).texts, waiting).toEqual(['a'])
})

test("a key of another type under a queue's name is refused and left intact", async () => {
  const { broker, redis, key } = await useRedisBroker()
  await redis.client.mset(key('taken'), 'cached', key('jobs'), 'cached')
  await expect(declareQueues(broker, 'taken')).rejects.toThrow('set global_keyprefix')
  const message = to('jobs', 'x')
  expect(await broker.publish([message])).toEqual(['rejected'])
  expect(refusalOf(message)).toContain('another Redis key')
  await broker.deleteQueue('jobs')
  expect(await redis.client.get(key('jobs'))).toBe('cached')
})

test('a private queue passes to its newest owner', async () => {
  const { broker, url } = await useRedisBroker()
  const successor = await connectTo(url)
  for (const each of [broker, successor]) await each.declarePrivateQueue({ name: 'mine', bindings: [] })
  await broker.stop()
  expect(await successor.publish([to('mine', 'x')])).toEqual(['confirmed'])
})

test('purge drops and counts the delayed messages of its queue only, however many there are', async () => {
  const { broker, redis, key } = await useRedisBroker()
  const [queue, others] = ['jo[b]s*', ['jobs', 'jo[b]s*2']]
  await broker.declare({ queues: [queue, 'jo[b]s*2'].map((name) => ({ name, type: 'classic' })) })
  const delayMs = 600_000
  await broker.publish([
    to(queue, 'now'),
    ...Array.from({ length: 1_500 }, (_, at) => to(queue, `${at}`, { delayMs, priority: at % 10 })),
    ...others.map((other) => to(other, 'stays', { delayMs })),
  ])
  expect(await broker.purge(queue)).toBe(1_501)
  expect(await redis.client.zcard(key('_celeriac.delayed'))).toBe(2)
})
