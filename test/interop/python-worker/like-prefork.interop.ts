import { expect, test } from 'vitest'
import { compareWithPrefork } from './comparison.ts'

test('a Python application has the same results, signals and events as on prefork', async () => {
  const { calls } = await compareWithPrefork({ broker: 'rabbitmq' })
  expect(calls['body']).toMatchObject({ state: 'SUCCESS', result: '6' })
  expect(calls['late@body']).toMatchObject({ state: 'SUCCESS', result: '3' })
  expect(calls['early@body']?.signals).toContain('errback WorkerLostError')
}, 300_000)
