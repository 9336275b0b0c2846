import { expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { useTestRabbit, useTestRedis } from '@celeriac/testkit'
import { Celeriac, MemoryBackend } from '../../src/index.ts'
import { testedApp } from '../testing/production-app.ts'

const waiting = { timeout: 30_000 }

test('a pause holds for a later worker, and a removed call ends as revoked long before it is due', async () => {
  const redis = await useTestRedis()
  onTestFinished(() => redis.close())
  const app = new Celeriac({ broker: `${redis.url}?global_keyprefix=${redis.keyPrefix}` })
  onTestFinished(() => app.stop())
  const ran: string[] = []
  const note = app.task('note', z.tuple([z.string()]), ([text]) => void ran.push(text))
  const queue = app.queue('celery')
  const first = await app.worker()
  const later = await note.applyAsync({ args: ['removed'], countdown: 3_600 })
  await queue.pause()
  await note.delay('kept')
  await first.stop()
  await app.worker({ queueConcurrency: { celery: 1 } })
  expect(await queue.counts()).toEqual({ waiting: 1, delayed: 1, limited: 0, running: 0, isPaused: true })
  await queue.remove(later.id)
  await queue.resume()
  await expect(later.get({ timeout: 30 })).rejects.toMatchObject({ name: 'TaskRevokedError' })
  await expect.poll(() => ran, waiting).toEqual(['kept'])
  expect(await queue.counts()).toEqual({ waiting: 0, delayed: 0, limited: 0, running: 0, isPaused: false })
})

test('on RabbitMQ a pause outlasts the process that made it', async () => {
  const rabbit = await useTestRabbit()
  onTestFinished(() => rabbit.close())
  const options = { broker: rabbit.url, prefix: rabbit.topology.prefix, backend: new MemoryBackend() }
  const [admin, app] = [new Celeriac({ ...options, backend: 'disabled://' }), new Celeriac(options)]
  onTestFinished(() => app.stop())
  const one = app.task('one', z.tuple([]), () => 1)
  await admin.queue().pause()
  await admin.stop()
  await app.worker()
  const result = await one.delay()
  expect(await app.queue().counts()).toMatchObject({ waiting: 1, delayed: null, isPaused: true })
  await app.queue().resume()
  expect(await result.get({ timeout: 30 })).toBe(1)
})

test('the test kit counts, pauses and removes in the same way', async () => {
  const { app, queue: kit } = await testedApp({})
  const ran: string[] = []
  const note = app.task('note', z.tuple([z.string()]), ([text]) => void ran.push(text))
  const queue = app.queue('celery')
  await queue.pause()
  await note.delay('kept')
  const later = await note.applyAsync({ args: ['removed'], countdown: 3_600 })
  await kit.drain()
  expect(await queue.counts()).toEqual({ waiting: 1, delayed: 1, limited: 0, running: 0, isPaused: true })
  await queue.remove(later.id)
  await queue.resume()
  await kit.advance(1)
  expect(ran).toEqual(['kept'])
  expect(await queue.counts()).toEqual({ waiting: 0, delayed: 0, limited: 0, running: 0, isPaused: false })
})
