import { buildTopology, createMemoryBroker } from '@celeriac/broker'
import { silentLogger, systemClock } from '@celeriac/runtime'
import { expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { Celeriac, type CeleriacOptions } from '../../src/index.ts'

const none = z.tuple([])

async function setup(options: Partial<CeleriacOptions> = {}) {
  const topology = { ...buildTopology(), exchanges: [], queues: [], bindings: [] }
  const broker = createMemoryBroker({ topology, clock: systemClock })
  await broker.start()
  const app = new Celeriac({ broker, backend: 'memory://', logger: silentLogger(), ...options })
  onTestFinished(async () => {
    await app.stop()
    await broker.stop()
  })
  let finish = () => {}
  const gate = new Promise<void>((resolve) => (finish = resolve))
  const gated = app.task('gated', none, () => gate.then(() => 'done'))
  return { app, broker, gated, finish }
}

test('calls and waits for results outlive the worker, and the next worker answers them', async () => {
  const { app, broker, gated, finish } = await setup({ defaultQueue: 'jobs' })
  finish()
  const first = await app.worker()
  const waiting = app.result('later').get()
  expect(await (await gated.delay()).get()).toBe('done')
  await first.stop()
  expect([first.isReady, broker.state]).toEqual([false, 'open'])
  expect(await first.metrics()).toMatch(/^celeriac_\w+\{.*outcome="succeeded".*\} 1$/m)
  await gated.applyAsync({ taskId: 'later' })
  expect((await app.worker()).isReady).toBe(true)
  expect(await waiting).toBe('done')
})

test('stopping the application lets a running task finish, and no listener is added to the process', async () => {
  const { app, gated, finish } = await setup()
  const countListeners = () => process.eventNames().map((name) => [name, process.listenerCount(name)])
  const before = countListeners()
  const worker = await app.worker({ concurrency: 1 })
  expect(countListeners()).toEqual(before)
  const [running, waiting] = [await gated.delay(), await gated.delay()]
  await expect.poll(() => worker.counts().active).toBe(1)
  const stopping = app.stop()
  await expect.poll(() => worker.isReady).toBe(false)
  finish()
  await stopping
  await worker.stopped
  expect([await running.status(), await waiting.status()]).toEqual(['SUCCESS', 'PENDING'])
})

test.each(['abort', 'timeout'])('a task that is cut off by an %s returns to its queue', async (how) => {
  const { app, broker, gated } = await setup()
  const worker = await app.worker(how === 'timeout' ? { drainTimeout: 0 } : {})
  await gated.delay()
  await expect.poll(() => worker.counts().active).toBe(1)
  await Promise.all([worker.stop(), how === 'abort' && worker.abort()])
  expect(await broker.depths(['celery'])).toEqual([{ queue: 'celery', messages: 1, consumers: 0 }])
})

test('a worker that is still starting is stopped with the application', async () => {
  const { app } = await setup()
  const starting = app.worker()
  await app.stop()
  expect((await starting).isReady).toBe(false)
})

test('the remote shutdown command stops only the worker', async () => {
  const { app, gated } = await setup()
  const worker = await app.worker({ name: 'web@here' })
  await app.control.shutdown({ destination: ['web@here'] })
  await worker.stopped
  expect(await (await gated.delay()).status()).toBe('PENDING')
})

test('isolated tasks without a module, and invalid options, are refused', async () => {
  const { app } = await setup()
  await expect(app.worker({ queue: 'jobs' })).rejects.toMatchObject({ code: 'CONFIG_INVALID' })
  await expect(app.worker({ concurrency: 0 })).rejects.toMatchObject({ code: 'CONFIG_INVALID' })
  app.task('crunch', none, () => null, { isolation: 'thread' })
  await expect(app.worker()).rejects.toThrow(/\(crunch\); pass the module .* app\.worker\(\{ module \}\)/)
})
