import { partitionOf, wakeOfRun } from '@celeriac/core'
import { silentLogger } from '@celeriac/runtime'
import { FakeClock } from '@celeriac/testkit'
import { expect, test } from 'vitest'
import { RunHarness } from '../../../core/test/builders.ts'
import { BatchDraft } from '../../src/batch/batch-draft.ts'
import { EventApplier, type BatchDeps } from '../../src/batch/event-applier.ts'
import { Ownership } from '../../src/partitions/ownership.ts'
import { RunCache } from '../../src/runs/run-cache.ts'
import { SetAside } from '../../src/runs/set-aside.ts'

const runId = 'run-1'

function setup(storedPartition = partitionOf(runId)) {
  const clock = new FakeClock()
  const setAside = new SetAside({ clock, logger: silentLogger() })
  const ownership = new Ownership()
  ownership.takeOver(partitionOf(runId), 1)
  const intake = new EventApplier({
    ownership,
    setAside,
    store: { findRunHead: async () => ({ partition: storedPartition }) },
    database: { whileThere: (call: () => unknown) => call() },
    cache: new RunCache(),
    logger: silentLogger(),
  } as unknown as BatchDeps)
  /** Attempts that are told to stop when a worker lists one that is not in memory. */
  const told = async (): Promise<unknown[]> => {
    const draft = new BatchDraft()
    await intake.take(draft, { kind: 'stray', runId, attemptId: 'a1', receivedAt: clock.now() })
    return draft.effects.map(({ effect }) => effect)
  }
  return { clock, setAside, told }
}

test('a cancel waits 15 seconds for the worker of a running operator', async () => {
  const harness = new RunHarness([{ id: 'a' }]).start()
  harness.begin('a')
  const { id } = harness.run.head
  const [clock, cache] = [new FakeClock(), new RunCache()]
  const { run } = cache.add({ ...harness.run, id })
  const applier = new EventApplier({
    clock,
    cache,
    random: () => 0,
    ownership: { owns: () => true, epochOf: () => 1 },
    runs: { children: { isWithdrawn: () => false } },
    metrics: { event() {} },
  })
  await applier.take(new BatchDraft(), { kind: 'event', runId: id, event: { type: 'cancel_requested' } })
  expect(wakeOfRun(run.head)).toMatchObject({ at: clock.now() + 15_000, event: { type: 'cancel_deadline' } })
})

test('an attempt that was replaced is told to stop', async () => {
  const { told } = setup()
  expect(await told()).toEqual([{ type: 'revoke', attemptIds: ['a1'] }])
})

test('nobody is told to stop for a run that is set aside, nor while that is tried again and not in memory yet', async () => {
  const { clock, setAside, told } = setup()
  setAside.add(runId, new Error('corrupt'))
  expect(await told()).toEqual([])
  clock.advance(60_000)
  expect(setAside.takeDue()).toEqual([runId])
  expect(await told()).toEqual([])
})

test('an attempt in a partition that this scheduler has not heard of is left alone', async () => {
  expect(await setup(partitionOf(runId) + 8).told()).toEqual([])
})
