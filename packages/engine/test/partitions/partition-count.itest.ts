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
  await changePartitionCount(10, [], installation)
  const added = await harness.submit(plan, { partition: 9, count: 10 })
  const doomed = await harness.submit(plan, { partition: 8, count: 10 })
  await changePartitionCount(2, [], installation)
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

test('a scheduler of an older release is heard and named, and nothing changes', async () => {
  const { harness, store, installation } = await setup()
  const { client, topology } = harness
  const clock = new FakeClock()
  const hearing = hearSchedulers({ ...installation, clock })
  await expect.poll(() => clock.pending, patient).toBe(1)
  await client.publish([
    encodeSchedulerBeat(topology.liveExchange, { name: 'old', partitions: [] }),
    encodeSchedulerBeat(topology.liveExchange, { name: 'new', partitions: [0], partition_count: 8 }),
  ])
  await new Promise((resolve) => setImmediate(resolve))
  clock.advance(peerTtlMs)
  await expect(changePartitionCount(16, await hearing, installation)).rejects.toMatchObject({
    code: 'CONFLICT_OLDER_SCHEDULERS',
    details: { schedulers: 'old' },
  })
  expect(await store.readPartitionLayout()).toEqual({ count: 8, counts: [8] })
  expect(await client.depths([topology.eventQueue(8)])).toEqual([])
})

test('an older scheduler that was not heard can neither write nor claim nor start; the others keep their epochs', async () => {
  const { harness, store } = await setup()
  const claimAsOlder = (partition: number) =>
    harness.sql(
      `insert into partitions (id, epoch, owner, claimed_at) values ($1, 1, 'old', now())
       on conflict (id) do update set epoch = partitions.epoch + 1, owner = 'old'`,
      [partition],
    )
  const breaking = () =>
    harness.sql(`select name from schema_migrations where kind = 'breaking' and name !~ '^\\d'`)
  await store.setPartitionCount(8)
  expect(await breaking()).toEqual([])
  await claimAsOlder(0)
  await store.claimPartition({ partition: 1, owner: 'new' })
  await store.setPartitionCount(16)
  const fences = [0, 1].map((partition) => ({ partition, epoch: 1 }))
  expect(await store.commitBatch({ fences, heads: [], tasks: [], attempts: [], deployments: [] })).toEqual({
    kind: 'fenced',
    partitions: [0],
  })
  for (const partition of [0, 1, 2]) await expect(claimAsOlder(partition)).rejects.toThrow('partitions_aware')
  expect(await breaking()).toHaveLength(1)
  const restarted = await harness.anotherStore()
  expect(await restarted.claimPartition({ partition: 0, owner: 'new' })).toEqual({ epoch: 3 })
})

test('a change that fails at its last statement leaves nothing, and concurrent ones forget no count', async () => {
  const { harness, store } = await setup()
  await expect(store.setPartitionCount(1_000)).rejects.toMatchObject({ details: { sqlState: '23514' } })
  expect(await harness.sql('select id from partitions')).toEqual([])
  await Promise.all([3, 12, 20].map((count) => store.setPartitionCount(count)))
  expect(new Set((await store.readPartitionLayout()).counts)).toEqual(new Set([3, 8, 12, 20]))
})

test('the queue of an added partition comes back when it is deleted from RabbitMQ', async () => {
  const { harness, installation } = await setup('rabbit')
  const queue = harness.topology.eventQueue(8)
  await changePartitionCount(9, [], installation)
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
