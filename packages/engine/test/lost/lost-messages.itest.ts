import { plainTaskExecutor, type Delivery } from '@celeriac/core'
import { createMetrics } from '@celeriac/runtime'
import { succeeded } from '@celeriac/testkit'
import { expect, onTestFinished, test, vi } from 'vitest'
import { EngineHarness, planOf } from '../engine-harness.ts'
import { FakeWorker } from '../fake-worker.ts'

const patient = { timeout: 60_000, interval: 20 }
const single = planOf({ a: [] })

async function setup(kind: 'memory' | 'rabbit' = 'memory') {
  const harness = await EngineHarness.create({ broker: kind })
  onTestFinished(() => harness.close())
  const registry = createMetrics({ processMetrics: false })
  const lossSweepMs = kind === 'rabbit' ? 200 : 30
  const { broker } = await harness.startEngine('s1', harness.store, {
    isDurable: true,
    registry,
    lossSweepMs,
  })
  const depths = vi.spyOn(broker, 'depths')
  const reaches = (runId: string, state: string) =>
    expect.poll(async () => (await harness.states(runId))['a'], patient).toBe(state)
  return {
    harness,
    reaches,
    queue: harness.topology.executorQueue('local'),
    queued: async (plan = single): Promise<string> => {
      const runId = await harness.submit(plan)
      await reaches(runId, 'queued')
      return runId
    },
    /** A search reads the depths twice at most, so this is twice as many searches as a verdict needs. */
    searched: async (): Promise<void> => {
      depths.mockClear()
      await expect.poll(() => depths.mock.calls.length, patient).toBeGreaterThan(8)
    },
    lost: async (): Promise<number> =>
      Number(/^celeriac_scheduler_messages_lost_total\S* (\d+)/m.exec(await registry.expose())?.[1]),
  }
}

test('a task that was purged from RabbitMQ is sent again as the same attempt, and costs no retry', async () => {
  const { harness, queue, queued, lost } = await setup('rabbit')
  const runId = await queued(planOf({ a: [], b: ['a'] }))
  expect(await harness.client.purge(queue)).toBe(1)
  await expect.poll(lost, patient).toBe(1)
  const { executor } = await harness.startWorker()
  const { tasks } = await harness.waitFor(runId, 'succeeded')
  expect(tasks[0]).toMatchObject({ attempt: 1, retries: 0, losses: 0 })
  expect(executor.attempts.map(({ operatorId }) => operatorId)).toEqual(['a', 'b'])
})

test('an attempt is sent again when the worker that started it is there, but neither has it nor has told its end', async () => {
  const { harness, queue, queued, reaches, lost } = await setup()
  const { worker, executor } = await harness.startWorker()
  worker.pauseOperators()
  const runId = await queued()
  await new FakeWorker(harness, worker.nodeName).started((await harness.store.findRun(runId))!, 0, false)
  await reaches(runId, 'running')
  await harness.client.purge(queue)
  worker.resumeOperators()
  expect((await harness.waitFor(runId, 'succeeded')).tasks[0]).toMatchObject({ attempt: 1, retries: 0 })
  expect([await lost(), executor.attempts.length]).toEqual([1, 1])
})

test('what waits in the queue, or at a worker for its slot, is left alone', async () => {
  const { harness, queued, searched, lost } = await setup()
  const runId = await queued(planOf({ a: [], b: [], c: [] }))
  await searched()
  let release = (): void => {}
  const released = new Promise<void>((resolve) => (release = resolve))
  await harness.startWorker(() => released.then(succeeded), 1)
  await searched()
  release()
  await harness.waitFor(runId, 'succeeded')
  expect(await lost()).toBe(0)
})

test('a consumer that does not answer may hold the task, and a paused worker does not answer in its place', async () => {
  const { harness, queue, queued, searched, lost } = await setup()
  const { worker } = await harness.startWorker()
  worker.pauseOperators()
  const held: Delivery[] = []
  const silent = await harness.client.consume({ queue, prefetch: 1, onDelivery: (each) => held.push(each) })
  const runId = await queued()
  await searched()
  expect([held.length, await lost()]).toEqual([1, 0])
  held[0]!.ack()
  await silent.cancel()
  worker.resumeOperators()
  await harness.waitFor(runId, 'succeeded')
})

test('a loss is found in a queue that never runs empty, once it has handed out a later task', async () => {
  const { harness, queue, queued, searched, lost } = await setup()
  const take = async (): Promise<void> => {
    const taken: Delivery[] = []
    const consumer = await harness.client.consume({
      queue,
      prefetch: 1,
      onDelivery: (each) => taken.push(each),
    })
    await expect.poll(() => taken.length, patient).toBe(1)
    await consumer.cancel()
    taken[0]!.ack()
  }
  await queued()
  let head = await queued()
  await take()
  await searched()
  expect(await lost()).toBe(0)
  while ((await lost()) === 0) {
    const next = await queued()
    await new FakeWorker(harness, 'w').succeeded((await harness.store.findRun(head))!, 0)
    await harness.waitFor(head, 'succeeded')
    await take()
    head = next
  }
  expect(await lost()).toBe(1)
})

test('a plain task is sent again when its queue was deleted', async () => {
  const { harness, queued, lost } = await setup()
  const task = { name: 'tasks.add', args: [], kwargs: {}, queue: 'sums' }
  await queued(planOf({ a: [] }, () => ({ executor: plainTaskExecutor, task })))
  await harness.client.deleteQueue('sums')
  await expect.poll(() => harness.client.depths(['sums']), patient).toMatchObject([{ messages: 1 }])
  expect(await lost()).toBe(1)
})
