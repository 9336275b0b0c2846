import { expect, onTestFinished, test, vi } from 'vitest'
import { buildTopology, createAmqpBroker, delayedDeliveryTopology } from '@celeriac/broker'
import type { Broker, Delivery } from '@celeriac/core'
import { silentLogger } from '@celeriac/runtime'
import { text } from './amqp-fixture.ts'
import { Rabbit43 } from './rabbit-4-3.ts'

const patient = { timeout: 20_000, interval: 5 }
/** More than the limit of the queue. */
const often = 8

async function setup() {
  const rabbit = await Rabbit43.start()
  onTestFinished(() => rabbit.stop())
  const connect = async (): Promise<Broker> => {
    const broker = createAmqpBroker({
      url: rabbit.url,
      topology: buildTopology(),
      name: 'test',
      logger: silentLogger(),
      reconnect: { minMs: 1, maxMs: 5 },
    })
    onTestFinished(() => broker.stop())
    await broker.start()
    return broker
  }
  return { rabbit, connect }
}

const named = (rabbit: Rabbit43, name: string): readonly Readonly<Record<string, unknown>>[] =>
  rabbit.heard.filter((method) => method.name === name).map(({ fields }) => fields)

test('what goes back to its queue is nacked, which is no failure; the counts are not taken for its headers', async () => {
  const { rabbit, connect } = await setup()
  const broker = await connect()
  const deliveries: Delivery[] = []
  await broker.consume({
    queue: 'jobs',
    prefetch: 1,
    onDelivery: (delivery) => {
      deliveries.push(delivery)
      if (deliveries.length <= often) delivery.requeue()
      else delivery.ack()
    },
  })
  rabbit.put('a')
  await expect.poll(() => named(rabbit, 'BasicAck').length, patient).toBe(1)
  expect(deliveries.map(({ deliveryCount }) => deliveryCount)).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8])
  expect(deliveries.map(({ headers }) => headers)).toEqual(deliveries.map(() => undefined))
  expect(named(rabbit, 'BasicNack')).toHaveLength(often)
  expect(named(rabbit, 'BasicNack')[0]).toMatchObject({ deliveryTag: 1, multiple: false, requeue: true })
  expect(named(rabbit, 'BasicReject')).toEqual([])
  expect(rabbit.dropped).toBe(0)
})

test('what is not wanted is rejected, and does not come back', async () => {
  const { rabbit, connect } = await setup()
  const broker = await connect()
  await broker.consume({ queue: 'jobs', prefetch: 1, onDelivery: (delivery) => delivery.reject() })
  rabbit.put('a')
  await expect.poll(() => named(rabbit, 'BasicReject'), patient).toMatchObject([{ requeue: false }])
  expect(rabbit.waiting).toBe(0)
})

test('a consumer that stops in good order gives back what it holds before its channel closes', async () => {
  const { rabbit, connect } = await setup()
  rabbit.put('a', 'b', 'c')
  for (let stops = 0; stops < often; stops++) {
    const broker = await connect()
    const held: string[] = []
    await broker.consume({
      queue: 'jobs',
      prefetch: 3,
      onDelivery: (delivery) => void held.push(text(delivery)),
    })
    await expect.poll(() => held, patient).toEqual(['a', 'b', 'c'])
    await broker.stop()
  }
  expect([rabbit.dropped, rabbit.waiting]).toEqual([0, 3])
})

test('a delivery that takes longer than the timeout of consumers costs those beside it nothing', async () => {
  const { rabbit, connect } = await setup()
  const broker = await connect()
  const deliveries: Delivery[] = []
  await broker.consume({
    queue: 'jobs',
    prefetch: 2,
    onDelivery: (delivery) => void deliveries.push(delivery),
  })
  rabbit.put('long', 'other')
  for (let timeouts = 1; timeouts <= often; timeouts++) {
    await expect.poll(() => deliveries.length, patient).toBe(2 * timeouts)
    rabbit.timeOut('long')
  }
  await expect.poll(() => deliveries.length, patient).toBe(2 * often + 2)
  expect(rabbit.dropped).toBe(0)
})

test('a consumer that is cancelled learns the timeout from the age of its oldest delivery', async () => {
  const { rabbit, connect } = await setup()
  const broker = await connect()
  const [deliveries, timeouts]: [Delivery[], number[]] = [[], []]
  let now = performance.now()
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => now)
  onTestFinished(() => clock.mockRestore())
  await broker.consume({
    queue: 'jobs',
    prefetch: 3,
    onDelivery: (delivery) => void deliveries.push(delivery),
    onTimeout: (timeoutMs) => void timeouts.push(Math.round(timeoutMs)),
  })
  for (const [index, body] of ['done', 'long', 'other'].entries()) {
    rabbit.put(body)
    await expect.poll(() => deliveries.length, patient).toBe(index + 1)
    now += 30_000
  }
  deliveries[0].ack()
  rabbit.timeOut('long')
  await expect.poll(() => timeouts, patient).toEqual([60_000])
})

test('a classic queue is declared without the timeout that only a quorum queue takes', async () => {
  const { rabbit, connect } = await setup()
  const given = { 'x-consumer-timeout': 60_000, 'x-max-length': 5 }
  const queues = ['classic', 'quorum'].map((type) => ({ name: type, type, arguments: given }))
  await (await connect()).declare({ queues })
  const declared = (name) => named(rabbit, 'QueueDeclare').findLast(({ queue }) => queue === name).arguments
  expect(declared('classic')).toEqual({ 'x-max-length': 5 })
  expect(declared('quorum')).toMatchObject(given)
})

test('no queue is declared that is neither durable nor exclusive, and no prefetch is global', async () => {
  const { rabbit, connect } = await setup()
  const broker = await connect()
  await broker.declare(delayedDeliveryTopology())
  await broker.declarePrivateQueue({ name: 'mine', bindings: [], messageTtlMs: 1_000 })
  await broker.consume({ queue: 'mine', prefetch: 5, onDelivery: () => {} })
  expect(broker.state).toBe('open')
  expect(named(rabbit, 'QueueDeclare').length).toBeGreaterThan(40)
  expect(named(rabbit, 'QueueDeclare').filter(({ durable, exclusive }) => durable === exclusive)).toEqual([])
  expect(named(rabbit, 'BasicQos').at(-1)).toMatchObject({ prefetchCount: 5 })
  expect(named(rabbit, 'BasicQos').filter(({ global }) => global !== false)).toEqual([])
})
