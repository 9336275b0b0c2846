import amqp from 'amqplib'
import { expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { createLogger } from '@celeriac/runtime'
import { useTestRabbit } from '@celeriac/testkit'
import { Celeriac, MemoryBackend } from '../../src/index.ts'

const waiting = { timeout: 30_000 }

/** An application with one queue on RabbitMQ, and another program's channel. */
async function useQueue(declared = {}) {
  const rabbit = await useTestRabbit()
  const { prefix } = rabbit.topology
  const name = `${prefix}work`
  const connection = await amqp.connect(rabbit.url)
  const channel = await connection.createChannel()
  const logs = []
  const write = (line) => void logs.push(JSON.parse(line))
  const app = new Celeriac({
    broker: rabbit.url,
    prefix,
    backend: new MemoryBackend(),
    defaultQueue: name,
    queues: [{ name, ...declared }],
    delayQueueType: 'classic',
    logger: createLogger({ service: 'worker', level: 'info', destination: { write } }),
  })
  onTestFinished(async () => {
    await app.stop()
    await channel.deleteQueue(name)
    await connection.close()
    await rabbit.close()
  })
  const ran = []
  const note = app.task('note', z.tuple([z.int()]), ([n]) => void ran.push(n))
  /** Resolves when RabbitMQ has let this much time pass. */
  const outlast = async (messageTtl) => {
    const { queue: expired } = await channel.assertQueue('', { exclusive: true })
    const options = { exclusive: true, messageTtl, deadLetterExchange: '', deadLetterRoutingKey: expired }
    channel.sendToQueue((await channel.assertQueue('', options)).queue, Buffer.alloc(0))
    await new Promise((resolve) => void channel.consume(expired, resolve, { noAck: true }))
  }
  const countConsumers = async () => {
    const probe = (await connection.createChannel()).on('error', () => {})
    return (await probe.checkQueue(name)).consumerCount
  }
  return { app, name, channel, logs, ran, note, outlast, countConsumers }
}

test('a worker logs the loss of a queue that another program made, and declares it again', async () => {
  const { app, name, channel, logs, countConsumers } = await useQueue()
  await channel.assertQueue(name)
  await app.worker()
  await channel.deleteQueue(name)
  await expect.poll(countConsumers, waiting).toBe(1)
  expect(logs).toContainEqual(
    expect.objectContaining({ queue: name, reason: expect.stringContaining('deleted') }),
  )
})

test('an argument that RabbitMQ refuses is named to the caller and to the worker', async () => {
  const { app, note } = await useQueue({ type: 'quorum', maxPriority: 9 })
  const refusal = { code: 'CONFIG_INVALID', message: expect.stringContaining('x-max-priority') }
  await expect(note.delay(1)).rejects.toMatchObject(refusal)
  await expect(app.worker()).rejects.toMatchObject(refusal)
})

test('a pause keeps a queue whose expiry the application does not know', async () => {
  const { app, name, channel, note, ran, outlast } = await useQueue()
  await channel.assertQueue(name, { expires: 3_000 })
  const { consumerTag } = await channel.consume(name, () => {})
  await app.worker()
  await channel.cancel(consumerTag)
  await app.queue().pause()
  await note.delay(1)
  await outlast(3_100)
  await app.queue().resume()
  await expect.poll(() => ran, waiting).toEqual([1])
})

test.each(['classic', 'quorum'])(
  'calls behind a long task return to their %s queue before its timeout, and each runs once',
  async (type) => {
    const { app, note, ran, logs } = await useQueue({ type, arguments: { 'x-consumer-timeout': 1_000 } })
    const countReturns = () => logs.filter(({ msg }) => msg.includes('consumer_timeout')).length
    const long = app.task('long', z.tuple([]), async () => {
      await expect.poll(countReturns, waiting).toBeGreaterThan(3)
    })
    const result = await long.delay()
    for (const n of [1, 2, 3, 4, 5]) await note.delay(n)
    await app.worker({ concurrency: 1 })
    await result.get({ timeout: 30 })
    await expect
      .poll(() => (type === 'classic' ? ran : ran.toSorted((a, b) => a - b)), waiting)
      .toEqual([1, 2, 3, 4, 5])
  },
)
