/** Copies the contents of RabbitMQ and Redis to JSON, and back. */
import { connect } from 'amqplib'
import { Redis } from 'ioredis'
import { recordedFolder } from './sets.ts'
import { rabbitmqctl, type Site } from './site.ts'

/** Returns the queues, exchanges and bindings as the release declared them, and takes every message out. */
export async function drainRabbit({ amqpUrl, virtualHost }: Site) {
  const definitions = JSON.parse(rabbitmqctl('export_definitions', '-'))
  const [queues, exchanges, bindings] = ['queues', 'exchanges', 'bindings'].map((kind) =>
    definitions[kind].flatMap(({ vhost, ...definition }) => (vhost === virtualHost ? [definition] : [])),
  )
  const connection = await connect(amqpUrl)
  const channel = await connection.createChannel()
  const messages = []
  // A delayed message may move to another queue meanwhile, so repeat until a pass finds nothing.
  for (let count = -1; count < messages.length;) {
    count = messages.length
    for (const { name: queue } of queues.filter((each) => each.durable))
      // The queues of the engine, which are empty, refuse `get`.
      while ((await channel.checkQueue(queue)).messageCount > 0) {
        const message = await channel.get(queue, { noAck: true })
        if (message === false) continue
        const { fields, properties, content } = message
        messages.push({ queue, key: fields.routingKey, properties, body: content.toString('base64') })
      }
  }
  await connection.close()
  return { queues, exchanges, bindings, messages }
}

export async function fillRabbit(
  { amqpUrl, dataDir }: Site,
  { queues, exchanges, bindings, messages },
): Promise<void> {
  const connection = await connect(amqpUrl)
  const channel = await connection.createConfirmChannel()
  const toOptions = (each) => ({ ...each, autoDelete: each.auto_delete })
  for (const each of exchanges) await channel.assertExchange(each.name, each.type, toOptions(each))
  for (const each of queues) await channel.assertQueue(each.name, toOptions(each))
  for (const each of bindings) {
    const bind = each.destination_type === 'queue' ? 'bindQueue' : 'bindExchange'
    await channel[bind](each.destination, each.source, each.routing_key, each.arguments)
  }
  // A fanout exchange puts a message into one queue and keeps its routing key, which holds the rest of a delay.
  await channel.assertExchange('loading', 'fanout')
  for (const { queue, key, properties, body } of messages) {
    await channel.bindQueue(queue, 'loading', '')
    // An operator's message has the address of the store, so a store cannot move while such a message waits.
    const content = Buffer.from(body, 'base64').toString('latin1').replaceAll(recordedFolder, dataDir)
    channel.publish('loading', key, Buffer.from(content, 'latin1'), properties)
    await channel.waitForConfirms()
    await channel.unbindQueue(queue, 'loading', '')
  }
  await connection.close()
}

export async function dumpRedis({ redisUrl }: Site) {
  const redis = new Redis(redisUrl)
  const entries = []
  for (const key of await redis.keysBuffer('*')) {
    const [value, lifetimeMs] = await Promise.all([redis.dumpBuffer(key), redis.pttl(key)])
    if (value !== null)
      entries.push({
        key: key.toString('base64'),
        value: value.toString('base64'),
        lifetimeMs: Math.max(0, lifetimeMs),
      })
  }
  redis.disconnect()
  return entries
}

export async function fillRedis({ redisUrl }: Site, entries): Promise<void> {
  const redis = new Redis(redisUrl)
  for (const { key, value, lifetimeMs } of entries)
    await redis.restore(Buffer.from(key, 'base64'), lifetimeMs, Buffer.from(value, 'base64'))
  redis.disconnect()
}
