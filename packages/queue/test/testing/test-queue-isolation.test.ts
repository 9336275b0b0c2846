import { expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { Celeriac } from '../../src/index.ts'
import { createTestQueue } from '../../src/testing/index.ts'
import { listenAsProduction, testedApp } from './production-app.ts'

const none = z.tuple([])

test('a new test queue starts empty, and a handler of the old one cannot reach it', async () => {
  const { app, queue: old } = await testedApp()
  const once = app.task('once', none, () => 1, { unique: { for: 3_600 } })
  let resume = () => {}
  let late: Promise<unknown> = Promise.resolve()
  const linger = app.task('linger', none, () => {
    late = new Promise<void>((resolve) => (resume = resolve)).then(() => once.delay())
    return late
  })
  const { id } = await old.run(once, [])
  old.stub('python')
  await linger.delay()
  await old.advance(0, { wait: false })
  await app.sendTask('python')

  const queue = await createTestQueue(app)
  onTestFinished(() => queue.stop())
  resume()
  await expect(late).rejects.toThrow()
  expect([queue.enqueued(), queue.attempts(), await app.result(id).meta()]).toEqual([[], [], null])
  expect((await queue.run(once, [])).result).toBe(1)
  await app.sendTask('python')
  expect(await queue.drain()).toEqual([])
  await expect(old.drain()).rejects.toThrow('the test queue has stopped')
})

test('after a stop the application reaches no server, until it is restored', async () => {
  const production = await listenAsProduction()
  const app = new Celeriac({
    broker: `amqp://${production.address}`,
    backend: `redis://${production.address}`,
  })
  const queue = await createTestQueue(app)
  await queue.stop()
  await expect(app.sendTask('late')).rejects.toThrow('the test queue has stopped')
  await expect(app.control.ping()).rejects.toThrow('the test queue has stopped')
  expect(production.connections).toBe(0)
  await queue.restore()
  await expect(app.start()).rejects.toMatchObject({ code: 'STORE_UNAVAILABLE' })
  await app.stop()
  expect(production.connections).toBeGreaterThan(0)
})

test('the code under test may start a worker and stop the application', async () => {
  const { app, queue } = await testedApp()
  const task = app.task('task', none, () => 1)
  const worker = await app.worker()
  const result = await task.delay()
  await worker.stop()
  await app.stop()
  expect(queue.enqueued()).toHaveLength(1)
  expect(await result.get()).toBe(1)
})

test("the worker's hooks run unless they are turned off", async () => {
  const { app } = await testedApp()
  const seen: string[] = []
  app.use({ onWorkerStart: () => seen.push('start'), onWorkerStop: () => seen.push('stop') })
  await createTestQueue(app)
  await (await createTestQueue(app, { hooks: false })).stop()
  expect(seen).toEqual(['start', 'stop'])
  app.use({ onWorkerStart: () => Promise.reject(new Error('no database')) })
  await expect(createTestQueue(app)).rejects.toThrow('no database')
  await expect(app.sendTask('late')).rejects.toThrow('the test queue has stopped')
})

test('invalid input is refused', async () => {
  const { app, queue } = await testedApp()
  await expect(createTestQueue({})).rejects.toThrow('takes a Celeriac application')
  await expect(createTestQueue(app, { concurency: 1 })).rejects.toMatchObject({ code: 'CONFIG_INVALID' })
  await expect(queue.advance(-1)).rejects.toThrow('a number of seconds')
  await expect(queue.advance(1, { waits: false })).rejects.toThrow('did you mean wait?')
  const { error } = await queue.run(
    app.task('nested', none, () => queue.drain()),
    [],
  )
  expect(String(error)).toContain('a handler cannot call')
})
