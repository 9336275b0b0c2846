/** No worker can join the in-memory broker, so `standalone` refuses the calls that its own worker does not take. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { createTaskQueueCheck } from '../../../apps/cli/src/services/task-queue-check.ts'
import { finalStates, type ApiClient } from '../../support/api-client.ts'
import { createConfig, startStandalone } from './in-process.ts'

const code = 'CONFLICT_NO_TASK_WORKER'
const advice = expect.stringContaining('CELERIAC_TASK_BROKER_URL')
let folder: string
let api: ApiClient
let stop: () => Promise<void>

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'celeriac-'))
  const pager = { kind: 'task', task: 'page', on: ['failure'] }
  process.env['CELERIAC_NOTIFY_TARGETS'] = JSON.stringify({ pager })
  ;({ api, stop } = await startStandalone(await createConfig(folder)))
})
afterAll(async () => {
  delete process.env['CELERIAC_NOTIFY_TARGETS']
  await stop?.()
  await rm(folder, { recursive: true, force: true })
})

async function expectRefusal(method: string, path: string, body: object = {}): Promise<void> {
  const answer = await api.request(method, `/api/v1/${path}`, JSON.stringify(body))
  expect([answer.status, await answer.json()]).toMatchObject([409, { code, detail: advice }])
}

test('a call is refused, and the history does not list it', async () => {
  await expectRefusal('POST', 'task-calls', { name: 'mail.send' })
  await expectRefusal('POST', 'task-calls', { name: 'mail.send', queue: 'mail' })
  expect(await api.json('GET', '/api/v1/task-calls')).toMatchObject({ items: [] })
})

test('a schedule of a task can be stored while it is disabled, but not enabled or fired', async () => {
  const schedule = { name: 'sweep', when: { cron: '0 3 * * *' }, target: { task: 'sweep' } }
  await expectRefusal('POST', 'schedules', schedule)
  await api.json('POST', '/api/v1/schedules', JSON.stringify({ ...schedule, enabled: false }))
  await expectRefusal('PATCH', 'schedules/sweep', { enabled: true })
  await expectRefusal('POST', 'schedules/sweep/trigger')
})

test('a task operator fails at once, and the notification of that waits in the database', async () => {
  const { id } = await api.submit('{name: mails, dag: {operator_details: {mail: {task: mail.send}}}}')
  expect(await api.waitFor(id, finalStates, 20_000)).toMatchObject({
    state: 'failed',
    operators: [{ attempt: 1, error: { code, message: advice } }],
  })
  await expect
    .poll(() => api.json('GET', '/api/v1/notifications'))
    .toMatchObject({ items: [{ state: 'pending', error: advice }] })
})

test('only calls that no worker can get are refused', () => {
  const alone = { amqpUrl: null, brokerUrl: null }
  const check = (config: object, queue: string) => () =>
    createTaskQueueCheck({ ...alone, ...config })?.(queue)
  expect(check({ amqpUrl: 'amqp://127.0.0.1' }, 'mail')).not.toThrow()
  expect(check({ brokerUrl: 'redis://127.0.0.1' }, 'mail')).not.toThrow()
  expect(check({ taskQueues: ['celery'] }, 'celery')).not.toThrow()
  expect(check({ taskQueues: ['celery'] }, 'mail')).toThrow('CELERIAC_TASK_BROKER_URL')
})
