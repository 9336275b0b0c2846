import { buildTopology, createBroker } from '@celeriac/broker'
import { silentLogger } from '@celeriac/runtime'
import { useTestRabbit } from '@celeriac/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { notingApp, openServers } from '../revocation/deployments.ts'

async function setUp() {
  const servers = await openServers('RabbitMQ with rpc://')
  const { prefix } = servers
  const topology = buildTopology({ prefix })
  const broker = createBroker({ url: servers.broker, topology, name: 'test', logger: silentLogger() })
  await broker.start()
  onTestFinished(() => broker.stop())
  const exchange = { name: `${prefix}events`, type: 'topic', isDurable: false }
  await broker.declare({ exchanges: [exchange] })
  const rabbit = await useTestRabbit()
  onTestFinished(async () => {
    await rabbit.remove({ queues: [`${prefix}mail`, `${prefix}text`], exchanges: [exchange.name] })
    await rabbit.close()
  })
  return { servers: { ...servers, delayQueueType: 'classic' }, broker, prefix, exchange }
}

test('a purge deletes the delayed calls that an exchange leads to its queue, or fails if it cannot tell them', async () => {
  const { servers, prefix, exchange } = await setUp()
  const queues = ['mail', 'text'].map((key) => ({ name: prefix + key, exchange, routingKey: key }))
  const { app, note } = notingApp({ ...servers, queues })
  for (const { name } of queues) await note.applyAsync({ args: ['later'], queue: name, countdown: 3_600 })

  await expect(notingApp(servers).app.purge([`${prefix}mail`])).rejects.toThrow('may belong to')
  expect(await app.purge([`${prefix}mail`])).toBe(1)
  expect(await app.purge([`${prefix}text`])).toBe(1)
})

test('a delayed call that finds no queue behind its exchange waits in a queue that dead-letters at least once', async () => {
  const { servers, broker, prefix, exchange } = await setUp()
  const { note } = notingApp(servers)
  const relays = []
  const watching = new Proxy(broker, {
    get: (target, name) =>
      name === 'declare'
        ? (declaration) => (relays.push(...(declaration.queues ?? [])), target.declare(declaration))
        : (target[name]?.bind?.(target) ?? target[name]),
  })
  const caller = notingApp({ ...servers, broker: watching })
  await caller.note.applyAsync({ args: ['kept'], exchange: exchange.name, routingKey: 'mail', countdown: 1 })
  expect(relays.filter(({ name }) => name.includes('relay'))).toMatchObject([{ type: 'quorum' }])

  const queue = { name: `${prefix}mail`, exchange, routingKey: 'mail' }
  const served = notingApp({ ...servers, queues: [queue] })
  await served.app.worker({ queues: [queue.name] })
  await note.applyAsync({ args: ['bound'], exchange: exchange.name, routingKey: 'mail', countdown: 1 })
  await expect.poll(() => served.ran, { timeout: 30_000 }).toContain('bound')
})
