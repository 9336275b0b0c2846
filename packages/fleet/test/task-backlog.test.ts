import { buildTopology, createMemoryBroker, createMemoryServer } from '@celeriac/broker'
import { createMetrics, silentLogger } from '@celeriac/runtime'
import { FakeClock } from '@celeriac/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { Fleet, reportTaskBacklog } from '../src/index.ts'

test("a scheduler measures the task broker's queues, keeps their names, and reports nothing while it is down", async () => {
  const [clock, topology, metrics] = [
    new FakeClock(),
    buildTopology(),
    createMetrics({ processMetrics: false }),
  ]
  const connect = async () => {
    const connection = createMemoryBroker({ server: createMemoryServer({ topology, clock }) })
    await connection.start()
    onTestFinished(() => connection.stop())
    return connection
  }
  const [broker, taskBroker] = [await connect(), await connect()]
  const uses = { dags: [], schedules: [], calls: ['node'] }
  const fleet = new Fleet({
    name: 'test',
    store: { listQueueUses: async () => uses } as never,
    history: null,
    broker,
    taskBroker,
    taskBrokerUrl: 'redis://unused.invalid',
    topology,
    clock,
    logger: silentLogger(),
    workers: { live: () => [], lost: () => [] },
    engine: { servedPartitions: [0], ownerOf: () => null },
  })
  reportTaskBacklog(metrics, fleet)
  await taskBroker.declare({ queues: [{ name: 'node', type: 'classic' }] })
  await taskBroker.publish(
    ['celery', 'celery', 'node'].map((routingKey) => ({ exchange: '', routingKey, body: Buffer.from('') })),
  )
  const scrape = async () => (await metrics.expose()).match(/(?<=^celeriac_task_queue_messages).+/gm)
  expect(await scrape()).toEqual(['{queue="celery"} 2', '{queue="node"} 1'])
  uses.calls = []
  expect(await scrape()).toHaveLength(2)
  await taskBroker.stop()
  expect(await scrape()).toBeNull()
})
