import { spawnSync } from 'node:child_process'
import { expect, onTestFinished, test } from 'vitest'
import { TcpProxy } from '@celeriac/testkit'
import { connectTo, receive, to, useRedisBroker, waiting } from './redis-fixture.ts'

async function openProxy(url: string) {
  const through = await TcpProxy.before(url)
  onTestFinished(() => through.proxy.close())
  return through
}

test('deliveries stay with their consumer through a reconnect, and acks of the meantime count', async () => {
  const { broker, url, redis, key } = await useRedisBroker()
  const { proxy, url: proxied } = await openProxy(url)
  const worker = await connectTo(proxied)
  const states: string[] = []
  const jobs = await receive(worker, 'jobs', { onState: (state) => states.push(state) })
  await broker.publish([to('jobs', 'ends'), to('jobs', 'runs on')])
  await expect.poll(jobs.texts, waiting).toHaveLength(2)
  proxy.refuse()
  proxy.cut()
  await expect.poll(() => worker.state, waiting).toBe('connecting')
  jobs.deliveries[0]!.ack()
  const published = worker.publish([to('jobs', 'meanwhile')])
  proxy.admit()
  expect(await published).toEqual(['confirmed'])
  await expect.poll(jobs.texts, waiting).toEqual(['ends', 'runs on', 'meanwhile'])
  expect(await redis.client.hlen(key('unacked'))).toBe(2)
  expect(states).toEqual(['active', 'lost', 'active'])
})

test('a batch whose reply is lost returns to its queue', async () => {
  const { broker, url, redis, key } = await useRedisBroker()
  const { proxy, url: proxied } = await openProxy(url)
  const jobs = await receive(await connectTo(proxied), 'jobs', { prefetch: 1 })
  await broker.publish([to('jobs', 'seen'), to('jobs', 'unseen')])
  await expect.poll(jobs.texts, waiting).toEqual(['seen'])
  // Redis records a delivery that the client never hears of.
  const [session] = (await redis.client.hkeys(key('unacked')))[0]!.split(':')
  const entry = `[${await redis.client.rpop(key('jobs'))},"","jobs"]`
  await redis.client.hset(key('unacked'), `${session}:999`, entry)
  await redis.client.hset(key(`_celeriac.held.${session}`), `${session}:999`, key('jobs'))
  proxy.cut()
  jobs.deliveries[0]!.ack()
  await expect.poll(jobs.texts, waiting).toEqual(['seen', 'unseen'])
})

test('a consumer that is cut off loses its lease, and its late ack and requeue do nothing', async () => {
  const { broker: caller, url, redis, key } = await useRedisBroker()
  const { proxy, url: proxied } = await openProxy(url)
  const stale = await connectTo(proxied, { leaseMs: 600 })
  await caller.publish([to('jobs', 'a'), to('jobs', 'b')])
  await caller.stop()
  const first = await receive(stale, 'jobs')
  await expect.poll(first.texts, waiting).toEqual(['a', 'b'])
  await first.cancel()
  proxy.refuse()
  proxy.cut()
  const broker = await connectTo(url, { leaseMs: 3_000 })
  await expect.poll(() => broker.isHeld!('jobs'), waiting).toBe(false)
  const second = await receive(broker, 'jobs')
  await expect.poll(second.texts, waiting).toEqual(['a', 'b'])
  expect([await broker.isHeld!('jobs'), await broker.isHeld!('other')]).toEqual([true, false])
  expect(second.deliveries[0]).toMatchObject({ redelivered: true, deliveryCount: 1 })
  first.deliveries[0]!.ack()
  first.deliveries[1]!.requeue()
  proxy.admit()
  await expect.poll(() => stale.state, waiting).toBe('open')
  await stale.stop()
  expect(await redis.client.hlen(key('unacked'))).toBe(2)
  expect(await broker.depths(['jobs'])).toEqual([{ queue: 'jobs', messages: 0, consumers: 1 }])
})

test('connections that fall silent are replaced, with their subscriptions', async () => {
  const { broker, url } = await useRedisBroker()
  const { proxy, url: proxied } = await openProxy(url)
  const worker = await connectTo(proxied, { replyTimeoutMs: 1_000 })
  await worker.declarePrivateQueue({ name: 'events', bindings: [{ exchange: 'celeryev', routingKey: '#' }] })
  const [events, jobs] = [await receive(worker, 'events'), await receive(worker, 'jobs')]
  proxy.pause()
  expect(await worker.publish([to('nowhere', 'x')])).toEqual(['unknown'])
  await expect.poll(() => worker.state, waiting).toBe('connecting')
  proxy.resume()
  await worker.opened()
  await broker.publish([to('jobs', 'job'), to('task.sent', 'event', { exchange: 'celeryev' })])
  await expect.poll(() => [jobs.texts(), events.texts()], waiting).toEqual([['job'], ['event']])
})

test('a thread renews the lease while the event loop is blocked', async () => {
  const { broker, redis, key } = await useRedisBroker({}, { leaseMs: 600, mayBlockEventLoop: true })
  await broker.publish([to('jobs', 'long')])
  await expect.poll((await receive(broker, 'jobs')).texts, waiting).toEqual(['long'])
  // Another process watches the lease, while this one blocks until it has been renewed twice.
  const watch = `
    const redis = new (require('ioredis'))(process.argv[1]), seen = new Set()
    const read = async (key) => (await redis.zrange(process.argv[2] + key, 0, 0, 'WITHSCORES'))[1]
    const look = async () => seen.add(await read('unacked_index')).size < 3 ? setTimeout(look, 50) : process.exit()
    look()`
  const { status } = spawnSync(process.execPath, ['-e', watch, redis.url, redis.keyPrefix], {
    timeout: 30_000,
  })
  expect(status).toBe(0)
  expect(await redis.client.hlen(key('unacked'))).toBe(1)
})

test('the turn of a holder that is cut off passes only after its batch is back in order', async () => {
  const { broker: caller, url } = await useRedisBroker()
  const { proxy, url: proxied } = await openProxy(url)
  await caller.publish(['a', 'b', 'c'].map((text) => to('jobs', text)))
  await caller.stop()
  const holder = await connectTo(proxied, { leaseMs: 600 })
  const first = await receive(holder, 'jobs', { prefetch: 2, whenFiled: () => new Promise(() => {}) })
  await expect.poll(first.texts, waiting).toEqual(['a', 'b'])
  proxy.refuse()
  proxy.cut()
  const next = await receive(await connectTo(url, { leaseMs: 1_500 }), 'jobs', { whenFiled: () => undefined })
  await expect.poll(next.texts, waiting).toEqual(['a', 'b', 'c'])
})
