import { expect, test } from 'vitest'
import { compareWithCelery } from './comparison.ts'

test('a Python application has the same results, signals and events as on prefork', async () => {
  const { calls } = await compareWithCelery({ broker: 'rabbitmq' })
  expect(calls['body']).toMatchObject({ state: 'SUCCESS', result: '6' })
  expect(calls['late@body']).toMatchObject({ state: 'SUCCESS', result: '3' })
  expect(calls['early@body']?.signals).toContain('errback WorkerLostError')
}, 300_000)

test('calls in threads have the same results, signals and events as in the pool of Celery', async () => {
  const { calls } = await compareWithCelery({ broker: 'redis', pool: 'threads', flags: ['-c', '8'] })
  expect(calls['meet-6']).toMatchObject({ state: 'SUCCESS', result: "'meet-6'" })
  expect(calls['no-hard-limit']?.state).toBe('SUCCESS')
}, 300_000)
