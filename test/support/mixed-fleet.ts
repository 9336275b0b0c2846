import { createBroker, parkMalformed, withoutCeleryQueue } from '@celeriac/broker'
import { createClient } from '@celeriac/client'
import { AppError, type Broker, type Delivery } from '@celeriac/core'
import { silentLogger } from '@celeriac/runtime'
import { Celeriac } from '@celeriac/tasks'
import { useTestRabbit, useTestRedis } from '@celeriac/testkit'
import { randomUUID } from 'node:crypto'
import { StockCelery, type BrokerKind } from '../interop/stock-celery.ts'
import { tasksModule } from '../interop/support/celeriac-worker.ts'
import { undoOnFailure } from './clean-up.ts'
import { Platform } from './platform.ts'
import { until } from './until.ts'

export type MixedFleet = Awaited<ReturnType<typeof startMixedFleet>>

/**
 * A scheduler on RabbitMQ and PostgreSQL, with plain tasks on the engine's broker or on Redis. Tests add Celeriac and Python
 * workers. `queues` are the names, without the prefix, that they may create.
 */
export async function startMixedFleet(kind: BrokerKind, queues: readonly string[]) {
  const parts = [Platform.create('distributed'), useTestRedis(), useTestRabbit()] as const
  const removeParts = () =>
    Promise.allSettled(
      parts.map((part) => part.then((made) => ('destroy' in made ? made.destroy() : made.close()))),
    )
  const [platform, redis, rabbit] = await undoOnFailure(() => Promise.all(parts), removeParts)
  const { topology } = platform
  const { prefix } = topology
  const isRedis = kind === 'redis'
  const url = isRedis ? `${redis.url}?global_keyprefix=${redis.keyPrefix}` : platform.amqpUrl
  const taskEnv = {
    TEST_AMQP_URL: platform.amqpUrl,
    TEST_REDIS_URL: redis.url,
    CELERIAC_TEST_PREFIX: prefix,
    CELERIAC_TEST_BROKER_URL: url,
    CELERIAC_TEST_BACKEND: redis.url,
    CELERIAC_TEST_KEY_PREFIX: redis.keyPrefix,
    ...(isRedis && {
      CELERIAC_TASK_BROKER_URL: url,
      CELERIAC_TEST_PYTHON_BROKER_URL: redis.url,
      CELERIAC_TEST_TRANSPORT: JSON.stringify({ global_keyprefix: redis.keyPrefix }),
    }),
  }
  const startScheduler = () => platform.startScheduler(isRedis ? { CELERIAC_TASK_BROKER_URL: url } : {})
  await undoOnFailure(startScheduler, removeParts)
  const broker: Broker = createBroker({
    url,
    topology: isRedis
      ? { ...topology, exchanges: [], queues: [], bindings: [] }
      : withoutCeleryQueue(topology),
    name: 'test',
    logger: silentLogger(),
  })
  await undoOnFailure(
    () => broker.start(),
    () => broker.stop().then(removeParts, removeParts),
  )
  const app = new Celeriac({ broker: url, prefix, backend: 'disabled://', delayQueueType: 'classic' })
  const pythonWorkers: StockCelery[] = []
  const connect = (token = 'test-token') => createClient({ server: platform.api.url, token })

  return {
    platform,
    broker,
    app,
    prefix,
    connect,
    startScheduler,
    async createToken(role: 'viewer' | 'editor'): Promise<string> {
      const login = { username: `${role}-${randomUUID().slice(0, 8)}`, password: 'a long password' }
      await connect().createUser({ ...login, role })
      return (await connect().login(login)).token
    },
    async startPython(name: string, queue: string, ...options: string[]): Promise<StockCelery> {
      const flags = ['-n', name, '-Q', prefix + queue, '-c', '1', '--without-mingle', ...options]
      const worker = await StockCelery.start(flags, taskEnv)
      pythonWorkers.push(worker)
      return worker
    },
    startCeleriac: (name: string, queue: string) =>
      platform.startWorker(2, ['--import', tasksModule, '-Q', prefix + queue, '--name', name], taskEnv),
    /** Parks valid calls of `tasks.add`, as a worker does with those that keep killing it. Returns their ids. */
    async park(queue: string, count: number, secret = ''): Promise<string[]> {
      const parkedBefore = (await broker.depths([topology.deadLetter]))[0]?.messages ?? 0
      const ids = Array.from({ length: count }, () => randomUUID())
      const error = new AppError('TASK_WORKER_LOST', 'the task kills the process that runs it')
      for (const id of ids) {
        const kwargs = secret === '' ? {} : { password: secret }
        const delivery: Partial<Delivery> = {
          queue: prefix + queue,
          correlationId: id,
          contentType: 'application/json',
          contentEncoding: 'utf-8',
          headers: { lang: 'py', task: 'tasks.add', id, kwargsrepr: JSON.stringify(kwargs) },
          body: Buffer.from(JSON.stringify([[1, 2], kwargs, {}])),
          ack: () => {},
        }
        await parkMalformed(broker, topology, delivery as Delivery, error)
      }
      await until(async () => {
        const [depth] = await broker.depths([topology.deadLetter])
        if (depth?.messages !== parkedBefore + count) throw new Error('not all messages are counted yet')
      })
      return ids
    },
    async stop(): Promise<void> {
      await Promise.all([app.stop(), broker.stop(), ...pythonWorkers.map((worker) => worker.stop())])
      await platform.destroy()
      const names = [...queues, 'urgent'].map((queue) => prefix + queue)
      await rabbit.remove({ queues: names, exchanges: names })
      await Promise.all([rabbit.close(), redis.close()])
    },
  }
}
