import { createRedisClient, connectRedis, parseRedisUrl } from '@celeriac/broker'
import { crashesHeader } from '@celeriac/celery'
import { chord } from '@celeriac/tasks'
import { expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { OwnRedis } from '../../../../../test/support/own-redis.ts'
import { notingApp, openServers } from '../../revocation/deployments.ts'

const timeout = 60

test.each([
  ['Redis', 'classic'],
  ['RabbitMQ with Redis', 'classic'],
  ['RabbitMQ with Redis', 'quorum'],
] as const)('on %s with a %s queue, clean stops are no deliveries', async (kind, type) => {
  const servers = await openServers(kind)
  const queues = [
    { name: `${servers.prefix ?? ''}celery`, type, ...(type === 'quorum' && { deliveryLimit: 1 }) },
  ]
  const { app } = notingApp({ ...servers, queues })
  let release = (): void => {}
  const block = app.task('block', z.tuple([]), () => new Promise<void>((resolve) => (release = resolve)))
  const seen: unknown[] = []
  const task = app.task('t', z.tuple([z.number()]), ([n], { request }) => seen.push([n, request.redelivered]))
  const first = await app.worker()
  await (await task.applyAsync({ args: [1], taskId: 'asset' })).get({ timeout })
  await first.stop()
  await block.delay()
  await task.applyAsync({ args: [2], taskId: 'asset' })

  const worker = await app.worker({ concurrency: 1 })
  const reserved = () => app.control.inspect.reserved({ destination: [worker.name] })
  await expect.poll(async () => (await reserved()).get(worker.name)?.length).toBe(1)
  const stopped = worker.stop()
  release()
  await stopped
  await app.worker()

  await expect.poll(() => seen, { timeout: 20_000 }).toHaveLength(2)
  expect(seen[1]).toEqual([2, false])
})

async function ownRedis(settings: readonly string[] = []) {
  const server = await OwnRedis.start(settings)
  onTestFinished(() => server.kill())
  const broker = `redis://127.0.0.1:${server.port}`
  const client = await createRedisClient(parseRedisUrl(broker).server, {})
  await connectRedis(client)
  onTestFinished(() => client.disconnect())
  return { broker, client }
}

test('a worker drains a full Redis, with results, chords and later steps', async () => {
  const { broker, client } = await ownRedis(['maxmemory-policy noeviction'])
  const { app, note } = notingApp({ broker })
  const join = app.task('join', z.tuple([z.array(z.string())]), ([all]) => all.join(''))
  const joined = await app.apply(chord([note.si('a'), note.si('b')], join.s()).pipe(note.s()))
  const revoked = await note.delay('revoked')
  await client.config('SET', 'maxmemory', '1')
  await revoked.revoke()

  await app.worker()

  expect(await joined.get({ timeout })).toBe('ab')
  await expect(revoked.get({ timeout })).rejects.toThrow('revoked')
})

test('a large call that Redis has delivered too often fails, and is parked whole', async () => {
  const { broker, client } = await ownRedis()
  const { app, note } = notingApp({ broker })
  let starts = 0
  const hang = app.task('hang', z.tuple([z.string()]), () => new Promise(() => (starts += 1)))
  const member = hang.si('x'.repeat(300_000)).set({ headers: { [crashesHeader]: 7 } })
  const result = await app.apply(chord([member], note.si('body')))
  const worker = await app.worker()
  await expect.poll(() => starts, { timeout: 20_000 }).toBe(1)
  await worker.abort()

  await app.worker()

  await expect(result.get({ timeout })).rejects.toThrow('delivered too often')
  await expect
    .poll(async () => (await client.lindex('celeriac.dead-letter', 0))?.length, { timeout: 20_000 })
    .toBeGreaterThan(400_000)
})
