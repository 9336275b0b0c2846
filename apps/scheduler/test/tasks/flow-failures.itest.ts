import { historyQueue } from '@celeriac/broker'
import { silentLogger } from '@celeriac/runtime'
import { Celeriac, chord } from '@celeriac/queue'
import { expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { readRecords } from '../../../../packages/task-history/src/record-reports.ts'
import { startApi } from '../api/api-harness.ts'

const patience = { timeout: 20_000 }

test('a replaced task fails with its chord, and its retry runs only the failed member and the body', async () => {
  const api = await startApi()
  const { broker, deps } = api
  const app = new Celeriac({ broker, backend: 'memory://', logger: silentLogger() })
  onTestFinished(() => app.stop().then(() => api.close()))
  const queue = historyQueue(deps.topology)
  await broker.declare({ queues: [queue] })
  const reports = []
  const onDelivery = (delivery) => reports.push(...readRecords(delivery).reports)
  await broker.consume({ queue: queue.name, prefetch: 0, noAck: true, onDelivery })
  const listFailed = async () => {
    await deps.history.recordCalls(reports.splice(0))
    const { items } = (await api.call('GET', '/api/v1/task-calls?state=failed&retried=false')).body
    return items.map(({ name }) => name).toSorted()
  }
  const [ran, finished] = [[], []]
  const part = app.task('part', z.tuple([z.number()]), ([n]) =>
    ran.push(n) === 2 ? Promise.reject(new Error('no')) : n,
  )
  const finish = app.task('finish', z.tuple([z.any()]), ([values]) => finished.push(values))
  const sync = app.task('sync', z.tuple([]), (_, context) =>
    context.replace(chord([part.s(1), part.s(2)], finish.s())),
  )
  await app.worker()
  const { id } = await sync.delay()
  await expect.poll(listFailed, patience).toEqual(['part', 'sync'])

  const { body } = await api.call('POST', `/api/v1/task-calls/${id}/retry`, {
    type: 'application/json',
    body: '{}',
  })
  expect(body).toMatchObject({ id, outcome: 'retried' })
  await expect.poll(() => finished, patience).toEqual([[1, 2]])
  expect([ran, await listFailed()]).toEqual([[1, 2, 2], []])
  await expect.poll(async () => (await app.failures().next()).done, patience).toBe(true)
})
