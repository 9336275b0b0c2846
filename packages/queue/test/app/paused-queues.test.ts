import { expect, test } from 'vitest'
import { z } from 'zod'
import { pauseMarker } from '../../src/control/queue-handle.ts'
import { testedApp } from '../testing/production-app.ts'
import { servedApp } from './served-app.ts'

const lifetimes = [{ expiresMs: 500 }, { isAutoDelete: true }]

test.each(lifetimes)('a pause keeps the calls of a queue with %o, and starts none', async (lifetime) => {
  const { app, broker, clock, logs, startWorker } = await servedApp({
    queues: [{ name: 'work', ...lifetime }],
  })
  const ran = []
  const note = app.task('note', z.tuple([z.int()]), ([n]) => void ran.push(n), { queue: 'work' })
  await startWorker(['work'])
  const marker = pauseMarker('work', '')
  const tellWorker = () => app.control.request('read_pause', { queue: 'work' }, { limit: 1 })
  await broker.declare({ queues: [{ name: marker, type: 'classic' }] })
  await tellWorker()
  expect(logs).toMatchObject([{ queue: 'work' }])
  expect(await broker.depths(['work'])).toHaveLength(1)
  for (const n of [1, 2, 3]) await note.delay(n)
  clock.advance(1_000)
  await tellWorker()
  expect(ran).toEqual([])
  await broker.deleteQueue(marker)
  await tellWorker()
  await expect.poll(() => ran, { timeout: 10_000 }).toEqual([1, 2, 3])
})

test('the test kit drains beside such a paused queue', { timeout: 20_000 }, async () => {
  const { app, queue: kit } = await testedApp({ queues: [{ name: 'work', expiresMs: 60_000 }] })
  const ran = []
  const note = app.task('note', z.tuple([z.int()]), ([n]) => void ran.push(n), { queue: 'work' })
  await app.queue('work').pause()
  await note.delay(1)
  await kit.drain()
  expect(ran).toEqual([])
  await app.queue('work').resume()
  await kit.drain()
  expect(ran).toEqual([1])
})
