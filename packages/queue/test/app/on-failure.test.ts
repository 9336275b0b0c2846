import { Celeriac, Reject } from '@celeriac/tasks'
import { expect, it, onTestFinished } from 'vitest'
import { z } from 'zod'
import { createTestQueue } from '../../src/testing/index.ts'
import { limitedApp } from '../limits/limited-app.ts'

const schema = z.object({ id: z.string(), count: z.int().positive().default(1) })
const raise = () => Promise.reject(Object.assign(new RangeError('no'), { code: 'E1' }))

async function setup(handler, options = {}) {
  const app = new Celeriac({ broker: 'memory://' })
  const heard: unknown[] = []
  const onFailure = ({ id }, { name, code }) => void heard.push([id, name, code].join(' ').trim())
  const task = app.task('task', schema, (_, ctx) => handler(ctx, queue), { onFailure, ...options })
  const queue = await createTestQueue(app)
  onTestFinished(() => queue.stop())
  return { app, task, queue, heard }
}

it.each([
  ['RangeError E1', raise, {}],
  ['RangeError E1', raise, { retryFor: [RangeError], ignoreResult: true }],
  ['RangeError E1', (ctx) => ctx.step('a', raise, { retries: 1 }), { durable: true }],
  ['MaxRetriesExceededError', (ctx) => ctx.retry(), {}],
  ['TimeLimitExceeded', (_, queue) => queue.sleep(9), { timeLimit: 1 }],
  ['Reject', () => Promise.reject(new Reject('no', false)), {}],
  ['BROKER_MESSAGE_UNENCODABLE', () => new Map(), {}],
])('runs once after the last attempt, with %s', async (error, handler, options) => {
  const { task, queue, heard } = await setup(handler, options)
  await task.delay({ id: 'a' })
  await queue.drain()
  expect(heard).toEqual([`a ${error}`])
})

it.each([{}, { concurrency: { max: 1 } }])(
  'gets only the valid fields of an invalid call: %j',
  async (options) => {
    const heard: unknown[] = []
    const onFailure = (args, error) => (heard.push(args.id, error.name), heard.push(args.count))
    const { app, queue } = await setup(raise, { ...options, onFailure })
    await app.sendTask('task', [], { id: 'a', count: -1 })
    await queue.drain()
    expect(heard).toEqual(['a', 'ValidationError'])
  },
)

it.each([{ unique: { for: 0, key: () => 1 } }, { debounce: { wait: 1, key: () => 1 } }])(
  'runs neither for merged calls nor for revoked ones: %j',
  async (options) => {
    const { task, queue, heard } = await setup((_, kit) => kit.sleep(5).then(raise), options)
    const results = [await task.delay({ id: 'a' }), await task.delay({ id: 'b' })]
    await (await task.applyAsync({ kwargs: { id: 'c' }, countdown: 60 })).revoke()
    await queue.drain()
    expect(await Promise.all(results.map((each) => each.status()))).toEqual(['FAILURE', 'FAILURE'])
    expect(heard).toEqual([`${options.unique ? 'a' : 'b'} RangeError E1`])
  },
)

it('gets the input that a durable call has kept, and has ended when the test reads the result', async () => {
  const { app, heard } = await setup(raise)
  const handler = ({ ref }, ctx) => (heard.push(ref), ctx.sleep('pause', 1).then(raise))
  const onFailure = async ({ ref }) => heard.push(await new Promise((resolve) => setImmediate(resolve, ref)))
  const flow = app.task('flow', z.object({ ref: z.number().default(Math.random) }), handler, {
    durable: true,
    onFailure,
  })
  await expect((await flow.delay()).get()).rejects.toThrow('no')
  expect(heard).toEqual(Array(3).fill(heard[0]))
})

it.each([
  ['onFailure failed', raise],
  ['has not ended in 60 seconds', () => new Promise(() => {})],
])('logs "%s", and lists the failure all the same', async (message, onFailure) => {
  const { app, startWorker, pass, logs } = await limitedApp()
  const task = app.task('task', schema, raise, { onFailure })
  await startWorker()
  await task.delay({ id: 'a' })
  await pass(61_000, 10_000)
  expect(logs.filter(({ msg }) => msg.includes(message))).toHaveLength(1)
  expect((await app.failures().next()).value.error.message).toBe('no')
})

it.each([{}, { unique: { for: 0 } }, { durable: true }])(
  'runs again, without the handler, if its worker dies: %j',
  async (options) => {
    const { app, startWorker, pass } = await limitedApp()
    const ran: string[] = []
    const onFailure = () => (ran.push('hook') === 2 ? new Promise(() => {}) : null)
    const task = app.task('task', schema, () => (ran.push('handler'), raise()), { ...options, onFailure })
    const { worker, broker } = await startWorker()
    await task.delay({ id: 'a' })
    await expect.poll(() => ran.length, { timeout: 60_000 }).toBe(2)
    await broker.stop()
    await worker.abort()
    await startWorker()
    await pass(40_000, 2_000)
    expect(ran).toEqual(['handler', 'hook', 'hook'])
  },
)
