import { createTestDatabase } from '@celeriac/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { createPgStores } from '../../src/create-store.ts'
import { boom, record } from './call-reports.ts'

const hourMs = 3_600_000

test('the failed calls of a schedule that workers fire are notified once for each task and hour', async () => {
  const server = await createTestDatabase()
  const { store, history } = createPgStores({ url: server.url })
  onTestFinished(() => store.stop().then(() => server.drop()))
  await store.start()
  await store.setNotificationDefaults({ failure: ['team'], success: [], deadline: [], deadlineMs: null })
  const id = crypto.randomUUID()
  await history.recordCalls([
    record('unscheduled', 'failed', 1, { args: '{"scheduledAt":1}' }),
    record('retried', 'retrying', 1, { scheduledAt: 5 * hourMs }),
    record(id, 'failed', 1, { scheduledAt: hourMs, error: boom, args: '\0' }),
    record('lost', 'running', 1, { scheduledAt: 2 * hourMs }),
  ])
  await history.recordCalls([
    record('same hour', 'failed', 2, { scheduledAt: hourMs + 1_000 }),
    record('other task', 'failed', 2, { scheduledAt: hourMs, name: 'sum' }),
    record('lost', 'failed', 2, { inferredFrom: 'running' }),
  ])
  const { items } = await store.listNotifications({ limit: 9 })
  expect(items.map(({ target, run }) => `${target} ${run.dueAt} ${run.firing?.message}`).toSorted()).toEqual([
    'team 1970-01-01T01:00:00.000Z the task add failed with TypeError',
    'team 1970-01-01T01:00:00.000Z the task sum failed',
    'team 1970-01-01T02:00:00.000Z the task add failed',
  ])
  expect(items.map(({ runId }) => runId)).toContain(id)
})
