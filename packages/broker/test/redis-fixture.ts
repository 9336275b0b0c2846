import { onTestFinished } from 'vitest'
import { buildTopology, createRedisBroker, type RedisBrokerOptions } from '@celeriac/broker'
import type { Broker, ConsumeOptions, Delivery, OutgoingMessage } from '@celeriac/core'
import { silentLogger } from '@celeriac/runtime'
import { useTestRedis, type TestRedis } from '@celeriac/testkit'

export const waiting = { timeout: 30_000, interval: 10 }

/** As an application's: nothing is declared ahead. */
export const topology = { ...buildTopology(), exchanges: [], queues: [], bindings: [] }

export function withParameters(url: string, parameters: Record<string, string>): string {
  const result = new URL(url)
  for (const [name, value] of Object.entries(parameters)) result.searchParams.set(name, value)
  return result.href
}

/** The keys of a test, without its prefix. */
export const keysOf = async ({ client, keyPrefix }: TestRedis): Promise<string[]> =>
  (await client.keys(`${keyPrefix}*`)).map((key) => key.slice(keyPrefix.length)).toSorted()

export async function connectTo(url: string, options: Partial<RedisBrokerOptions> = {}): Promise<Broker> {
  const broker = createRedisBroker({ url, topology, name: 'test', logger: silentLogger(), ...options })
  onTestFinished(() => broker.stop())
  await broker.start()
  return broker
}

/** A key prefix for one test, with the queue `jobs` and a connected broker. */
export async function useRedisBroker(
  parameters: Record<string, string> = {},
  options: Partial<RedisBrokerOptions> = {},
) {
  const redis = await useTestRedis()
  onTestFinished(() => redis.close())
  const url = withParameters(redis.url, { global_keyprefix: redis.keyPrefix, ...parameters })
  const broker = await connectTo(url, options)
  await declareQueues(broker, 'jobs')
  return { redis, url, broker, key: (name: string) => redis.keyPrefix + name }
}

export const declareQueues = (broker: Broker, ...names: string[]): Promise<void> =>
  broker.declare({ queues: names.map((name) => ({ name, type: 'classic' })) })

export const to = (queue: string, text: string, more: Partial<OutgoingMessage> = {}): OutgoingMessage => ({
  exchange: '',
  routingKey: queue,
  body: Buffer.from(text),
  ...more,
})

export const textOf = ({ body }: Delivery): string => Buffer.from(body).toString()

/** Consumes without settling, unless `onDelivery` does. */
export async function receive(broker: Broker, queue: string, options: Partial<ConsumeOptions> = {}) {
  const deliveries: Delivery[] = []
  const consumer = await broker.consume({
    queue,
    prefetch: 100,
    ...options,
    onDelivery: (delivery) => {
      deliveries.push(delivery)
      options.onDelivery?.(delivery)
    },
  })
  return { ...consumer, deliveries, texts: () => deliveries.map(textOf) }
}
