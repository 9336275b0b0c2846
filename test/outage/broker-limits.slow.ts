import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { buildTopology, createAmqpBroker } from '@celeriac/broker'
import type { Broker, Delivery, OutgoingMessage } from '@celeriac/core'
import { createLogger } from '@celeriac/runtime'
import { OwnRabbit } from '../support/own-rabbit.ts'

const topology = buildTopology()
const queue = topology.executorQueue('local')
const patient = { timeout: 60_000, interval: 50 }
let rabbit: OwnRabbit
beforeAll(async () => {
  rabbit = await OwnRabbit.start()
}, 120_000)
afterAll(() => rabbit.destroy())

const message = (body: string): OutgoingMessage => ({
  exchange: '',
  routingKey: queue,
  persistent: true,
  body: Buffer.from(body),
})

function aBroker(url: string): { broker: Broker; said: unknown[] } {
  const said: unknown[] = []
  const write = (line: string): void => void said.push((JSON.parse(line) as { err: unknown }).err)
  const logger = createLogger({ service: 'test', level: 'warn', destination: { write } })
  const broker = createAmqpBroker({
    url,
    topology,
    name: 'test',
    logger,
    connectTimeoutMs: 60_000,
    reconnect: { minMs: 10, maxMs: 100 },
  })
  onTestFinished(() => broker.stop())
  return { broker, said }
}

test('while publishers are blocked by an alarm, acks arrive and the backlog drains', async () => {
  const { broker } = aBroker(rabbit.url)
  await broker.start()
  const backlog = Array.from({ length: 100 }, (_, index) => message(`m${index}`))
  expect(new Set(await broker.publish(backlog))).toEqual(new Set(['confirmed']))
  await rabbit.raiseMemoryAlarm()
  const blocked = broker.publish([message('waits')])
  await expect.poll(() => broker.state, patient).toBe('blocked')
  const deliveries: Delivery[] = []
  await broker.consume({
    queue,
    prefetch: 10,
    onDelivery: (delivery) => {
      deliveries.push(delivery)
      delivery.ack()
    },
  })
  await expect.poll(async () => (await rabbit.messages()).get(queue), patient).toBe(0)
  expect(deliveries).toHaveLength(100)
  expect(broker.state).toBe('blocked')
  await rabbit.clearMemoryAlarm()
  await expect.poll(() => broker.state, patient).toBe('open')
  await blocked
})

test('names and passwords of any letters are those that the broker has', async () => {
  const [user, password, virtualHost] = ['usér', 'pé%:/@字 +', 'vé/1']
  await rabbit.ctl('add_user', user, password)
  await rabbit.ctl('add_vhost', virtualHost)
  await rabbit.ctl('set_permissions', '-p', virtualHost, user, '.*', '.*', '.*')
  const [name, secret, path] = [user, password, virtualHost].map(encodeURIComponent)
  const { broker } = aBroker(`amqp://${name}:${secret}@127.0.0.1:${rabbit.port}/${path}`)
  await broker.start()
  expect(await broker.publish([message('here')])).toEqual(['confirmed'])
})

test('a limit of connections is named in the broker’s words and waited for', async () => {
  await rabbit.ctl('set_vhost_limits', '-p', '/', '{"max-connections": 0}')
  const { broker, said } = aBroker(rabbit.url)
  const starting = broker.start()
  await expect
    .poll(() => said, patient)
    .toContainEqual(expect.stringContaining('connection limit (0) is reached'))
  await rabbit.ctl('clear_vhost_limits', '-p', '/')
  await starting
  expect(broker.state).toBe('open')
})
