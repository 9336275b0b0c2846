import { createMetrics } from '@celeriac/runtime'
import { FakeClock } from '@celeriac/testkit'
import { expect, test } from 'vitest'
import { z } from 'zod'
import { BacklogReader } from '../../src/backlog/backlog-reader.ts'
import { reportBacklog } from '../../src/backlog/metrics.ts'
import { createWorkerBacklog } from '../../src/backlog/worker-backlog.ts'
import { limitedApp } from '../limits/limited-app.ts'
import { readGauges } from './read-gauges.ts'

test('calls that wait for a limit are counted apart, and not at all while their store is unreachable', async () => {
  const { app, startWorker, pass, store } = await limitedApp()
  const slow = app.task('slow', z.tuple([]), () => {}, { rate: { limit: '1/h' } })
  const { count, broker } = await startWorker()
  await app.applyMany([slow.s(), slow.s(), slow.s()])
  await pass(1_000)
  const atBroker = { 'messages celery': 0, 'consumers celery': 1 }
  expect(readGauges(await app.metrics())).toEqual({ ...atBroker, 'limited celery': 2 })
  expect(await count('task_queue_limited')).toBe(2)
  store.isDown = true
  expect(readGauges(await app.metrics())).toEqual(atBroker)
  await broker.stop()
  expect(await count('task_queue_')).toBe(0)
})

test('the application measures the queues of its routes, or those that it is given', async () => {
  const { app } = await limitedApp({
    routes: [{ task: 'a.*', to: 'a' }, { task: 'b', to: { queue: 'b' } }, () => 'c'],
  })
  await app.sendTask('other')
  expect(readGauges(await app.metrics())).toMatchObject({ 'messages a': 0, 'messages b': 0 })
  expect(readGauges(await app.metrics(['c']))).toMatchObject({ 'messages c': 1 })
  await expect(app.metrics('c' as never)).rejects.toThrow(/list of queue names/)
})

test('a queue on a node that is down has no value, and RabbitMQ is rarely asked for a missing one', async () => {
  const clock = new FakeClock()
  const depths = async () => [{ queue: 'down', messages: 0, consumers: 0, isUnreachable: true }]
  const reader = new BacklogReader({ broker: { isDurable: true, depths } as never, clock })
  expect(await reader.read(['down', 'missing'])).toEqual([{ queue: 'missing', messages: 0, consumers: 0 }])
  expect(await reader.read(['down', 'missing'])).toEqual([])
  clock.advance(30_000)
  expect(await reader.read(['missing'])).toHaveLength(1)
})

test.each([
  [[], 0],
  [[{ celeriac_call: '90000.000' }, { celeriac_call: '40000.000 token' }], 60],
  [[{ celeriac_call: '0.000', eta: '1970-01-01T00:01:30+00:00' }], 10],
  [[{ celeriac_call: '0.000', eta: '1970-01-02T00:00:00+00:00' }], 0],
  [[{ celeriac_call: '0.000', retries: 1 }], undefined],
  [[{ eta: null }], undefined],
])('the age of a queue that begins with %j is %s', async (heads, oldestAgeS) => {
  const broker = { depths: async () => [], peekHeaders: async () => heads } as never
  expect(await new BacklogReader({ broker, clock: new FakeClock(100_000) }).read(['q'])).toMatchObject([
    { oldestAgeS },
  ])
})

test('twenty of a thousand workers measure their queue in a round, and all do within two minutes', async () => {
  const clock = new FakeClock()
  const broker = { depths: async () => [{ queue: 'q', messages: 1, consumers: 1_000 }] } as never
  const workers = Array.from({ length: 1_000 }, (_, index) =>
    createWorkerBacklog({ broker, clock, app: {}, served: () => ['q'], random: () => index / 1_000 }),
  )
  const scrape = async () => (await Promise.all(workers.map((read) => read()))).flat().length
  await scrape()
  expect(await scrape()).toBe(20)
  clock.advance(120_000)
  expect(await scrape()).toBe(1_000)
})

test('services that share a registry keep their series, even if one of them hangs', async () => {
  const registry = createMetrics({ processMetrics: false })
  for (const queue of ['a', 'b']) reportBacklog(registry, async () => [{ queue, messages: 1 }] as never)
  reportBacklog(registry, () => new Promise(() => {}))
  expect(readGauges(await registry.expose())).toEqual({ 'messages a': 1, 'messages b': 1 })
})
