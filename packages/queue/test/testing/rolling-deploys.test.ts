import { chain, chord } from '@celeriac/tasks'
import { expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { createTestQueue } from '../../src/testing/index.ts'
import { memoryApp } from '../app/memory-app.ts'
import { servedApp } from '../app/served-app.ts'
import { notingApp } from '../revocation/deployments.ts'

async function inKit(options = {}) {
  const noting = notingApp({ broker: 'redis://localhost', ...options })
  const queue = await createTestQueue(noting.app)
  onTestFinished(() => queue.stop())
  return { ...noting, queue }
}

test('a call with arguments of a newer version waits for it, and fails when its time is over', async () => {
  const { app, queue } = await inKit({ waitForNewerWorker: 60 })
  const [early, late] = [await app.sendTask('note', [1]), await app.sendTask('note', ['a'], { extra: 1 })]
  await queue.advance(59)
  expect([await early.status(), await late.status()]).toEqual(['PENDING', 'PENDING'])

  await queue.advance(10)

  expect([await early.status(), await late.status()]).toEqual(['FAILURE', 'FAILURE'])
})

test("a handler's own TypeError does not wait for a newer worker", async () => {
  const { app, queue } = await inKit({ waitForNewerWorker: 60 })
  const result = await app.task('t', z.tuple([]), () => Promise.reject(new TypeError('bug'))).delay()
  await queue.advance(1)
  expect(await result.status()).toBe('FAILURE')
})

test('an unknown call runs once a worker declares its task', async () => {
  const { app, clock, logs, startWorker } = await servedApp({ waitForNewerWorker: 60 })
  await startWorker()
  const result = await app.sendTask('new')
  await expect.poll(() => JSON.stringify(logs)).toContain('waits for a newer worker')

  app.task('new', z.tuple([]), () => 'ran')

  await expect.poll(() => (clock.advance(1_000), result.status())).toBe('SUCCESS')
})

test('later steps, callbacks and chord bodies carry their declared queue', async () => {
  const { app, takeCall } = await memoryApp()
  const node = app.task('node', z.tuple([]), () => null, { queue: 'node' })
  const python = app.signature('python')
  await app.apply(chain(python, node.si(), node.si().set({ queue: 'chosen' })))
  expect((await takeCall()).chain.map(({ options }) => options.queue)).toEqual(['chosen', 'node'])
  await app.apply(python, { link: node.si() })
  expect((await takeCall()).callbacks[0].options.queue).toBe('node')
  await app.apply(chord([python, python], node.si()))
  expect((await takeCall()).chord.options.queue).toBe('node')
})

test.each([
  ['redis://localhost', ['0', '3', '9']],
  ['amqp://localhost', ['9', '3', '0']],
])('the test queue orders priorities as %s does', async (broker, order) => {
  const { note, ran, queue } = await inKit({
    broker,
    queues: broker.startsWith('amqp') ? [{ name: 'celery', maxPriority: 9 }] : [],
  })
  for (const priority of [3, 0, 9]) await note.applyAsync({ args: [`${priority}`], priority })
  await queue.drain()
  expect(ran).toEqual(order)
})

test('progress does not repeat the children, and the result lists them', async () => {
  const { app, note, queue } = await inKit()
  const task = app.task('t', z.tuple([]), async (_, context) => {
    await note.delay('child')
    await context.updateState('PROGRESS', { done: 1 })
    return (await app.result(context.request.id).meta()).children.length
  })
  const result = await task.delay()
  await queue.drain()
  expect([await result.get(), (await result.children()).length]).toEqual([0, 1])
})

test('a huge error is cut, and keeps its beginning and its frames', async () => {
  const { app } = await inKit()
  const result = await app.task('t', z.tuple([]), () => Promise.reject(new Error('x'.repeat(1e6)))).delay()
  const error = await result.get({ propagate: false })
  expect(Math.max(error.message.length, error.traceback.length)).toBeLessThanOrEqual(65_536)
  expect(error.traceback).toMatch(/^Error: xxx.*left out[^]*rolling-deploys/)
})
