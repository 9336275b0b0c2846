import { noResources, sumOf, type AttemptOutcome, type DagPlan, type PoolChoice } from '@celeriac/core'
import type { Engine } from '@celeriac/engine'
import { createMetrics, silentLogger } from '@celeriac/runtime'
import { createTaskWorker } from '@celeriac/tasks'
import { ScriptedExecutor, succeeded, type Script } from '@celeriac/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { aPool } from '../../../core/test/pool-model.ts'
import { EngineHarness, planOf } from '../engine-harness.ts'

const patience = { timeout: 60_000, interval: 20 }

const wide = (length: number, choice: PoolChoice = {}): DagPlan => ({
  ...planOf(Object.fromEntries(Array.from({ length }, (_, index) => [`o${index}`, []]))),
  ...choice,
})

/** How many operators are in flight and how many are held, as the engine sees all schedulers. */
function counts(engine: Engine): [running: number, waiting: number] {
  const pools = engine.poolUsage()?.flatMap((usage) => usage.pools) ?? []
  return [sumOf(pools, ({ running }) => running), sumOf(pools, ({ waiting }) => waiting)]
}

async function setup(broker: 'memory' | 'rabbit' = 'memory') {
  const harness = await EngineHarness.create({ broker })
  onTestFinished(() => harness.close())
  const depth = async () =>
    (await harness.client.depths([harness.topology.executorQueue('local')]))[0]?.messages
  return { harness, depth }
}

test('everything is sent at once until a run names a pool, and what was sent before is counted then', async () => {
  const { harness, depth } = await setup()
  const { engine } = await harness.startEngine('one')
  const plain = await harness.submit(wide(30))
  await expect
    .poll(async () => new Set(Object.values(await harness.states(plain))), patience)
    .toEqual(new Set(['queued']))
  expect([await depth(), engine.poolUsage()]).toEqual([30, null])
  await harness.submit(wide(5, { pool: 'backfill' }))
  await expect.poll(() => counts(engine), patience).toEqual([30, 5])
})

test('a head start overtakes all but the reserve, and a cancelled run is never sent', async () => {
  const { harness, depth } = await setup()
  harness.pools.set('default', aPool('default'))
  const { engine } = await harness.startEngine('one')
  const early = await harness.submit(wide(12))
  await expect.poll(depth, patience).toBe(8)
  const cancelled = await harness.submit(wide(5, { priority: 7_200 }))
  const urgent = await harness.submit(wide(2, { priority: 3_600 }))
  await expect.poll(() => counts(engine), patience).toEqual([8, 11])
  await harness.tell({ event: 'run.cancel', run_id: cancelled })
  await harness.waitFor(cancelled, 'cancelled')
  const { executor } = await harness.startWorker(undefined, 1)
  await harness.waitFor(early, 'succeeded')
  const letters = { [early]: 'e', [urgent]: 'U', [cancelled]: '!' }
  expect(executor.attempts.map(({ runId }) => letters[runId]).join('')).toBe('eeeeeeeeUUeeee')
  await expect.poll(() => counts(engine), patience).toEqual([0, 0])
})

test('a second team takes turns with a backlog, although nobody has defined a pool', async () => {
  const { harness, depth } = await setup()
  await harness.store.createTeam('risk')
  harness.hasTeams = true
  const { engine } = await harness.startEngine('one')
  const early = await harness.submit(wide(20))
  await expect.poll(depth, patience).toBe(8)
  const late = await harness.submit(wide(1), { team: 'risk' })
  await expect.poll(() => counts(engine), patience).toEqual([8, 13])
  const { executor } = await harness.startWorker(undefined, 1)
  await harness.waitFor(early, 'succeeded')
  await harness.waitFor(late, 'succeeded')
  expect(executor.attempts.findIndex(({ runId }) => runId === late)).toBeLessThan(10)
})

test('the next owner holds what its predecessor held, and counts what that one sent', async () => {
  const { harness } = await setup('rabbit')
  harness.pools.set('warehouse', aPool('warehouse', { maxRunning: 2 }))
  const first = await harness.startEngine('one')
  let open = (): void => {}
  const opened = new Promise<void>((resolve) => (open = resolve))
  onTestFinished(() => open())
  const { executor } = await harness.startWorker(() => opened.then(succeeded))
  const runId = await harness.submit(wide(6, { pool: 'warehouse' }))
  const running = async () =>
    Object.values(await harness.states(runId)).filter((state) => state === 'running')
  await expect.poll(running, patience).toHaveLength(2)
  await first.stop()
  const { engine } = await harness.startEngine('two')
  await expect.poll(() => counts(engine), patience).toEqual([2, 4])
  harness.pools.set('warehouse', aPool('warehouse', { maxRunning: 3 }))
  await expect.poll(running, patience).toHaveLength(3)
  expect(counts(engine)).toEqual([3, 3])
  open()
  await harness.waitFor(runId, 'succeeded')
  expect(executor.attempts).toHaveLength(6)
})

const onGpus = (length: number, pool: string): DagPlan => ({
  operators: wide(length).operators.map((operator) =>
    Object.assign({ resources: { ...noResources, gpu: 1 } }, operator),
  ),
  pool,
})

/** Starts a worker that has a host and declares its resources, and waits until the engine has its offer. */
async function startOnHost(
  harness: EngineHarness,
  engine: Engine,
  host: string,
  gpus: string[],
  script?: Script,
) {
  const executor = new ScriptedExecutor(script)
  const worker = createTaskWorker({
    broker: await harness.connect(),
    topology: harness.topology,
    executors: new Map([[harness.topology.executorQueue('local'), executor]]),
    concurrency: 4,
    nodeName: host,
    logger: silentLogger(),
    placement: { host, zone: null, resources: { milliCpu: 4_000, memoryMib: 8_192, gpus, labels: {} } },
  })
  onTestFinished(() => worker.abort())
  await worker.start()
  await expect.poll(() => engine.offers.of(host), patience).toBeDefined()
  return { worker, attempts: executor.attempts }
}

test('an operator that has had its turn and then fits nowhere gives its place in the pool back', async () => {
  const { harness } = await setup('rabbit')
  harness.pools.set('team', aPool('team', { maxRunning: 1 }))
  const { engine } = await harness.startEngine('one')
  await startOnHost(harness, engine, 'cpu', [])
  const gpu = await startOnHost(harness, engine, 'gpu', ['0'], () => new Promise<AttemptOutcome>(() => {}))
  const resources = { ...noResources, gpu: 1, memoryMib: 512 }
  const occupant = await harness.submit(planOf({ a: [] }, () => ({ resources })))
  await expect.poll(() => harness.states(occupant), patience).toEqual({ a: 'running' })
  const training = await harness.submit(onGpus(2, 'team'))
  await expect.poll(() => counts(engine), patience).toEqual([2, 1])
  await gpu.worker.abort()

  await harness.waitFor(await harness.submit(wide(3, { pool: 'team' })), 'succeeded')
  harness.pools.set('team', aPool('team', { maxRunning: 0 }))
  await startOnHost(harness, engine, 'new', ['0'])
  await harness.waitFor(await harness.submit(onGpus(1, 'default')), 'succeeded')
  expect(await harness.states(training)).toEqual({ o0: 'ready', o1: 'ready' })
  harness.pools.delete('team')
  await harness.waitFor(training, 'succeeded')
})

test('operators that follow their data, or go to the shared queue after all, take one place and run once', async () => {
  const { harness } = await setup('rabbit')
  harness.pools.set('default', aPool('default', { maxRunning: 1 }))
  const registry = createMetrics({ processMetrics: false })
  const { engine } = await harness.startEngine('one', harness.store, { registry })
  const { attempts } = await startOnHost(harness, engine, 'here', [], ({ operatorId: host }) => {
    const held = { worker: host, host, zone: null, bytes: 1e9 }
    const outputs = { 0: { type: 'Table' as const, uri: 'file:///t', held } }
    return { status: 'succeeded', result: { outputs, metrics: {}, compat: [] } }
  })
  await harness.waitFor(
    await harness.submit(planOf({ here: [], gone: ['here'], last: ['gone'] })),
    'succeeded',
  )
  expect(attempts.map(({ operatorId }) => operatorId)).toEqual(['here', 'gone', 'last'])
  await expect.poll(() => counts(engine), patience).toEqual([0, 0])
  expect(await registry.expose()).toMatch(/^celeriac_\w*messages_lost_total 0$/m)
})
