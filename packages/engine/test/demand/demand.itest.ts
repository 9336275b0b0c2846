import {
  noResources,
  partitionCount,
  poolDefaults,
  type AttemptOutcome,
  type Store,
  type WorkerGroup,
} from '@celeriac/core'
import { reportDemand } from '@celeriac/engine'
import { createMetrics, silentLogger } from '@celeriac/runtime'
import { createTaskWorker } from '@celeriac/tasks'
import { ScriptedExecutor, succeeded } from '@celeriac/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { EngineHarness, planOf } from '../engine-harness.ts'

const patience = { timeout: 60_000, interval: 20 }
const capacity = { milliCpu: 4_000, memoryMib: 8_192, gpu: 0, labels: {} }
const cpu: WorkerGroup = { name: 'cpu', executors: ['local'], concurrency: 4, capacity, connections: [] }
const workerGroups = [
  { ...cpu, name: 'gpu', capacity: { ...capacity, gpu: 1 } },
  { ...cpu, name: 'shop', connections: ['shop'] },
  cpu,
]
const needsGpu = { resources: { ...noResources, gpu: 1 } }
const operators = (count: number) =>
  Object.fromEntries(Array.from({ length: count }, (_, n) => [`op${n}`, []]))

async function setup(broker: 'memory' | 'rabbit' = 'memory') {
  const harness = await EngineHarness.create({ broker })
  onTestFinished(() => harness.close())
  const startScheduler = async (name: string, store?: Store) => {
    const started = await harness.startEngine(name, store, { workerGroups })
    const registry = createMetrics({ processMetrics: false })
    reportDemand(registry, { engine: started.engine, executors: ['local'], groups: workerGroups })
    return { ...started, scrape: () => registry.expose() }
  }
  return { harness, startScheduler }
}

/** Sums the samples of a metric by some labels, and leaves out zeros. */
function sumBy(text: string, metric: string, ...labels: string[]): Record<string, number> {
  const sums: Record<string, number> = {}
  for (const line of text.split('\n').filter((each) => each.startsWith(`celeriac_${metric}{`))) {
    const key = labels.map((label) => new RegExp(`${label}="([^"]*)"`).exec(line)?.[1]).join(' ')
    const value = Number(line.split(' ').at(-1))
    if (value > 0) sums[key] = (sums[key] ?? 0) + value
  }
  return sums
}
const byClass = (text: string) => sumBy(text, 'operator_demand', 'resource_class', 'state')
const byGroup = (text: string) => sumBy(text, 'worker_demand', 'group')

test('without any worker, each operator asks for the cheapest group that can run it', async () => {
  const { harness, startScheduler } = await setup()
  const { scrape } = await startScheduler('scheduler')
  const needs = {
    train: needsGpu,
    query: { connectionParams: ['connection'], params: { connection: 'shop' } },
    wide: { resources: { ...noResources, milliCpu: 2_000 } },
    huge: { resources: { ...noResources, gpu: 8, labels: { card: 'a100' } } },
  }
  const shape = { plain: [], train: [], query: [], wide: [], huge: [], later: ['plain'] }
  await harness.submit(planOf(shape, (id) => needs[id] ?? {}))
  await expect
    .poll(async () => byClass(await scrape()), patience)
    .toEqual({
      'any waiting': 1,
      'gpu=1 waiting': 1,
      'connection:shop waiting': 1,
      'cpu=2 waiting': 1,
      'gpu=8,label:card=a100 waiting': 1,
    })
  expect(byGroup(await scrape())).toEqual({ cpu: 0.25 + 0.5, gpu: 1, shop: 0.25 })
})

test('a GPU operator waits for a group that has never had a worker, and counts while it is leased', async () => {
  const { harness, startScheduler } = await setup()
  const warnings: string[] = []
  const logger = Object.assign(silentLogger(), { warn: (_, text: string) => void warnings.push(text) })
  const first = await harness.startEngine('first', undefined, { workerGroups, logger })
  const undeclared = await harness.startWorker()
  await harness.submit(planOf({ train: [] }, () => needsGpu))
  await expect.poll(() => warnings, patience).toEqual(['the operator fits on no worker; it waits for one'])
  expect(undeclared.executor.attempts).toEqual([])
  await first.stop()
  const { scrape } = await startScheduler('second')
  let finish = (): void => {}
  const running = new Promise<AttemptOutcome>((resolve) => (finish = () => resolve(succeeded())))
  const worker = createTaskWorker({
    broker: await harness.connect(),
    topology: harness.topology,
    executors: new Map([[harness.topology.executorQueue('local'), new ScriptedExecutor(() => running)]]),
    concurrency: 4,
    nodeName: 'gpu',
    logger: silentLogger(),
    placement: {
      host: 'gpu',
      zone: null,
      resources: { milliCpu: 4_000, memoryMib: 8_192, gpus: ['0'], labels: {} },
    },
  })
  onTestFinished(() => worker.abort())
  await worker.start()
  await expect.poll(async () => byClass(await scrape()), patience).toEqual({ 'gpu=1 running': 1 })
  await expect
    .poll(() => harness.sql('select is_leased from operator_tasks'), patience)
    .toEqual([{ is_leased: true }])
  expect(byGroup(await scrape())).toEqual({ gpu: 1 })
  finish()
  await expect.poll(async () => byGroup(await scrape()), patience).toEqual({})
})

test('operators that wait for a slot of their pool count, but only up to its limit over all schedulers', async () => {
  const { harness, startScheduler } = await setup('rabbit')
  const limit = (maxRunning: number | null) => harness.pools.set('p', { ...poolDefaults('p'), maxRunning })
  limit(0)
  const schedulers = [await startScheduler('one'), await startScheduler('two')]
  const owned = () => schedulers.map(({ engine }) => engine.loadedPartitions.length)
  await expect.poll(owned, patience).toEqual([partitionCount / 2, partitionCount / 2])
  for (const { engine } of schedulers) {
    const plan = planOf(operators(16), () => ({ pool: 'p' }))
    await harness.submit(plan, { partition: engine.loadedPartitions[0]! })
  }
  const demand = async () => {
    const texts = await Promise.all(schedulers.map(({ scrape }) => scrape()))
    return byClass(texts.join('\n'))['any waiting']
  }
  const loaded = () => schedulers.map(({ engine }) => engine.load.openRuns)
  await expect.poll(loaded, patience).toEqual([1, 1])
  await expect.poll(demand, patience).toBeUndefined()
  limit(8)
  await expect.poll(demand, patience).toBeCloseTo(8)
  limit(null)
  await expect.poll(demand, patience).toBe(32)
})

test('a partition is not reported until its runs are loaded, so a takeover never reads as idle', async () => {
  const { harness, startScheduler } = await setup()
  const first = await startScheduler('first')
  await harness.submit(planOf(operators(4)), { partition: 0 })
  await expect.poll(async () => byGroup(await first.scrape()), patience).toEqual({ cpu: 1 })
  await first.stop()
  let proceed = (): void => {}
  const gate = new Promise<void>((resolve) => (proceed = resolve))
  onTestFinished(() => proceed())
  const findRun: Store['findRun'] = (id) => gate.then(() => harness.store.findRun(id))
  const { engine, scrape } = await startScheduler(
    'second',
    Object.assign(Object.create(harness.store), { findRun }),
  )
  await expect.poll(() => engine.partitions, patience).toContain(0)
  expect(await scrape()).not.toContain('partition="0"')
  proceed()
  await expect.poll(scrape, patience).toContain('partition="0"')
  expect(byGroup(await scrape())).toEqual({ cpu: 1 })
})
