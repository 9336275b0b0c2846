import { buildTopology, createMemoryBroker, createMemoryServer } from '@celeriac/broker'
import { decodeControlMessage, encodeWorkerEvent, type WorkerEvent } from '@celeriac/contracts'
import { FakeClock } from '@celeriac/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { WorkerRegistry } from '../../src/leases/worker-registry.ts'

async function setup() {
  const clock = new FakeClock()
  const topology = buildTopology()
  const server = createMemoryServer({ topology, clock })
  const broker = createMemoryBroker({ server })
  await broker.start()
  onTestFinished(() => broker.stop())
  const registry = new WorkerRegistry({ broker, topology, clock, name: 's1' })
  await registry.start()
  const tell = async (hostname: string, more: Partial<WorkerEvent> = {}): Promise<void> => {
    const event: WorkerEvent = { type: 'worker-heartbeat', hostname, timestamp: 0, freq: 2, ...more }
    await broker.publish([encodeWorkerEvent(topology.eventExchange, event, clock.now())])
  }
  return { broker, topology, clock, registry, tell }
}

test('a worker is alive while it beats, then lost, and forgotten after ten minutes', async () => {
  const { clock, registry, tell } = await setup()
  await tell('w1')
  await expect.poll(() => registry.counts().alive).toBe(1)
  clock.advance(7_999)
  expect(registry.counts()).toMatchObject({ alive: 1, lost: 0 })
  clock.advance(1)
  expect(registry.counts()).toMatchObject({ alive: 0, lost: 1 })
  expect(registry.live()).toEqual([])
  clock.advance(599_999)
  expect(registry.counts()).toMatchObject({ lost: 1 })
  clock.advance(1)
  expect(registry.counts()).toMatchObject({ alive: 0, lost: 0 })
})

test('a scheduler that begins to listen asks the workers for a heartbeat', async () => {
  const { broker, topology, clock, tell } = await setup()
  await broker.declarePrivateQueue({
    name: 'idle',
    bindings: [{ exchange: topology.controlExchange, routingKey: '' }],
  })
  await broker.consume({
    queue: 'idle',
    prefetch: 0,
    noAck: true,
    onDelivery: (delivery) => {
      if (decodeControlMessage(delivery).method === 'heartbeat') void tell('idle', { freq: 30 })
    },
  })
  const late = new WorkerRegistry({ broker, topology, clock, name: 's2' })
  await late.start()
  await expect.poll(() => late.counts().alive).toBe(1)
  clock.advance(119_999)
  expect(late.counts().alive).toBe(1)
})

test.each([
  ['an older worker', { queues: ['celeriac.local'] }],
  ['an older worker for Spark', { queues: ['celeriac.dc'] }],
  ['a stock Celery worker', {}],
])('views are allowed only ten minutes after the last event of %s', async (_, other) => {
  const { clock, registry, tell } = await setup()
  await tell('tasks', { queues: ['celery'] })
  await expect.poll(() => registry.counts().alive).toBe(1)
  expect(registry.readViews).toBe(false)
  await tell('new', { queues: ['celeriac.local'], reads_views: true })
  await expect.poll(() => registry.readViews).toBe(true)
  await tell('other', { ...other, type: 'worker-offline' })
  await expect.poll(() => registry.readViews).toBe(false)
  clock.advance(599_999)
  expect(registry.readViews).toBe(false)
  clock.advance(1)
  expect(registry.readViews).toBe(true)
})

test('on a shared broker, views wait until every worker can have been heard', async () => {
  const { broker, topology, clock, tell } = await setup()
  const shared = new Proxy(broker, {
    get: (target, name) => name === 'isDurable' || (target[name]?.bind?.(target) ?? target[name]),
  })
  const registry = new WorkerRegistry({ broker: shared, topology, clock, name: 's2' })
  await registry.start()
  await tell('new', { queues: ['celeriac.local'], reads_views: true })
  await expect.poll(() => registry.counts().alive).toBe(1)
  expect(registry.readViews).toBe(false)
  clock.advance(3_000)
  expect(registry.readViews).toBe(true)
})

test('a lost worker that beats again is alive', async () => {
  const { clock, registry, tell } = await setup()
  await tell('w1')
  await expect.poll(() => registry.counts().alive).toBe(1)
  clock.advance(60_000)
  expect(registry.counts()).toMatchObject({ alive: 0, lost: 1 })
  await tell('w1')
  await expect.poll(() => registry.counts()).toMatchObject({ alive: 1, lost: 0 })
})

test('a worker that says farewell is not lost', async () => {
  const { clock, registry, tell } = await setup()
  await tell('w1')
  await tell('w2')
  await expect.poll(() => registry.counts().alive).toBe(2)
  await tell('w1', { type: 'worker-offline' })
  await expect.poll(() => registry.counts().alive).toBe(1)
  clock.advance(10_000)
  expect(registry.counts().lost).toBe(1)
})

test('slots are summed by executor over the live workers; one that does not tell has none', async () => {
  const { clock, registry, tell } = await setup()
  await tell('lost', { slots: { local: { busy: 9, free: 9 } } })
  await expect.poll(() => registry.counts().alive).toBe(1)
  clock.advance(10_000)
  await tell('w1', { slots: { local: { busy: 1, free: 3 } } })
  await tell('w2', { slots: { local: { busy: 2, free: 0 }, gpu: { busy: 0, free: 1 } } })
  await tell('celery@host', { active: 5 })
  await expect.poll(() => registry.counts().alive).toBe(3)
  expect(registry.counts().slots).toEqual({ local: { busy: 3, free: 3 }, gpu: { busy: 0, free: 1 } })
})
