/** A scheduler stops at each step between a parent and its child. The next one has only the rows. */
import { AppError, defaultRetryPolicy, type EngineBatch, type Store } from '@celeriac/core'
import type { CreateChildren } from '@celeriac/engine'
import { failed, succeeded } from '@celeriac/testkit'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { EngineHarness, planOf, type EngineOptions } from '../engine-harness.ts'
import {
  admitResumed,
  calling,
  childrenOf,
  gate,
  overItems,
  patience,
  realCreator,
  register,
} from './family.ts'

let harness: EngineHarness
let create: CreateChildren
beforeEach(async () => {
  harness = await EngineHarness.create()
  create = realCreator(harness.store)
  await register(harness.store, 'leaf', planOf({ work: [] }))
})
afterEach(() => harness.close())

const outage = () => new AppError('STORE_UNAVAILABLE', 'the connection broke')
const start = (name: string, options: EngineOptions = {}, store: Store = harness.store) =>
  harness.startEngine(name, store, { createChildren: create, ...options })
const withCommit = (commitBatch: Store['commitBatch']): Store =>
  Object.assign(Object.create(harness.store) as Store, { commitBatch })
const ends = ({ heads }: EngineBatch, isChild: boolean): boolean =>
  heads.some(({ head }) => head.finishedAt !== null && (head.parent !== undefined) === isChild)

const stopsParent = ({ heads }: EngineBatch): boolean =>
  heads.some(({ head }) => head.state === 'cancelling' && head.parent === undefined)

test.each([
  ['before the child is created', false],
  ['before it hears that the child was created', true],
])('after a stop %s, the parent has one child', async (_when, isCreated) => {
  let tries = 0
  const first = await start('a', {
    async createChildren(parent, requests) {
      if (isCreated) await create(parent, requests)
      tries++
      throw outage()
    },
  })
  const id = await harness.submit(calling('leaf'))
  await expect.poll(() => tries, patience).toBeGreaterThan(1)
  await first.stop()
  await start('b')
  const { executor } = await harness.startWorker()
  await harness.waitFor(id, 'succeeded')
  expect(new Set(executor.attempts.map(({ runId }) => runId))).toEqual(new Set(await childrenOf(harness, id)))
})

test('the end of a child that its parent never stored is found by the next scheduler', async () => {
  let isCutOff = false
  const store = withCommit(async (batch) => {
    if (isCutOff) throw outage()
    const outcome = await harness.store.commitBatch(batch)
    isCutOff = ends(batch, true)
    return outcome
  })
  const first = await start('a', {}, store)
  await harness.startWorker()
  const id = await harness.submit(calling('leaf'))
  await expect.poll(() => isCutOff, patience).toBe(true)
  await first.stop()
  expect(await harness.states(id)).toEqual({ call: 'waiting' })
  await start('b')
  await harness.waitFor(id, 'succeeded')
  await childrenOf(harness, id, 1)
})

test.each([
  ['the end of a child', true, 'succeeded'],
  ['the cancel of a parent', false, 'cancelled'],
])('%s is passed on although the answer to its commit was lost', async (_what, isChild, state) => {
  let isLost = false
  const store = withCommit(async (batch) => {
    const outcome = await harness.store.commitBatch(batch)
    if (isLost || !(isChild ? ends(batch, true) : stopsParent(batch))) return outcome
    isLost = true
    throw outage()
  })
  await start('a', {}, store)
  const id = await harness.submit(calling('leaf'))
  const [child] = await childrenOf(harness, id)
  await harness.waitFor(child!, 'running')
  if (isChild) await harness.startWorker()
  else await harness.tell({ event: 'run.cancel', run_id: id })
  for (const each of [id, child!]) await harness.waitFor(each, state)
  expect(isLost).toBe(true)
})

test('the next scheduler cancels the child of a cancelled parent', async () => {
  let isCutOff = false
  const store = withCommit(async (batch) => {
    if (isCutOff) throw outage()
    const outcome = await harness.store.commitBatch(batch)
    isCutOff = stopsParent(batch)
    return outcome
  })
  const first = await start('a', {}, store)
  const id = await harness.submit(calling('leaf'))
  const [child] = await childrenOf(harness, id)
  await harness.waitFor(child!, 'running')
  await harness.tell({ event: 'run.cancel', run_id: id })
  await harness.waitFor(id, 'cancelling')
  await first.stop()
  await harness.waitFor(child!, 'running')
  await start('b')
  for (const each of [child!, id]) await harness.waitFor(each, 'cancelled')
})

test('the next scheduler resumes a child whose parent had only decided to', async () => {
  let isCutOff = false
  const store = withCommit(async (batch) => {
    if (isCutOff) throw outage()
    const outcome = await harness.store.commitBatch(batch)
    isCutOff = batch.tasks.some(({ task }) => task.wait?.resumedFrom !== undefined)
    return outcome
  })
  const first = await start('a', {}, store)
  await harness.startWorker(({ attempt }) => (attempt === 1 ? failed(false) : succeeded()))
  const id = await harness.submit(calling('leaf', { retry: { ...defaultRetryPolicy, max: 1, backoffMs: 1 } }))
  await expect.poll(() => isCutOff, patience).toBe(true)
  await first.stop()
  await start('b')
  await admitResumed(harness)
  await harness.waitFor(id, 'succeeded')
  await childrenOf(harness, id, 1)
})

test.each([
  ['arrives', null, false],
  ['arrives, and its DAG is at its limit', 1, false],
  ['is lost', null, true],
])(
  'a child that is created after the cancel never starts when the answer %s',
  async (_what, limit, isLost) => {
    await register(harness.store, 'late', planOf({ work: [] }), limit)
    const { script, open } = gate()
    let isAsked = false
    await start('a', {
      async createChildren(parent, requests) {
        isAsked = true
        await script(undefined as never)
        const created = await create(parent, requests)
        if (isLost) throw outage()
        return created
      },
    })
    const id = await harness.submit(calling('late'))
    await expect.poll(() => isAsked, patience).toBe(true)
    await harness.tell({ event: 'run.cancel', run_id: id })
    await harness.waitFor(id, 'cancelling')
    open()
    await harness.waitFor(id, 'cancelled')
    const [child] = await childrenOf(harness, id)
    expect((await harness.waitFor(child!, 'cancelled')).startedAt).toBeNull()
  },
)

test('children and grandchildren run although their ancestors fill the memory', async () => {
  await register(harness.store, 'middle', calling('leaf'))
  await start('a', { maxLoadedTasks: 2 })
  await harness.startWorker()
  await harness.waitFor(await harness.submit(calling('middle', overItems([1, 2]))), 'succeeded')
})
