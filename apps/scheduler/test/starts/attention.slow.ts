/** Each kind of trouble is caused on a whole scheduler, listed by `GET /attention`, and gone once it is fixed. */
import { buildTopology } from '@celeriac/broker'
import { attentionSchema } from '@celeriac/contracts'
import { AppError } from '@celeriac/core'
import { failed, succeeded } from '@celeriac/testkit'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { startApi } from '../api/api-harness.ts'
import { callerOf, documentOf, Installation, patience } from './installation.ts'

let hookStatus = 410
const hook = createServer((_request, response) => response.writeHead(hookStatus).end())
let site: Installation

beforeAll(async () => {
  await once(hook.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${hook.address().port}/secret-path`
  site = new Installation(
    {},
    {
      notifications: {
        notifyTargets: {
          hook: { kind: 'webhook', url, secret: [`whsec_${'A'.repeat(32)}`], headers: {}, on: [] },
        },
      },
    },
  )
  await site.startOnPostgres()
})
afterAll(async () => {
  await site.stop()
  hook.close()
})

async function listed(kind: string, subject?: string) {
  const { items, unknown } = attentionSchema.parse(await site.call('GET', 'attention'))
  expect(unknown).toEqual([])
  return items.filter((item) => item.kind === kind && (subject === undefined || item.subject === subject))
}
const untilListed = (kind: string, subject: string | undefined, expected: object[]) =>
  vi.waitFor(async () => expect(await listed(kind, subject)).toMatchObject(expected), patience)
const run = async (name: string, state: string, body: object = {}) =>
  site.waitFor((await site.call('POST', `dags/${name}/runs`, body)).id, state)
const failWith = (message: string) => ({ ...failed(false), failure: { code: 'TASK_FAILED', message } })

async function backfill(name: string, from: number, to: number, state: string, more: object = {}) {
  const range = { from: `${from}-01-01`, to: `${to}-01-01`, reprocess: 'failed', ...more }
  const { items } = await site.call('POST', `dags/${name}/backfill`, range)
  return Promise.all(items.map(({ run_id: id }) => site.waitFor(id, state)))
}

test('failed runs are grouped by cause, until a rerun or a later run of their due time succeeds', async () => {
  await site.call('POST', 'dags', documentOf('load'))
  site.scripts.set('load', ({ runId }) => failWith(`no file 2020-${Math.random()} in ${runId}`))
  const [first, second] = await backfill('load', 2020, 2022, 'failed')
  site.scripts.set('load', () => failWith('permission denied'))
  const [other] = await backfill('load', 2023, 2023, 'failed')
  await run('load', 'failed', { draft: true })
  expect(await listed('failed_runs', 'load')).toMatchObject([
    { count: 1, operator_id: 'load', code: 'TASK_FAILED', message: 'permission denied', run_id: other.id },
    { count: 3, message: expect.stringContaining('no file') },
  ])
  const counts = async () => (await listed('failed_runs', 'load')).map(({ count }) => count)
  await backfill('load', 2023, 2023, 'failed')
  expect(await counts()).toEqual([1, 3])

  site.scripts.set('load', succeeded)
  await run('load', 'succeeded')
  await run('load', 'succeeded', { reuse: second.id, from: ['first'], draft: true })
  await run('load', 'succeeded', { reuse: second.id, only: ['first'] })
  expect(await counts()).toEqual([1, 3])
  await site.call('POST', `runs/${first.id}/rerun`, {})
  await site.waitFor(first.id, 'succeeded')
  await run('load', 'succeeded', { reuse: other.id, from: ['first'] })
  expect(await counts()).toEqual([2])
  await backfill('load', 2021, 2022, 'succeeded')
  expect(await counts()).toEqual([])
})

test('a success with other values does not hide the failure of a backfill or of a run by hand', async () => {
  await site.call(
    'POST',
    'dags',
    documentOf('regions', { parameters: { region: { type: 'string', default: 'eu' } } }),
  )
  const us = { parameters: { region: 'us' } }
  site.scripts.set('regions', () => failed(false))
  await backfill('regions', 2020, 2020, 'failed')
  await run('regions', 'failed')
  site.scripts.set('regions', succeeded)
  await backfill('regions', 2020, 2020, 'succeeded', us)
  await run('regions', 'succeeded', us)
  expect(await listed('failed_runs', 'regions')).toMatchObject([{ count: 2 }])
  await run('regions', 'succeeded')
  expect(await listed('failed_runs', 'regions')).toMatchObject([{ count: 1 }])
})

test('the cause of a run is not an operator that was allowed to fail', async () => {
  const operators = {
    optional: { algo_name: 'algo_local_pass_through', allow_failure: true },
    needed: { algo_name: 'algo_local_pass_through', depends_on: ['optional'], for_each: [1, 2] },
  }
  site.scripts.set('optional', () => failWith('harmless'))
  for (const id of ['needed', 'needed.0', 'needed.1']) site.scripts.set(id, () => failWith('fatal'))
  await site.call('POST', 'dags', JSON.stringify({ name: 'mixed', dag: { operator_details: operators } }))
  await run('mixed', 'failed')
  expect(await listed('failed_runs', 'mixed')).toMatchObject([{ operator_id: 'needed', message: 'fatal' }])
})

test('a schedule is listed while its firings start nothing', async () => {
  const read = { algo_name: 'algo_local_read_file', params: { data_id: 9 } }
  const upload = () => site.call('POST', 'datasets?id=9', 'n\n1\n', 'text/csv')
  await upload()
  await site.call('POST', 'dags', callerOf('reader', read))
  await site.call('PUT', 'schedules/often', { when: { every: 1 }, target: { dag: 'reader' } })
  await site.call('DELETE', 'datasets/9')
  await untilListed('failed_firings', undefined, [{ subject: 'often', code: 'VALIDATION_DATASET_MISSING' }])
  await upload()
  await untilListed('failed_firings', undefined, [])
  await site.call('DELETE', 'schedules/often')
})

test('a held schedule is listed until the failed due time is rerun', async () => {
  site.scripts.set('ordered', () => failed(false))
  await site.call('POST', 'dags', documentOf('ordered', { schedule: { every: 1, after: 'previous' } }))
  await untilListed('held_schedule', 'ordered', [{ run_id: expect.any(String) }])
  const [{ run_id: id }] = await listed('held_schedule', 'ordered')
  site.scripts.set('ordered', succeeded)
  await site.call('POST', `runs/${id}/rerun`, {})
  await untilListed('held_schedule', 'ordered', [])
  await site.call('DELETE', 'schedules/ordered')
})

test('a paused pool is listed with its waiting operators, and keeps the time of its pause', async () => {
  await site.call('PATCH', 'pools/night', { max_running: 0 })
  await site.call('POST', 'dags', documentOf('pooled', { pool: 'night' }))
  const { id } = await site.call('POST', 'dags/pooled/runs', {})
  await untilListed('paused_pool', 'night', [{ count: 1, since: expect.any(String) }])
  const before = await listed('paused_pool')
  await site.call('PATCH', 'pools/night', { weight: 2 })
  await site.call('PATCH', 'pools/night', { max_running: 0 })
  expect(await listed('paused_pool')).toEqual(before)
  await site.call('PATCH', 'pools/night', { max_running: null })
  await site.waitFor(id, 'succeeded')
  expect(await listed('paused_pool')).toEqual([])
})

test('an undelivered notification is listed without its address, until it is resent', async () => {
  await site.call('POST', 'dags', documentOf('told', { notify: { on_success: ['hook'] } }))
  await run('told', 'succeeded')
  await untilListed('undelivered_notifications', 'hook', [
    { count: 1, code: 'failed', message: 'the receiver answered 410' },
  ])
  hookStatus = 200
  const [{ id }] = (await site.call('GET', 'notifications')).items
  await site.call('POST', `notifications/${id}/resend`)
  await untilListed('undelivered_notifications', 'hook', [])
})

test('approvals of one operator are one item, until they are decided', async () => {
  await site.call('POST', 'dags', callerOf('release', { wait: { approval: { message: 'Publish?' } } }))
  const runs = await Promise.all([run('release', 'running'), run('release', 'running')])
  await untilListed('pending_approvals', 'release', [{ count: 2, operator_id: 'call', message: 'Publish?' }])
  for (const { id } of runs) await site.call('POST', `runs/${id}/operators/call/approve`, {})
  await untilListed('pending_approvals', 'release', [])
})

test('messages without a consumer and parked messages are listed until they are gone', async () => {
  const topology = buildTopology()
  const broker = await site.connect()
  const send = (routingKey: string) =>
    broker.publish([
      { exchange: '', routingKey, body: Buffer.from('no task'), headers: {}, contentType: 'text/plain' },
    ])
  const unheard = topology.executorQueue('dc')
  await Promise.all([send(unheard), send(unheard), send(topology.executorQueue('local'))])
  await untilListed('queue_without_consumer', unheard, [{ count: 2 }])
  await untilListed('parked_messages', undefined, [{ count: 1 }])
  await Promise.all([broker.purge(unheard), broker.purge(topology.deadLetter)])
  await untilListed('queue_without_consumer', unheard, [])
  await untilListed('parked_messages', undefined, [])
  await broker.stop()
})

test('the lack of a worker is listed until one starts', async () => {
  expect(await listed('no_worker')).toEqual([])
  await site.stopWorkers()
  await untilListed('no_worker', undefined, [{}])
  await site.startWorker('again')
  await untilListed('no_worker', undefined, [])
})

test('a source that cannot be read is unknown, and hides no other', async () => {
  const attentionStore = {
    ...site.attentionStore,
    groupFailedRuns: () => Promise.reject(new AppError('STORE_UNAVAILABLE', 'the database is unreachable')),
    listDriftingVersions: () => Promise.reject(new Error('password=hunter2')),
  }
  await site.call('PATCH', 'pools/other', { max_running: 0 })
  const api = await startApi({ store: site.store, attentionStore })
  await api.broker.stop()
  const { body } = await api.call('GET', '/api/v1/attention')
  await api.close()
  expect(body.unknown).toEqual([
    { source: 'workers', message: 'the broker is unreachable' },
    { source: 'queues', message: expect.stringContaining('broker') },
    { source: 'runs', message: 'the database is unreachable' },
    { source: 'models', message: "an internal error; see the scheduler's log" },
  ])
  expect(body.items).toMatchObject([{ kind: 'paused_pool', subject: 'other' }])
})
