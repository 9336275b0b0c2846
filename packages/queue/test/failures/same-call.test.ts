import { chain, chord } from '@celeriac/tasks'
import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import '../../src/durable/handler-steps.ts'
import { flowApp } from './flow-app.ts'

const flows = {
  task: ({ job }) => job.si('a'),
  chain: ({ job, finish }) => chain(job.si('a'), job.si('b'), finish.s()),
  chord: ({ job, finish }) => chain(chord([job.si('a'), job.si('b')], finish.s()), finish.s()),
  'chain before a chord': ({ job, finish }) => chain(job.si('a'), chord([job.si('b')], finish.s())),
}

it.each([
  ['task', 'A'],
  ['chain', 'B'],
  ['chord', ['A', 'B']],
  ['chain before a chord', ['B']],
])('follows the retries of a %s to its result, also if it replaces a call', async (kind, result) => {
  const served = await flowApp()
  const { app, broken, pass, retryAll, startWorker } = served
  const outer = app.task('outer', z.tuple([]), (_, context) => context.replace(flows[kind](served)))
  await startWorker()
  broken.add('a')
  const handles = [await app.apply(flows[kind](served)), await outer.delay()]
  const follow = () => Promise.all(handles.map(async (each) => (await each.followRetries()).meta()))
  await pass(500)
  await retryAll()
  expect(await follow()).toMatchObject([{ status: 'FAILURE' }, { status: 'FAILURE' }])
  broken.clear()
  await retryAll()
  expect(await follow()).toMatchObject([{ result }, { result }])
  expect(await handles[0].status()).toBe('FAILURE')
  let found = await app.findCall(handles[1].id)
  while (found.retriedAs !== null) found = await app.findCall(found.retriedAs)
  expect(found.id).toBe((await handles[1].followRetries()).id)
})

it('follows each call of a reused id to its own retry', async () => {
  const { job, broken, pass, retryAll, startWorker } = await flowApp()
  await startWorker()
  broken.add('a').add('b')
  const handles = [
    await job.applyAsync({ args: ['a'], taskId: 'x' }),
    await job.applyAsync({ args: ['b'], taskId: 'x' }),
  ]
  await pass(500)
  broken.clear()
  await retryAll()
  expect(await Promise.all(handles.map(async (each) => (await each.followRetries()).result()))).toEqual([
    'A',
    'B',
  ])
})

it.each([
  ['Celery', ({ app }) => app.control.broadcast('revoke', { task_id: 'x' }), []],
  ['a replacement', ({ job }) => job.applyAsync({ args: ['c'], taskId: 'x', replace: true }), ['c']],
])('a revocation of the first id by %s reaches the retry of its retry', async (_, revoke, others) => {
  const served = await flowApp()
  const { app, job, broken, ran, pass, retryAll, startWorker } = served
  await startWorker()
  broken.add('a')
  await job.applyAsync({ args: ['a'], taskId: 'x' })
  await pass(500)
  await retryAll()
  await Promise.all([app.queue('celery').pause(), pass(1_500)])
  await retryAll()
  await revoke(served)
  await Promise.all([app.queue('celery').resume(), pass(1_500)])
  await pass(1_500)
  expect(ran).toEqual(['a', 'a', ...others])
})

it('the handle of a chain revokes the renewed steps', async () => {
  const { app, job, broken, ran, pass, failures, startWorker } = await flowApp()
  await startWorker()
  broken.add('a')
  const handle = await app.apply(chain(job.si('a', 500), job.si('b')))
  await pass(1_000)
  broken.clear()
  await (await failures())[0].retry()
  await pass(200)
  await handle.revoke()
  await pass(1_000)
  expect([ran, await (await handle.followRetries()).status()]).toEqual([['a', 'a'], 'REVOKED'])
})

it.each([
  ['the application', (app) => app.result('x').revoke(), 0],
  ['Celery', (app) => app.control.broadcast('revoke', { task_id: 'x' }), 1],
])('a failed call that %s cancels is not run by a later retry', async (_, cancel, listed) => {
  const { app, job, broken, ran, pass, failures, retryAll, startWorker } = await flowApp()
  await startWorker()
  broken.add('a')
  await job.applyAsync({ args: ['a'], taskId: 'x' })
  await pass(500)
  await retryAll()
  await cancel(app)
  await pass(500)
  expect(await failures()).toHaveLength(listed)
  await retryAll()
  expect([ran, await failures()]).toEqual([['a', 'a'], []])

  await job.applyAsync({ args: ['a'], taskId: 'x' })
  await pass(500)
  await retryAll()
  expect(ran).toHaveLength(4)
})

it('keeps the time and the due time of a call whose message is withheld', async () => {
  const { app, pass, failures, startWorker } = await flowApp()
  const seen = []
  const handler = (_, { request: { headers } }) => {
    seen.push([headers.celeriac_due, headers.celeriac_call.split(' ')[0]])
    throw new Error('no')
  }
  app.task('daily', z.tuple([]), handler, { sensitive: true, schedule: { every: 100 } })
  await startWorker()
  await pass(105_000, 5_000)
  await (await failures())[0].retry({ args: [] })
  await pass(500)
  expect(seen).toEqual([[expect.stringMatching(/^2023/), expect.any(String)], seen[0]])
})

describe.each([
  ['its handle', ({ first }) => first.revoke({ terminate: true })],
  ['Celery', ({ app }) => app.control.broadcast('revoke', { task_id: 'x', terminate: true })],
])('a revocation of the first id by %s', (_, revoke) => {
  it.each([
    ['runs', (ctx, { work }) => ctx.step('work', () => work(2_000))],
    ['sleeps', (ctx) => ctx.sleep('pause', 2)],
    ['is delayed', (ctx) => ctx.request.retries > 0 || ctx.retry({ countdown: 2 })],
    ['has replaced itself', (ctx, { job }) => ctx.replace(chain(job.si('a', 2_000), job.si('after')))],
  ])('stops a retry that %s', async (_state, wait) => {
    const served = await flowApp()
    const { app, ran, pass, retryAll, startWorker } = served
    const handler = async (_args, ctx) => {
      if (ctx.request.id === 'x') throw new Error('no')
      await wait(ctx, served)
      await ctx.step('after', () => ran.push('after'))
    }
    const flow = app.task('flow', z.tuple([]), handler, { durable: true })
    await startWorker()
    const first = await flow.applyAsync({ taskId: 'x' })
    await pass(500)
    await retryAll()
    await Promise.all([revoke({ app, first }), pass(5_000, 250)])
    expect([ran.includes('after'), await (await first.followRetries()).status()]).toEqual([false, 'REVOKED'])
  })
})
