import { chain, Celeriac } from '@celeriac/tasks'
import { createTestQueue } from '../../src/testing/index.ts'
import { expect, it, onTestFinished } from 'vitest'
import { z } from 'zod'
import { flowApp, listFailures } from '../failures/flow-app.ts'

const schema = z.object({ team: z.string(), ms: z.number().default(0) })
const tags = ({ team }) => [`team:${team}`]
const fail = () => Promise.reject(new Error('no'))

it('follows a plain call without options from its queue to its end', async () => {
  const { app, job, broken, clock, startWorker, pass, retryAll, failures } = await flowApp()
  const [first, second] = [await job.delay('a', 1_000), await job.delay('b')]
  const later = await job.applyAsync({ args: ['c'], countdown: 60 })
  const dueAt = new Date(clock.now() + 60_000)
  const queued = { state: 'queued', isCertain: true, task: 'job', queue: 'celery', retries: 0, tags: [] }
  expect(await app.findCall(first.id)).toMatchObject({ ...queued, input: ['a', 1_000] })
  expect(await app.findCall(later.id)).toMatchObject({ ...queued, state: 'delayed', dueAt })
  for (const id of ['nobody', 'a\0b', 'é'.repeat(500)])
    expect(await app.findCall(id)).toMatchObject({ state: 'unknown', isCertain: true, input: null })
  broken.add('b')
  await startWorker(1)
  await pass(100)
  expect(await app.findCall(first.id)).toMatchObject({
    state: 'running',
    isCertain: true,
    input: ['a', 1_000],
  })
  expect(await app.findCall(second.id)).toMatchObject(queued)
  await pass(1_000)
  expect(await app.findCall(first.id)).toMatchObject({ state: 'succeeded', isCertain: true, input: null })
  expect(await app.findCall(second.id)).toMatchObject({ state: 'failed', input: ['b'], retriedAs: null })
  await retryAll()
  expect(await app.findCall(second.id)).toMatchObject({
    state: 'failed',
    retriedAs: (await failures())[0].id,
  })
  await later.revoke()
  expect(await app.findCall(later.id)).toMatchObject({ state: 'revoked', input: ['c'], dueAt: null })
})

it('keeps the arguments of a tagged call after its end, also from Python and without a result', async () => {
  const { app, createApp, sendUnstamped, startWorker, pass } = await flowApp()
  const task = app.task('mail', schema, () => 1, { tags, ignoreResult: true })
  await startWorker()
  const calls = [await task.delay({ team: 'a' }), await sendUnstamped('mail', ['a'])]
  await pass(100)
  const reader = await createApp()
  const ended = { state: 'succeeded', task: 'mail', tags: ['team:a'], input: { team: 'a' } }
  for (const { id } of calls) expect(await reader.findCall(id)).toMatchObject(ended)
  await calls[0].forget()
  expect(await reader.findCall(calls[0].id)).toMatchObject({ state: 'unknown', input: null })
})

it.each([{}, { tags }])(
  'never shows one call of a reused id with the arguments of another (%#)',
  async (options) => {
    const { app, startWorker, pass } = await flowApp()
    const task = app.task('job2', schema, ({ team }) => (team === 'b' ? fail() : 1), options)
    await startWorker()
    for (const [team, state] of [
      ['a', 'succeeded'],
      ['b', 'failed'],
      ['c', 'succeeded'],
    ]) {
      await task.applyAsync({ kwargs: { team }, taskId: 'x', countdown: 2 })
      expect(await app.findCall('x')).toMatchObject({ state: 'delayed', input: { team } })
      await pass(2_500)
      const call = await app.findCall('x')
      expect([call.state, call.input ?? { team }]).toEqual([state, { team }])
    }
    for (const team of ['d', 'e'])
      await task.applyAsync({ kwargs: { team }, taskId: 'x', countdown: 9, replace: true })
    expect(await app.findCall('x')).toMatchObject({ state: 'delayed', input: { team: 'e' } })
  },
)

it('says what a call waits for, and lists the durable ones, in the test kit', async () => {
  const app = new Celeriac({ broker: 'redis://127.0.0.1:1' })
  const child = app.task('child', z.tuple([]), (_, context) =>
    context.request.retries ? 1 : context.retry({ countdown: 5 }),
  )
  const steps = async (_, context) => {
    await context.sleep('nap', 60)
    await context.call('ask', child.s())
    await context.waitFor('paid')
    await context.step('save', fail, { retries: 1, retryBackoff: 60, retryJitter: false })
  }
  const flow = app.task('flow', schema, steps, { durable: true, tags })
  const slow = app.task('slow', schema, () => 1, { rate: { limit: '1/h' } })
  const queue = await createTestQueue(app)
  onTestFinished(() => queue.restore())
  const { id } = await flow.delay({ team: 'a' })
  const last = await app.apply(chain(flow.si({ team: 'b' }), slow.si({ team: 'b' })))
  const [, limited] = [await slow.delay({ team: 'c' }), await slow.delay({ team: 'd' })]
  expect(await app.findCall(id)).toMatchObject({ state: 'queued', isCertain: true })
  await queue.advance(0)
  const dueAt = new Date(queue.now.getTime() + 60_000)
  const sleeping = {
    id,
    state: 'waiting',
    input: { team: 'a' },
    dueAt,
    waitsFor: [{ kind: 'sleep', name: 'nap', until: dueAt }],
  }
  expect(await app.findCall(id)).toMatchObject(sleeping)
  expect(await app.findCall(limited.id)).toMatchObject({
    waitsFor: [{ kind: 'limit' }],
    input: { team: 'd' },
  })
  expect((await app.findCall(last.id)).state).toBe('unknown')
  const list = async (filter) => {
    const calls = []
    for await (const call of app.waiting(filter)) calls.push(call)
    return calls
  }
  expect(await list({ tag: 'team:a' })).toMatchObject([sleeping])
  expect([(await list({ task: 'flow' })).length, await list({ task: 'slow' })]).toEqual([2, []])
  await expect(list({ tags: 'x' })).rejects.toMatchObject({ code: 'CONFIG_INVALID' })
  await queue.advance(61)
  const [{ kind, childIds }] = (await app.findCall(id)).waitsFor
  expect([kind, await app.findCall(childIds[0])]).toMatchObject(['child', { state: 'delayed', retries: 1 }])
  await queue.advance(10)
  expect(await app.findCall(id)).toMatchObject({ dueAt: null, waitsFor: [{ kind: 'event', name: 'paid' }] })
  await app.emit('paid')
  await queue.advance(1)
  expect(await app.findCall(id)).toMatchObject({ dueAt: expect.any(Date), waitsFor: [{ kind: 'step' }] })
})

it('does not call a purged call queued', async () => {
  const { app } = await flowApp()
  const { id } = await app.task('mail', schema, () => 1, { tags }).delay({ team: 'a' })
  await app.purge()
  expect(await app.findCall(id)).toMatchObject({ state: 'unknown', isCertain: false, tags: ['team:a'] })
})

it('finds failures by tag, with all their arguments, also if the schema refuses them', async () => {
  const { app, sendUnstamped, startWorker, pass } = await flowApp()
  const task = app.task(
    'sync',
    z.object({ ids: z.array(z.string()), team: z.string(), at: z.date() }),
    fail,
    { tags },
  )
  await startWorker()
  const input = { ids: Array.from({ length: 700 }, () => crypto.randomUUID()), team: 'a', at: new Date(5) }
  await task.delay(input)
  await sendUnstamped('sync', [[], 'b'])
  await pass(620_000, 20_000)
  expect(await listFailures(app, { tag: 'team:a' })).toMatchObject([{ input, tags: ['team:a'] }])
  expect(await listFailures(app, { tag: 'team:b' })).toMatchObject([{ input: { ids: [], team: 'b' } }])
  expect(await listFailures(app, { tag: 'team' })).toEqual([])
})

it.each([
  [() => JSON.parse('hunter2'), []],
  [() => Promise.reject(new Error('hunter2')), []],
  [() => ['a', 'a', '', null, 'x'.repeat(129), 'a\0', 'b'], ['a', 'b']],
  [() => 'abcdefghijk'.split(''), 'abcdefghij'.split('')],
])('runs a call whose tags are faulty, and warns once (%#)', async (faulty, kept) => {
  const { app, logs, startWorker, pass } = await flowApp()
  const task = app.task('odd', schema, () => 1, { tags: faulty })
  await startWorker()
  const [{ id }] = await app.applyMany([task.s({ team: 'a' }), task.s({ team: 'a' })])
  await pass(100)
  expect(await app.findCall(id)).toMatchObject({ state: 'succeeded', tags: kept })
  expect(logs).toMatchObject([{ task: 'odd', msg: expect.stringContaining('lacks some of its tags') }])
  expect(JSON.stringify(logs)).not.toContain('hunter2')
})

it('is not certain of an unknown id if a call may be in an outbox, or run without its message', async () => {
  const app = new Celeriac({ broker: 'redis://127.0.0.1:1', outbox: 'postgres://127.0.0.1:1/none' })
  const queue = await createTestQueue(app)
  onTestFinished(() => queue.restore())
  expect(await app.findCall('nobody')).toMatchObject({ state: 'unknown', isCertain: false })
  const { app: early, work, startWorker, pass } = await flowApp()
  const declare = (name, options) =>
    early.task(name, z.tuple([]), () => work(500), { acksLate: false, ...options })
  const [silent, tracked] = [
    await declare('silent', {}).delay(),
    await declare('tracked', { trackStarted: true }).delay(),
  ]
  await startWorker()
  await pass(100)
  expect(await early.findCall(silent.id)).toMatchObject({ state: 'unknown', isCertain: false })
  expect(await early.findCall(tracked.id)).toMatchObject({ state: 'running' })
})

it('takes a fetched call for running, without certainty, if its worker does not answer', async () => {
  const { app, job, connect, pass } = await flowApp()
  const { id } = await job.delay('a')
  await (await connect()).consume({ queue: 'celery', prefetch: 1, onDelivery: () => {} })
  await pass(100)
  let call
  void app.findCall(id).then((found) => (call = found))
  await expect.poll(() => pass(300).then(() => call)).toMatchObject({ state: 'running', isCertain: false })
})
