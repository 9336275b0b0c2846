import { workerQueue } from '@celeriac/broker'
import { noResources, type AttemptOutcome, type Resources } from '@celeriac/core'
import { explainView, explainTask, gatherFacts } from '@celeriac/engine'
import { silentLogger, systemClock } from '@celeriac/runtime'
import { createTaskWorker, type TaskWorkerOptions } from '@celeriac/tasks'
import { ScriptedExecutor, succeeded, type Script } from '@celeriac/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { EngineHarness, planOf } from '../engine-harness.ts'

const patience = { timeout: 60_000, interval: 20 }
const has = (gpus: string[], labels = {}) => ({
  resources: { milliCpu: 4_000, memoryMib: 8_192, gpus, labels },
})
const asks = (demand: Partial<Resources>) => () => ({ resources: { ...noResources, ...demand } })
const forEver = () => new Promise<AttemptOutcome>(() => {})
const heldBy = (worker: string, bytes = 1e9): AttemptOutcome => {
  const held = { worker, host: worker, zone: null, bytes }
  return {
    status: 'succeeded',
    result: { outputs: { 0: { type: 'Table', uri: 'file:///t', held } }, metrics: {}, compat: [] },
  }
}

async function setup(kind: 'memory' | 'rabbit' = 'memory') {
  const harness = await EngineHarness.create({ broker: kind })
  onTestFinished(() => harness.close())
  const { store, topology, client } = harness
  const { engine, workers } = await harness.startEngine('scheduler')
  const start = async (
    name: string,
    site: Partial<TaskWorkerOptions['placement']>,
    script: Script = succeeded,
    concurrency = 4,
    executorName = 'local',
  ) => {
    const executor = new ScriptedExecutor(script)
    const broker = await harness.connect()
    const worker = createTaskWorker({
      broker,
      topology,
      executors: new Map([[topology.executorQueue(executorName), executor]]),
      concurrency,
      nodeName: name,
      logger: silentLogger(),
      placement: { host: name, zone: null, resources: null, ...site },
    })
    onTestFinished(() => worker.abort())
    await worker.start()
    await expect.poll(() => engine.offers.of(name), patience).toBeDefined()
    return { attempts: executor.attempts, broker }
  }
  const why = async (runId: string, ordinal = 0) => {
    const view = explainView({ engine, workers, maxActiveRuns: null })
    const facts = await gatherFacts(runId, { store, broker: client, topology, clock: systemClock, view })
    return explainTask(facts!, ordinal).summary
  }
  return { harness, start, why }
}

test('each GPU is given to one attempt at a time, and other operators pass those that wait for one', async () => {
  const { harness, start, why } = await setup('rabbit')
  const ends: (() => void)[] = []
  const { attempts } = await start('gpu', has(['0', '3']), ({ grant }) =>
    grant?.gpus.length ? new Promise((resolve) => ends.push(() => resolve(succeeded()))) : succeeded(),
  )
  const given = () => attempts.flatMap(({ grant }) => grant?.gpus ?? [])
  const runId = await harness.submit(planOf({ a: [], b: [], c: [] }, asks({ gpu: 1 })))
  await expect
    .poll(() => why(runId, 2), patience)
    .toMatch(/^it needs 1 GPU; every matching worker is busy: gpu \(0 GPUs, \d slots? free\)$/)
  await harness.waitFor(await harness.submit(planOf({ small: [] }, asks({ milliCpu: 500 }))), 'succeeded')
  expect(given()).toEqual(['0', '3'])
  ends[1]!()
  await expect.poll(given, patience).toEqual(['0', '3', '3'])
  for (const end of ends) end()
  await harness.waitFor(runId, 'succeeded')
})

test("the size of a dc operator's job asks nothing of its worker", async () => {
  const { harness, start } = await setup()
  const { attempts } = await start('small', has([]), succeeded, 4, 'dc')
  const resources = { ...noResources, milliCpu: 64_000, gpu: 8 }
  const conf = { 'spark.task.cpus': '2' }
  await harness.waitFor(
    await harness.submit(planOf({ a: [] }, () => ({ executor: 'dc', resources, conf }))),
    'succeeded',
  )
  expect(attempts).toMatchObject([{ jobResources: resources, conf }])
  expect(attempts[0]).not.toHaveProperty('resources')
})

test('an operator that fits nowhere says what is missing, and runs when such a worker comes', async () => {
  const { harness, start, why } = await setup()
  await start('cpu', has([]))
  const { worker } = await harness.startWorker()
  const runId = await harness.submit(
    planOf({ a: [] }, asks({ gpu: 1, memoryMib: 2_048, labels: { disk: 'ssd' } })),
  )
  await expect
    .poll(() => why(runId), patience)
    .toBe(
      'it needs 2 GiB of memory, 1 GPU and the label disk=ssd and fits on no worker of the executor local: ' +
        `the closest is cpu, which has 0 GPUs and no label disk=ssd; nothing is declared by ${worker.nodeName}`,
    )
  await start('gpu', has(['0'], { disk: 'ssd' }))
  expect((await harness.waitFor(runId, 'succeeded')).tasks).toMatchObject([{ worker: 'gpu', attempt: 1 }])
})

test('workers without a placement have no queue of their own, and run whatever an operator asks for', async () => {
  const { harness } = await setup()
  const { worker } = await harness.startWorker()
  await harness.waitFor(await harness.submit(planOf({ a: [] }, asks({ gpu: 8 }))), 'succeeded')
  expect(await harness.client.depths([workerQueue(harness.topology, worker.nodeName)])).toEqual([])
})

test('a worker does not run what it finds in the shared queue and has no resources for', async () => {
  const { harness, start, why } = await setup()
  const runId = await harness.submit(planOf({ a: [] }, asks({ gpu: 1 })))
  await expect.poll(() => harness.states(runId), patience).toEqual({ a: 'queued' })
  const { attempts } = await start('cpu', has([]))
  await expect.poll(() => why(runId), patience).toContain('fits on no worker')
  await start('gpu', has(['0']))
  expect((await harness.waitFor(runId, 'succeeded')).tasks).toMatchObject([{ worker: 'gpu', retries: 0 }])
  expect(attempts).toEqual([])
})

const uses = (connection: string, more = {}) => ({
  connectionParams: ['connection'],
  params: { connection },
  ...more,
})

test.each([undefined, 'nightly'])(
  'an operator waits for a worker with its connection, and others pass it (pool: %s)',
  async (pool) => {
    const { harness, start, why } = await setup()
    await harness.startWorker()
    await start('shop', { connections: { shop: 'mysql' } })
    const runId = await harness.submit(planOf({ a: [], b: ['a'] }, () => uses('shops', { pool })))
    await expect
      .poll(() => why(runId), patience)
      .toBe(
        'no worker has the connection shops (did you mean shop?); set CELERIAC_CONNECTION_SHOPS on a worker of the executor local and restart it',
      )
    const shape = { a: [], b: [], c: [], d: [], e: [], f: [] }
    const passing = await harness.waitFor(
      await harness.submit(planOf(shape, () => uses('Shop', { pool }))),
      'succeeded',
    )
    expect(new Set(passing.tasks.map(({ worker }) => worker))).toEqual(new Set(['shop']))
    const { attempts } = await start('late', { connections: { shops: 'mysql' } })
    await harness.waitFor(runId, 'succeeded')
    expect(attempts.map(({ connectionNames }) => connectionNames)).toEqual([['shops'], ['shops']])
  },
)

test('an operator with a connection and resources needs one worker that has both', async () => {
  const { harness, start, why } = await setup()
  await start('gpu', has(['0']))
  await start('shop', { ...has([]), connections: { shop: 'mysql' } })
  const runId = await harness.submit(planOf({ a: [] }, () => uses('shop', asks({ gpu: 1 })())))
  await expect
    .poll(() => why(runId), patience)
    .toContain(
      'fits on no worker of the executor local with the connection shop: the closest is shop, which has 0 GPUs',
    )
  await start('both', { ...has(['0']), connections: { shop: 'mysql' } })
  expect((await harness.waitFor(runId, 'succeeded')).tasks).toMatchObject([{ worker: 'both', attempt: 1 }])
})

test('an operator says so when every worker with its connection is busy', async () => {
  const { harness, start, why } = await setup()
  await start('idle', {})
  await start('shop', { connections: { shop: 'mysql' } }, forEver, 1)
  const runId = await harness.submit(planOf({ a: [], b: [] }, () => uses('shop')))
  await expect.poll(() => why(runId, 1), patience).toBe('every worker with the connection shop is busy: shop')
})

test('a chain stays on the worker that holds its data', async () => {
  const { harness, start } = await setup()
  for (const name of ['a', 'b', 'c']) await start(name, {}, () => heldBy(name), 1)
  const runId = await harness.submit(planOf({ a: [], b: ['a'], c: ['b'], d: ['c'], e: ['d'] }))
  const { tasks } = await harness.waitFor(runId, 'succeeded')
  expect(new Set(tasks.map(({ worker }) => worker)).size).toBe(1)
})

test('a busy worker does not hold an operator whose data it has, and neither does a dead one', async () => {
  const { harness, start } = await setup()
  const holder = await start('holder', has(['0']), forEver, 1)
  await harness.submit(planOf({ long: [] }, asks({ gpu: 1 })))
  await expect.poll(() => holder.attempts.length, patience).toBe(1)
  await start('other', {}, () => heldBy('holder', 1e7))
  const plan = planOf({ a: [], b: ['a'] })
  const runId = await harness.submit(plan)
  const elsewhere = { worker: 'other', attempt: 1 }
  expect((await harness.waitFor(runId, 'succeeded')).tasks[1]).toMatchObject(elsewhere)
  await holder.broker.stop()
  expect((await harness.waitFor(await harness.submit(plan), 'succeeded')).tasks[1]).toMatchObject(elsewhere)
})
