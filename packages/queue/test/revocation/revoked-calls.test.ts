import { chain } from '@celeriac/tasks'
import { expect, onTestFinished, test, vi } from 'vitest'
import { z } from 'zod'
import { createTestQueue } from '../../src/testing/index.ts'
import { servedApp } from '../app/served-app.ts'
import { notingApp } from './deployments.ts'

async function inKit() {
  const noting = notingApp({ broker: 'redis://localhost' })
  const queue = await createTestQueue(noting.app)
  onTestFinished(() => queue.stop())
  return { ...noting, queue }
}

test('a revocation outlasts the results and the worker that heard it', async () => {
  const { app, clock, startWorker } = await servedApp()
  const handler = vi.fn<() => void>()
  const result = await app.task('t', z.tuple([]), handler).delay()
  await result.revoke()
  clock.advance(3 * 86_400_000)
  await (await app.forWorker()).backend.removeExpired()

  await startWorker()

  await expect(result.get()).rejects.toThrow('revoked')
  expect(handler).not.toHaveBeenCalled()
})

test('a revocation is deleted after revocationExpires', async () => {
  const { app, clock, startWorker } = await servedApp({ revocationExpires: 60 })
  const task = app.task('t', z.tuple([]), () => 'ran')
  const [old, recent] = [await task.delay(), await task.delay()]
  await app.control.revoke(old.id)
  clock.advance(2_000)
  await app.control.revoke(recent.id)
  clock.advance(59_000)
  // Each write deletes the expired revocations.
  await app.control.revoke('another')

  await startWorker()

  expect(await old.get()).toBe('ran')
  await expect(recent.get()).rejects.toThrow('revoked')
})

test('a revocation that cannot be stored rejects, and still reaches the running workers', async () => {
  const { app, startWorker } = await servedApp()
  const worker = await startWorker()
  const { backend } = await app.forWorker()
  backend.openRevocations = () => ({ add: () => Promise.reject(new Error('the store is down')) })

  await expect(app.control.revoke('album')).rejects.toMatchObject({ code: 'STORE_UNAVAILABLE' })

  const answers = await app.control.inspect.revoked({ destination: [worker.nodeName] })
  expect(answers.get(worker.nodeName)).toEqual(['album'])
})

test('a revocation holds when more are stored than a worker remembers', async () => {
  const { app, startWorker } = await servedApp()
  const task = app.task('t', z.tuple([]), () => 'ran')
  const [revoked, other] = [await task.delay(), await task.delay()]
  const store = (await app.forWorker()).backend.openRevocations({ prefix: '', keepMs: null })
  await store.add(Array.from({ length: 50_000 }, (_, n) => ({ id: `old-${n}`, at: 1, isReplaced: false })))
  await revoked.revoke()

  await startWorker()

  await expect(revoked.get()).rejects.toThrow('revoked')
  expect(await other.get()).toBe('ran')
})

test('a revocation that was only broadcast is stored by the worker that hears it', async () => {
  const { app, startWorker } = await servedApp()
  const result = await app.task('t', z.tuple([]), () => 'ran').delay()
  const witness = await startWorker(['other'])
  await app.control.request('revoke', { task_id: result.id }, { destination: [witness.nodeName] })
  await witness.stop()

  await startWorker()

  await expect(result.get()).rejects.toThrow('revoked')
})

test('a revocation covers the calls before it and not those after it, within one millisecond', async () => {
  const { note, ran, queue } = await inKit()
  for (const text of ['first', 'second'])
    await (await note.applyAsync({ args: [text], taskId: 'album', countdown: 2 })).revoke()
  await note.applyAsync({ args: ['third'], taskId: 'album', countdown: 2 })

  await queue.drain()

  expect(ran).toEqual(['third'])
})

test('a call under a revoked id keeps running through a retry and a replacement of its task', async () => {
  const { app, note, queue } = await inKit()
  const task = app.task('t', z.tuple([]), (_, context) =>
    context.request.retries === 0 ? context.retry({ countdown: 1 }) : context.replace(note.si('done')),
  )
  await app.control.revoke('album')
  const result = await task.applyAsync({ taskId: 'album' })

  await queue.drain()

  expect(await result.get()).toBe('done')
})

test.each([10, 60, 120])(
  'a call that was due in %i seconds leaves no trace once replaced',
  async (countdown) => {
    const { note, ran, queue } = await inKit()
    await note.applyAsync({ args: ['same'], taskId: 'album', countdown })
    const result = await note.applyAsync({ args: ['same'], taskId: 'album', countdown: 60, replace: true })

    await queue.advance(59)
    expect([ran, await result.status()]).toEqual([[], 'PENDING'])
    await queue.drain()

    expect([ran, await result.status()]).toEqual([['same'], 'SUCCESS'])
  },
)

test('a replacing call has its own result after the id has ended, and can be revoked', async () => {
  const { note, ran, queue } = await inKit()
  await (await note.applyAsync({ args: ['old'], taskId: 'album' })).get()
  expect(await (await note.applyAsync({ args: ['new'], taskId: 'album', replace: true })).get()).toBe('new')

  const last = await note.applyAsync({ args: ['last'], taskId: 'album', replace: true })
  await last.revoke()
  await queue.drain()

  expect([ran, await last.status()]).toEqual([['old', 'new'], 'REVOKED'])
})

test('replace is refused without an id, for a chain, and in a transaction', async () => {
  const { app, note } = await inKit()
  await expect(note.applyAsync({ args: ['a'], replace: true })).rejects.toThrow('needs a taskId')
  const steps = chain(note.si('a'), note.si('b'))
  await expect(app.apply(steps, { taskId: 'a', replace: true })).rejects.toThrow('single task')
  await expect(note.applyAsync({ args: ['a'], taskId: 'a', replace: true, tx: {} })).rejects.toThrow(/tx/)
})

test.each([
  [{}, 0, false],
  [{}, 3, true],
  [{ revocationExpires: null }, 0, true],
])(
  'with %j and a backlog of %i, a replacement is still stored after two weeks: %s',
  async (options, backlog, isKept) => {
    const { app, clock } = await servedApp(options)
    for (const taskId of ['old', 'middle', 'new']) {
      await app.sendTask('t', [], {}, { taskId, replace: true, queue: backlog > 0 ? 'celery' : 'other' })
      await new Promise(setImmediate)
      clock.advance(8 * 86_400_000)
    }
    const store = (await app.forWorker()).backend.openRevocations({ prefix: '', keepMs: null })
    expect((await store.find('old')) !== null).toBe(isKept)
    expect(await store.find('middle')).not.toBeNull()
  },
)
