import { historyQueue } from '@celeriac/broker'
import { silentLogger } from '@celeriac/runtime'
import { Celeriac, chord } from '@celeriac/queue'
import { expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { markPurgedCalls } from '../../../../packages/task-history/src/purged-calls.ts'
import { readRecords } from '../../../../packages/task-history/src/record-reports.ts'
import { tokenOf } from '../api/a-token.ts'
import { startApi } from '../api/api-harness.ts'

const patience = { timeout: 20_000 }

async function setup(options = {}) {
  const api = await startApi()
  const { broker, deps } = api
  const app = new Celeriac({ broker, backend: 'memory://', logger: silentLogger(), ...options })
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
  const show = async (id, request = {}) => {
    await deps.history.recordCalls(reports.splice(0))
    return (await api.call('GET', `/api/v1/task-calls/${id}`, request)).body
  }
  return { api, app, listFailed, show }
}

test('a replaced task fails with its chord, and its retry runs only the failed member and the body', async () => {
  const { api, app, listFailed } = await setup()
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

test('a failure that the application retries counts as retried before a worker gets the retry', async () => {
  const { app, listFailed, show } = await setup()
  const task = app.task('broken', z.tuple([]), () => Promise.reject(new Error('no')))
  const worker = await app.worker()
  const { id } = await task.delay()
  await expect.poll(listFailed, patience).toEqual(['broken'])
  await worker.stop()
  const retry = await (await app.failures().next()).value.retry()
  await expect.poll(() => show(id), patience).toMatchObject({ retried_as: retry.id })
  expect(await show(retry.id)).toMatchObject({ state: 'waiting', retry_of: id })
  expect(await listFailed()).toEqual([])
})

test('retries go oldest first, are revoked by their first id, and run once if the application retries too', async () => {
  const { api, app, listFailed } = await setup({ limitStore: 'memory://' })
  const post = async (path, body) =>
    (
      await api.call('POST', `/api/v1/${path}`, {
        type: 'application/json',
        body: JSON.stringify(body),
      })
    ).body
  const ran = []
  const handler = ([n]) => (ran.push(n) <= 5 ? Promise.reject(new Error('no')) : n)
  const task = app.task('event', z.tuple([z.int()]), handler, { concurrency: { max: 1, ordered: true } })
  const worker = await app.worker()
  const ids = []
  for (const n of [1, 2, 3, 4]) ids.push((await task.delay(n)).id)
  await expect.poll(listFailed, patience).toHaveLength(4)
  const early = await post('task-retries', { ids: [ids[1]], dry_run: true })
  expect(early.items[0].message).toContain(`out of order, before the older failed call ${ids[0]}`)
  // The oldest call fails again, and is then the latest failure.
  await post(`task-calls/${ids[0]}/retry`, {})
  await expect.poll(listFailed, patience).toHaveLength(4)
  await app.queue('celery').pause()

  const { items } = await post('task-retries', { filter: { name: 'event' } })
  expect(items.slice(1).map(({ id }) => id)).toEqual(ids.slice(1))
  const revoked = await post('task-revocations', { ids: [ids[2]] })
  expect(revoked.items).toMatchObject([{ id: ids[2], outcome: 'revoked', retried_as: items[2].retried_as }])
  const second = await (await app.failures().next()).value.retry()
  await app.queue('celery').resume()
  await second.get({ timeout: 20 })
  await worker.stop()
  expect(ran.slice(5)).toEqual([1, 2, 4])
})

test('editors see the masked steps of a durable call that waits, whatever the sampling', async () => {
  const { api, app, show } = await setup({ history: { sample: 0 } })
  const score = app.task('score', z.tuple([]), () => 7)
  const onboard = async ({ card }, context) => {
    const form = context.waitFor(`form:${card}`)
    for (let n = 0; n < 60; n++) await context.step(`charge ${n}`, () => `${card} ${'x'.repeat(900)}`)
    await context.call('score', score.s())
    await form
  }
  const schema = z.object({ card: z.string() })
  const task = app.task('onboard', schema, onboard, { durable: true, history: { redact: ['card'] } })
  const hidden = app.task('hidden', schema, onboard, { durable: true, sensitive: true })
  await app.worker()
  const [{ id }, other] = [await task.delay({ card: 'visa-4111' }), await hidden.delay({ card: 'visa-4111' })]
  await expect
    .poll(async () => (await show(id)).steps?.at(-1), patience)
    .toMatchObject({ name: 'score', outcome: '7', child_ids: [expect.any(String)] })
  const waiting = await show(id)
  expect(waiting).toMatchObject({ state: 'waiting', step_count: 62, steps: { length: 50 } })
  expect(waiting.steps[0]).toMatchObject({ name: 'form:***', state: 'waiting', due_at: null })
  expect(waiting.steps[1].outcome).toHaveLength(200)
  const token = await tokenOf(api.store, 'viewer', { kind: 'session', role: 'viewer', scopes: ['read'] })
  expect(await show(id, { token })).toMatchObject({ steps: null, step_count: 62 })

  // A purge without a worker leaves the journal, so a later record must replace this end.
  await markPurgedCalls(api.deps.history, { queue: 'celery', at: Date.now() }, false)
  const purged = (await api.call('GET', `/api/v1/task-calls/${id}`)).body
  expect([purged.reason, purged.steps[0].state]).toEqual(['purged', 'abandoned'])

  await app.emit('form:visa-4111', { password: 'visa-pin' })
  const showBoth = async () => [await show(id), await show(other.id)]
  await expect
    .poll(async () => (await showBoth()).map(({ state, steps }) => [state, steps?.at(-1).outcome]), patience)
    .toEqual([
      ['succeeded', "{ password: '***' }"],
      ['succeeded', '***'],
    ])
  expect(JSON.stringify([waiting, await showBoth()])).not.toContain('visa')
})
