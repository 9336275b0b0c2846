import { partitionOf, runHash } from '@celeriac/core'
import { changePartitionCount, hearSchedulers } from '@celeriac/engine'
import { silentLogger, systemClock } from '@celeriac/runtime'
import { FakeClock, succeeded } from '@celeriac/testkit'
import { requestCancel, requestRerun } from '@celeriac/workflows'
import { expect, onTestFinished, test } from 'vitest'
import { encodeSchedulerBeat, peerTtlMs } from '../../src/partitions/peers.ts'
import { EngineHarness, planOf } from '../engine-harness.ts'

const patient = { timeout: 60_000, interval: 20 }
const plan = planOf({ a: [], b: ['a'] })

async function setup(kind: 'memory' | 'rabbit' = 'memory') {
  const harness = await EngineHarness.create({ broker: kind })
  onTestFinished(() => harness.close())
  const { store, client: broker, topology } = harness
  return {
    harness,
    store,
    installation: { store, broker, topology, clock: systemClock, logger: silentLogger() },
  }
}

test('runs go on, and can be cancelled and run again, while the number grows and shrinks', async () => {
  const { harness, store, installation } = await setup()
  let release = (): void => {}
  const released = new Promise<void>((resolve) => (release = resolve))
  const first = await harness.startEngine('s1', store, { isDurable: true })
  const { executor } = await harness.startWorker(() => released.then(succeeded), 8)
  const early = await harness.submit(plan)
  await changePartitionCount(10, installation)
  const added = await harness.submit(plan, { partition: 9, count: 10 })
  const doomed = await harness.submit(plan, { partition: 8, count: 10 })
  await changePartitionCount(2, installation)
  const late = await harness.submit(plan)
  await expect.poll(() => executor.attempts.length, patient).toBe(4)

  const second = await harness.startEngine('s2', store, { isDurable: true })
  // Of the two partitions that get new runs, each scheduler has one.
  await expect.poll(() => second.engine.partitions.filter((each) => each < 2), patient).toHaveLength(1)
  await first.stop()
  await requestCancel(doomed, installation)
  await harness.waitFor(doomed, 'cancelled')
  release()
  const runs = await Promise.all([early, added, late].map((id) => harness.waitFor(id, 'succeeded')))
  expect(runs.map(({ head }) => head.partition)).toEqual([partitionOf(early), 9, runHash(late) % 2])
  expect(executor.attempts).toHaveLength(7)
  const admission = {
    gate: () => ({ maxOpenRuns: null, maxOpenRunsPerDag: null, isAdmitted: true }),
    kick() {},
  }
  await requestRerun({ runId: doomed, from: 'failed', only: false }, { ...installation, admission })
  await harness.waitFor(doomed, 'succeeded')
})

test('every live scheduler is heard', async () => {
  const { harness, installation } = await setup()
  const { client, topology } = harness
  const clock = new FakeClock()
  const hearing = hearSchedulers({ ...installation, clock })
  await expect.poll(() => clock.pending, patient).toBe(1)
  await client.publish([
    encodeSchedulerBeat(topology.liveExchange, { name: 'a', partitions: [], partition_count: 8 }),
    encodeSchedulerBeat(topology.liveExchange, { name: 'b', partitions: [0], partition_count: 8 }),
  ])
  await new Promise((resolve) => setImmediate(resolve))
  clock.advance(peerTtlMs)
  expect(await hearing).toMatchObject([{ name: 'a' }, { name: 'b', partitions: [0] }])
})

test('a run goes on after 0.6.0 has changed the number, which raises the epochs of newer schedulers', async () => {
  const { harness } = await setup()
  const { engine } = await harness.startEngine('s1')
  await harness.startWorker()
  await expect.poll(() => engine.partitions, patient).toHaveLength(8)
  await harness.sql('update partitions set epoch = epoch + 1, aware_epoch = epoch + 1, requires_aware = true')
  await harness.waitFor(await harness.submit(plan), 'succeeded')
})

test('too large a number is refused, and concurrent changes forget no count', async () => {
  const { store } = await setup()
  await expect(store.setPartitionCount(1_000)).rejects.toMatchObject({ details: { sqlState: '23514' } })
  await Promise.all([3, 12, 20].map((count) => store.setPartitionCount(count)))
  expect(new Set((await store.readPartitionLayout()).counts)).toEqual(new Set([3, 8, 12, 20]))
})

test('the queue of an added partition comes back when it is deleted from RabbitMQ', async () => {
  const { harness, installation } = await setup('rabbit')
  const queue = harness.topology.eventQueue(8)
  await changePartitionCount(9, installation)
  const { engine, stop } = await harness.startEngine('s1')
  onTestFinished(async () => {
    await stop()
    await harness.client.deleteQueue(queue)
  })
  await harness.startWorker()
  await expect.poll(() => engine.partitions, patient).toContain(8)
  await harness.client.deleteQueue(queue)
  await harness.waitFor(await harness.submit(plan, { partition: 8, count: 9 }), 'succeeded')
})
