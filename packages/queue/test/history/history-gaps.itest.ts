import { systemClock } from '@celeriac/runtime'
import { chain } from '@celeriac/tasks'
import { createTestDatabase } from '@celeriac/testkit'
import pg from 'pg'
import { expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { recordedApp } from './recorded-app.ts'

test('calls from an outbox, a chain or a handler are neither recorded nor stored as PENDING while they wait', async () => {
  const database = await createTestDatabase({ isMigrated: false })
  onTestFinished(() => database.drop())
  const { app, broker, heard, startWorker, until } = await recordedApp({
    outbox: database.url,
    trackPending: true,
    // The relay polls by this clock.
    clock: systemClock,
  })
  const tx = new pg.Client(database.url)
  await tx.connect()
  onTestFinished(() => tx.end())
  const later = app.task('later', z.tuple([]), () => null, { queue: 'later' })
  const parent = app.task('parent', z.tuple([]), async () => (await later.delay()).id)
  const worker = await startWorker()

  await tx.query('begin')
  const relayed = await later.applyAsync({ tx })
  await tx.query('commit')
  const chained = await app.apply(chain(parent.si(), later.si()))
  const ids = [relayed.id, chained.id, await chained.parent.get()]
  await expect.poll(() => broker.depths(['later'])).toMatchObject([{ messages: 3 }])
  // A worker sends its records when it stops, and a caller sends them in order.
  await worker.stop()
  const direct = await later.delay()
  await until(direct, 'waiting')

  expect.soft(heard.records.filter(({ id }) => ids.includes(id))).toEqual([])
  const stored = await (await app.forWorker()).backend.find([...ids, direct.id])
  expect([...stored.keys()]).toEqual([direct.id])

  const next = await startWorker(['later'])
  await Promise.all(ids.map((id) => app.result(id).get()))
  await next.stop()
  for (const id of ids) await until({ id }, 'succeeded')
})
