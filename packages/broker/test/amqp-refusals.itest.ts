import { expect, test } from 'vitest'
import { refusalOf } from '@celeriac/broker'
import type { OutgoingMessage } from '@celeriac/core'
import { createLogger } from '@celeriac/runtime'
import { message, text, useAmqpBench } from './amqp-fixture.ts'

const use = useAmqpBench()
const patient = { timeout: 20_000, interval: 10 }

/** RabbitMQ closes the channel for such a message: further routing keys must be a list. */
const refused = (queue: string, body: string): OutgoingMessage =>
  message(queue, body, { headers: { CC: 'not a list' } })

test('of many messages those that the broker refuses for good are rejected alone, and all others arrive', async () => {
  const { rabbit, connect } = use()
  const queue = rabbit.topology.celeryQueue
  const broker = await connect()
  const messages = Array.from({ length: 300 }, (_, index) =>
    [0, 77, 78, 299].includes(index) ? refused(queue, `m${index}`) : message(queue, `m${index}`),
  )
  // Several callers at the same moment.
  const outcomes = await Promise.all(messages.map((each) => broker.publish([each])))
  const rejected = messages.filter((_, index) => outcomes[index]?.[0] === 'rejected')
  expect(rejected.map(text)).toEqual(['m0', 'm77', 'm78', 'm299'])
  expect(outcomes.filter(([outcome]) => outcome === 'confirmed')).toHaveLength(296)
  expect(rejected.map(refusalOf)).toEqual(rejected.map(() => expect.stringContaining('PRECONDITION_FAILED')))
  const received = new Set<string>()
  await broker.consume({
    queue,
    prefetch: 0,
    noAck: true,
    onDelivery: (delivery) => received.add(text(delivery)),
  })
  await expect.poll(() => received.size, patient).toBe(296)
})

test('a message in a queue that is full may be taken another time: that is no refusal for good', async () => {
  const { rabbit, connect } = use()
  const queue = rabbit.topology.executorQueue('predict')
  const broker = await connect()
  await broker.publish(Array.from({ length: 1_000 }, () => message(queue, 'filler')))
  const last = message(queue, 'one too many')
  expect(await broker.publish([last])).toEqual(['rejected'])
  expect(refusalOf(last)).toBeNull()
})

test('an exchange that the user may not write to harms nobody else', async () => {
  const { rabbit, connect } = use()
  const name = `${rabbit.topology.prefix}internal`
  const channel = await rabbit.connection.createChannel()
  await channel.assertExchange(name, 'direct', { internal: true, autoDelete: true, durable: false })
  const broker = await connect()
  const queue = rabbit.topology.celeryQueue
  const forbidden = message('key', 'x', { exchange: name })
  const outcomes = await Promise.all([
    broker.publish([forbidden]),
    broker.publish([message(queue, 'a'), message(queue, 'b')]),
  ])
  expect(outcomes).toEqual([['rejected'], ['confirmed', 'confirmed']])
  expect(refusalOf(forbidden)).toContain('ACCESS_REFUSED')
  await channel.deleteExchange(name)
  await channel.close()
})

test.for([315_360_000_001, Infinity, 1e300, 12.5, -1])(
  'a time to live of %d ms is one that the broker takes',
  async (expirationMs) => {
    const { rabbit, connect } = use()
    const broker = await connect()
    const [lasting, other] = [
      message(rabbit.topology.celeryQueue, 'a', { expirationMs }),
      message(rabbit.topology.celeryQueue, 'b'),
    ]
    expect(await Promise.all([broker.publish([lasting]), broker.publish([other])])).toEqual([
      ['confirmed'],
      ['confirmed'],
    ])
  },
)

test('the reason why the broker refuses a message is logged', async () => {
  const { rabbit, connect } = use()
  const lines = []
  const destination = { write: (line) => lines.push(line) }
  const broker = await connect({ logger: createLogger({ service: 'test', level: 'warn', destination }) })
  expect(await broker.publish([refused(rabbit.topology.celeryQueue, 'a')])).toEqual(['rejected'])
  expect(lines).toContainEqual(expect.stringContaining('PRECONDITION_FAILED'))
})
