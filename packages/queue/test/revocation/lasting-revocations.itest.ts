import { buildTopology, createBroker } from '@celeriac/broker'
import { silentLogger } from '@celeriac/runtime'
import { TcpProxy } from '@celeriac/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { sweepReplacements } from '../../src/revocation/sweep-replacements.ts'
import { deployments, notingApp, openServers } from './deployments.ts'

const timeout = 30

async function deleteQueue({ broker: url, prefix }, queue: string): Promise<void> {
  const broker = createBroker({
    url,
    topology: buildTopology({ prefix }),
    name: 'tidy',
    logger: silentLogger(),
  })
  await broker.start()
  await broker.deleteQueue(queue)
  await broker.stop()
}

test.each([...deployments, 'RabbitMQ with rpc://'] as const)(
  'on %s, calls are revoked and replaced while no worker runs',
  async (kind) => {
    const { app, note, ran } = notingApp(await openServers(kind))
    const revoked = await note.delay('revoked')
    await revoked.revoke()
    await app.control.revoke((await note.delay('revoked by command')).id)
    await (await note.applyAsync({ args: ['first'], taskId: 'reused' })).revoke()
    await note.applyAsync({ args: ['second'], taskId: 'reused' })
    await note.applyAsync({ args: ['old'], taskId: 'album' })
    await note.applyAsync({ args: ['newer'], taskId: 'album', replace: true })
    const newest = await note.applyAsync({ args: ['newest'], taskId: 'album', replace: true })

    await app.worker({ concurrency: 1 })

    expect(await newest.get({ timeout })).toBe('newest')
    await expect(revoked.get({ timeout })).rejects.toThrow('revoked')
    expect(ran).toEqual(['second', 'newest'])
  },
)

test.each(['Redis', 'RabbitMQ with PostgreSQL'] as const)(
  'on %s, a delayed call is replaced while a worker runs',
  async (kind) => {
    const { app, note, ran } = notingApp(await openServers(kind))
    const worker = await app.worker()
    await note.applyAsync({ args: ['old'], taskId: 'album', countdown: 2 })
    const result = await note.applyAsync({ args: ['new'], taskId: 'album', countdown: 3, replace: true })

    expect(await result.get({ timeout })).toBe('new')
    await expect.poll(() => worker.counts().processed).toBe(2)
    expect(ran).toEqual(['new'])
  },
)

test('on RabbitMQ, a purge deletes the delayed calls of its queue, and those of others still run', async () => {
  const options = await openServers('RabbitMQ with Redis')
  const { app, note, ran } = notingApp(options)
  const queue = `${options.prefix}purged`
  onTestFinished(() => deleteQueue(options, queue))
  const kept = await note.applyAsync({ args: ['kept'], countdown: 2 })
  for (const countdown of [2, 3_600]) await note.applyAsync({ args: ['purged'], queue, countdown })
  expect([await app.purge([queue]), await app.purge([queue])]).toEqual([2, 0])
  await app.applyMany(Array.from({ length: 500 }, () => note.si('purged').set({ queue, countdown: 3_600 })))
  expect(await app.purge([`${options.prefix}unused`, queue])).toBe(500)
  await app.worker()
  expect([await kept.get({ timeout }), ran]).toEqual(['kept', ['kept']])
})

test.each(['RabbitMQ with Redis', 'RabbitMQ with rpc://'] as const)(
  'on %s, a worker that was disconnected during a revocation does not run the call',
  async (kind) => {
    const servers = await openServers(kind)
    const link = await TcpProxy.before(servers.broker)
    onTestFinished(() => link.proxy.close())
    const [caller, served] = [notingApp(servers), notingApp({ ...servers, broker: link.url })]
    const worker = await served.app.worker()
    link.proxy.refuse()
    link.proxy.cut()
    await expect.poll(() => worker.isReady).toBe(false)
    const result = await caller.note.delay('revoked')
    await result.revoke()

    link.proxy.admit()

    await expect(result.get({ timeout })).rejects.toThrow('revoked')
    expect(served.ran).toEqual([])
  },
)

test('a call that waits for a slot is revoked when its worker has read the store again', async () => {
  const servers = await openServers('RabbitMQ with Redis')
  const [link, store] = [await TcpProxy.before(servers.broker), await TcpProxy.before(servers.backend)]
  onTestFinished(() => Promise.all([link.proxy.close(), store.proxy.close()]))
  const [caller, served] = [
    notingApp(servers),
    notingApp({ ...servers, broker: link.url, backend: store.url }),
  ]
  let release: (() => void) | undefined
  served.app.task('block', z.tuple([]), () => new Promise<void>((resolve) => (release = resolve)))
  onTestFinished(() => release?.())
  const worker = await served.app.worker({ concurrency: 1 })
  await caller.app.sendTask('block')
  await expect.poll(() => release).toBeDefined()
  for (const { proxy } of [link, store]) {
    proxy.refuse()
    proxy.cut()
  }
  await expect.poll(() => worker.isReady).toBe(false)
  const result = await caller.note.delay('revoked')
  await result.revoke()

  link.proxy.admit()
  const listReserved = async () => [
    ...(await caller.app.control.request('reserved', {}, { limit: 1 })).values(),
  ]
  await expect.poll(listReserved, { timeout: 30_000 }).toMatchObject([[{ id: result.id }]])
  store.proxy.admit()

  await expect(result.get({ timeout: 30 })).rejects.toThrow('revoked')
  expect(served.ran).toEqual([])
})

test("on RabbitMQ, a program that does not know the workers' store removes a call for good", async () => {
  const servers = await openServers('RabbitMQ with Redis')
  const { app, note, ran } = notingApp(servers)
  const command = notingApp({ broker: servers.broker, prefix: servers.prefix, backend: 'disabled://' })
  const [removed, kept] = [await note.delay('removed'), await note.delay('kept')]
  await command.app.queue().remove(removed.id)

  await Promise.all([1, 2, 3].map(() => app.worker({ concurrency: 1 })))

  await expect(removed.get({ timeout })).rejects.toThrow('revoked')
  expect([await kept.get({ timeout }), ran]).toEqual(['kept', ['kept']])
})

test.each(['Redis', 'RabbitMQ with PostgreSQL'] as const)(
  'on %s, a replacement is deleted only after the delayed calls have had time to arrive',
  async (kind) => {
    const options = await openServers(kind)
    const { app, note } = notingApp({ ...options, revocationExpires: null, delayQueueType: 'classic' })
    const prefix = options.prefix ?? ''
    const topology = buildTopology({ prefix })
    const broker = createBroker({ url: options.broker, topology, name: 'sweep', logger: silentLogger() })
    onTestFinished(() => broker.stop())
    await broker.start()
    // On Redis, a delayed call waits in its queue until that has a worker.
    await app.worker()
    await note.applyAsync({ args: ['old'], taskId: 'album', countdown: 30 * 86_400 })
    await note.applyAsync({ args: ['new'], taskId: 'album', replace: true })
    await app.control.revoke('revoked')
    const { backend } = await app.forWorker()
    const store = backend.openRevocations({ prefix, keepMs: null })
    const isKept = []
    const stalled = `${prefix}stalled`
    await broker.declare({ queues: [{ name: stalled, type: 'classic' }] })
    onTestFinished(() => broker.deleteQueue(stalled))
    await note.applyAsync({ args: ['waits'], queue: stalled })
    for (const days of [1, 40, 70, 71]) {
      if (days === 71) await broker.purge(stalled)
      await sweepReplacements(store, broker, prefix, Date.now() + days * 86_400_000, [stalled])
      await backend.removeExpired()
      isKept.push((await store.find('album')) !== null)
    }
    expect(isKept).toEqual([true, true, true, false])
    expect(await store.find('revoked')).not.toBeNull()
  },
)
