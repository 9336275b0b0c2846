import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { expect, onTestFinished, test } from 'vitest'
import { connectTo, receive, to, useRedisBroker, waiting } from './redis-fixture.ts'

const path = (relative: string): string => fileURLToPath(new URL(relative, import.meta.url))
const python = process.env['CELERIAC_PYTHON'] ?? path('../../../.venv/bin/python')

/** A broker and real kombu, with the same transport options. */
async function useKombu(options: Record<string, unknown> = {}) {
  const parameters = Object.fromEntries(Object.entries(options).map(([name, value]) => [name, String(value)]))
  const place = await useRedisBroker(parameters, { leaseMs: 3_000 })
  const settings = JSON.stringify({ ...options, global_keyprefix: place.redis.keyPrefix })
  const child = spawn(python, [path('programs/kombu_redis_peer.py'), place.redis.url, settings], {
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  const exited = once(child, 'exit')
  const kill = async (): Promise<void> => void (child.kill('SIGKILL'), await exited)
  onTestFinished(kill)
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
  const kombu = async (operation: string, request: object = {}) => {
    child.stdin.write(`${JSON.stringify({ do: operation, ...request })}\n`)
    return JSON.parse((await lines.next()).value)
  }
  return { ...place, kombu, kill }
}

const bodiesOf = (messages: { body: string }[]): string[] => messages.map(({ body }) => body)

test("kombu and the broker read each other's messages, priorities, bindings and broadcasts", async () => {
  const { broker, kombu, redis, key } = await useKombu({ priority_steps: [0, 2, 5], sep: ':' })
  const headers = { id: 'é', list: [], nothing: null }
  const properties = { correlationId: 'c', replyTo: 'r', contentType: 'text/plain', headers }

  await kombu('publish', { body: 'low', routing_key: 'jobs', priority: 7 })
  await kombu('publish', { body: 'high', routing_key: 'jobs', correlation_id: 'c', reply_to: 'r', headers })
  await kombu('publish', { body: 'middle', routing_key: 'jobs', priority: 4 })
  const jobs = await receive(broker, 'jobs', { noAck: true })
  await expect.poll(jobs.texts, waiting).toEqual(['high', 'middle', 'low'])
  expect(jobs.deliveries[0]).toMatchObject({ ...properties, persistent: true })
  await jobs.cancel()

  await broker.publish([
    to('jobs', 'low', { priority: 200 }),
    to('jobs', 'middle', { priority: 2 }),
    to('jobs', 'high', { ...properties, expirationMs: 60_000 }),
  ])
  await kombu('listen', { queue: 'jobs' })
  const taken = await kombu('take', { count: 3 })
  expect(bodiesOf(taken)).toEqual(['high', 'middle', 'low'])
  expect(taken[0]).toMatchObject({ headers, properties: { correlation_id: 'c', reply_to: 'r' } })

  // Each side routes by the other's bindings.
  await kombu('listen', { queue: 'theirs', exchange: 'news', type: 'topic', routing_key: 'a-b.*' })
  await kombu('listen', { queue: 'theirs-too', exchange: 'news', type: 'topic', routing_key: '#' })
  expect(await broker.publish([to('a-b.c', 'twice', { exchange: 'news' })])).toEqual(['confirmed'])
  const copies = await kombu('take', { count: 2 })
  expect(bodiesOf(copies)).toEqual(['twice', 'twice'])
  expect(copies[0].properties.delivery_tag).not.toBe(copies[1].properties.delivery_tag)
  await broker.declare({
    exchanges: [{ name: 'news', type: 'topic', isDurable: true }],
    queues: ['theirs', 'ours'].map((name) => ({ name, type: 'classic' })),
    bindings: ['theirs', 'ours'].map((queue) => ({ exchange: 'news', routingKey: 'a-b.*', queue })),
  })
  expect(await redis.client.scard(key('_kombu.binding.news'))).toBe(3)
  const ours = await receive(broker, 'ours')
  for (const routingKey of ['a-b.c.d', 'a-b.c'])
    await kombu('publish', { body: routingKey, exchange: 'news', type: 'topic', routing_key: routingKey })
  await expect.poll(ours.texts, waiting).toEqual(['a-b.c'])
  await kombu('take', { count: 3 })

  // A Python caller declares no reply queue in Redis.
  const replyTo = crypto.randomUUID()
  expect(await broker.publish([to(replyTo, 'result')])).toEqual(['confirmed'])
  expect(await redis.client.pttl(key(replyTo))).toBeGreaterThan(0)
  expect(await kombu('get', { queue: replyTo })).toMatchObject({ body: 'result' })

  const events = { exchange: 'celeryev', type: 'fanout' }
  await kombu('listen', { ...events, queue: 'monitor', routing_key: '#' })
  await expect.poll(() => broker.publish([to('task.sent', 'ours', events)]), waiting).toEqual(['confirmed'])
  expect(bodiesOf(await kombu('take', { count: 1 }))).toEqual(['ours'])
  await broker.declarePrivateQueue({
    name: 'events',
    bindings: [{ exchange: 'celeryev', routingKey: 'task.#' }],
  })
  const heard = await receive(broker, 'events', { noAck: true })
  for (const routingKey of ['worker.online', 'task.failed'])
    await kombu('publish', { ...events, body: routingKey, routing_key: routingKey })
  await expect.poll(heard.texts, waiting).toEqual(['task.failed'])
})

test("kombu leaves held messages alone, and each side restores those of the other's dead workers", async () => {
  const { broker, kombu, kill, redis, key, url } = await useKombu({ visibility_timeout: 1 })
  await broker.publish([to('jobs', 'long', { priority: 3 })])
  const holder = await connectTo(url)
  const held = await receive(holder, 'jobs')
  await expect.poll(held.texts, waiting).toEqual(['long'])
  await held.cancel()
  const [tag = '', score] = await redis.client.zrange(key('unacked_index'), '0', '0', 'WITHSCORES')
  expect(Number(score) * 1_000).toBeGreaterThan(Date.now())
  await kombu('sweep')
  expect(await redis.client.hlen(key('unacked'))).toBe(1)

  // This is how the entry looks once its holder has stopped renewing it.
  await redis.client.zadd(key('unacked_index'), 1, tag)
  await expect
    .poll(
      async () => (
        await kombu('sweep'),
        await redis.client.zadd(key('unacked_index'), 'XX', 1, tag),
        redis.client.llen(key('jobs\x06\x163'))
      ),
      waiting,
    )
    .toBe(1)
  expect(await kombu('get', { queue: 'jobs' })).toMatchObject({
    body: 'long',
    headers: { redelivered: true },
  })
  held.deliveries[0]!.ack()
  await holder.stop()
  expect(await redis.client.hlen(key('unacked'))).toBe(1)

  await kill()
  const again = await receive(broker, 'jobs')
  await expect.poll(again.texts, waiting).toEqual(['long'])
  expect(again.deliveries[0]).toMatchObject({ redelivered: true, deliveryCount: 1, priority: 3 })
})
