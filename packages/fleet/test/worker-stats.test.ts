import { expect, test } from 'vitest'
import { readSettings, readStats } from '../src/worker-stats.ts'

test.each([
  ['task_acks_late', true, 'true'],
  ['CELERY_TASK_TIME_LIMIT', 30, '30'],
  ['accept_content', ['json', 'yaml'], 'json, yaml'],
  ['broker_url', 'amqp://ann:open@host', null],
  ['result_backend_transport_options', { sentinel_kwargs: { password: 'open' } }, null],
  ['task_signing_salt', 'open', null],
  ['broker_password', 1234, null],
  ['CARD_PIN', 1234, null],
])('the setting %s = %j is shown as %j', (name, given, value) => {
  expect(readSettings({ [name]: given })).toEqual([{ name, value }])
})

test('statistics with parts in another form keep the rest', () => {
  const pool = { implementation: 'celery.concurrency.thread:TaskPool', 'max-concurrency': 8 }
  expect(readStats({ pid: 7, pool, rusage: 'N/A', autoscaler: {} })?.view).toMatchObject({
    pool: 'thread',
    pool_size: 8,
    cpu_s: null,
    autoscale: null,
  })
  expect(readStats({ error: 'KeyError()' })).toBeNull()
})
