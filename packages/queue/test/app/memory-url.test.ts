import { silentLogger } from '@celeriac/runtime'
import { expect, onTestFinished, test, vi } from 'vitest'
import { z } from 'zod'
import { Celeriac, chain, chord } from '../../src/index.ts'

function setup() {
  const warnings: unknown[] = []
  const logger = Object.assign(silentLogger().child({}), {
    warn: (text: unknown) => void warnings.push(text),
  })
  const app = new Celeriac({ broker: 'memory://', logger })
  onTestFinished(() => app.stop())
  const add = app.task('add', z.tuple([z.number(), z.number()]), ([x, y]) => x + y)
  return { app, add, warnings }
}

test('results, retries, delays and canvas need no server, even if the environment names a database', async () => {
  vi.stubEnv('CELERIAC_DATABASE_URL', 'not a database')
  onTestFinished(() => void vi.unstubAllEnvs())
  const { app, add } = setup()
  const join = app.task('join', z.tuple([z.array(z.number())]), ([parts]) => parts.join())
  const flaky = app.task('flaky', z.tuple([]), (_, ctx) =>
    ctx.request.retries === 0 ? ctx.retry({ countdown: 0.01 }) : ctx.request.retries,
  )
  await app.worker()
  const results = [
    await flaky.delay(),
    await add.applyAsync({ args: [2, 3], countdown: 0.01 }),
    await app.apply(chain(add.s(1, 1), add.s(10))),
    await app.apply(chord([add.s(1, 2), add.s(3, 4)], join.s())),
  ]
  expect(await Promise.all(results.map((result) => result.get()))).toEqual([1, 5, 12, '3,7'])
})

test('limits and order hold across the workers of the application', async () => {
  const { app } = setup()
  const seen: number[] = []
  const step = app.task(
    'step',
    z.tuple([z.number()]),
    async ([n]) => {
      seen.push(n)
      await new Promise(setImmediate)
      seen.push(-n)
    },
    { concurrency: { max: 1, ordered: true } },
  )
  await Promise.all([app.worker(), app.worker()])
  for (const result of await app.applyMany([1, 2, 3].map((n) => step.s(n)))) await result.get()
  expect(seen).toEqual([1, -1, 2, -2, 3, -3])
})

test('calls belong to one application and outlast its stop, and it warns once that they are not stored', async () => {
  const { app, add, warnings } = setup()
  const result = await add.delay(2, 3)
  expect(await setup().app.purge()).toBe(0)
  await app.stop()
  await app.worker()
  expect(await result.get()).toBe(5)
  expect(warnings).toEqual([expect.stringContaining('nothing survives this process')])
})

test('options that reach beyond the process are refused', async () => {
  expect(() => new Celeriac({ broker: 'memory://other' })).toThrow('nothing may follow memory://')
  expect(() => new Celeriac({ broker: 'memory://', outbox: 'postgres://127.0.0.1:22400/shop' })).toThrow(
    'would lose committed calls',
  )
  await expect(setup().app.worker({ isolation: 'thread', module: 'tasks.mjs' })).rejects.toThrow(
    'cannot reach memory://',
  )
})

test('on RabbitMQ, the default backend does not depend on the environment of each process', async () => {
  vi.stubEnv('CELERIAC_DATABASE_URL', 'postgres://127.0.0.1:1/platform')
  onTestFinished(() => void vi.unstubAllEnvs())
  const app = new Celeriac({ broker: 'amqp://127.0.0.1:1' })
  expect((await app.forWorker()).backend.name).toBe('rpc')
})
