import { silentLogger } from '@celeriac/runtime'
import { Celeriac } from '@celeriac/tasks'
import { createTestDatabase, useTestRabbit, useTestRedis } from '@celeriac/testkit'
import { onTestFinished } from 'vitest'
import { z } from 'zod'

export const deployments = [
  'Redis',
  'Redis with rpc://',
  'RabbitMQ with Redis',
  'RabbitMQ with PostgreSQL',
] as const

/** The options of an application on servers of this kind. */
export async function openServers(
  kind: (typeof deployments)[number] | 'RabbitMQ with rpc://',
  ownQueues: string[] = [],
) {
  if (kind.startsWith('Redis')) {
    const redis = await useTestRedis()
    onTestFinished(() => redis.close())
    const broker = `${redis.url}?global_keyprefix=${redis.keyPrefix}`
    return kind === 'Redis' ? { broker } : { broker, backend: 'rpc://' }
  }
  const rabbit = await useTestRabbit()
  onTestFinished(async () => {
    await rabbit.remove({ queues: ownQueues.map((name) => rabbit.topology.prefix + name), exchanges: [] })
    await rabbit.close()
  })
  const broker = { broker: rabbit.url, prefix: rabbit.topology.prefix }
  if (kind === 'RabbitMQ with rpc://') return { ...broker, backend: 'rpc://' }
  if (kind === 'RabbitMQ with PostgreSQL') {
    const database = await createTestDatabase()
    onTestFinished(() => database.drop())
    return { ...broker, backend: database.url }
  }
  const redis = await useTestRedis()
  onTestFinished(() => redis.close())
  return { ...broker, backend: redis.url, keyPrefix: redis.keyPrefix }
}

/** An application with one task, which notes its argument. */
export function notingApp(options) {
  const app = new Celeriac({ logger: silentLogger(), ...options })
  onTestFinished(() => app.stop())
  const ran: string[] = []
  const note = app.task('note', z.tuple([z.string()]), ([text]) => (ran.push(text), text))
  return { app, note, ran }
}
