import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ensureSideEnvironment } from '../../../scripts/side-environment.mjs'
import { compareWithPrefork } from './comparison.ts'

test('a Django application on Redis ends as on prefork, also after a kill at each stage', async () => {
  const { calls } = await compareWithPrefork({ broker: 'redis', isLong: true, withDjango: true })
  expect(calls['query']).toMatchObject({
    result: 'True',
    signals: expect.arrayContaining(['connection_created']),
  })
  expect(calls['late@task_postrun']?.state).toBe('SUCCESS')
}, 300_000)

test('children are replaced after as many tasks and as much memory as on prefork', async () => {
  const { processes } = await compareWithPrefork({
    broker: 'redis',
    plays: 'recycling',
    flags: ['-c', '1', '--max-memory-per-child', '250000'],
    conf: { worker_max_tasks_per_child: 2 },
  })
  expect(processes).toEqual({ 'by calls': 2, 'by memory': 4 })
}, 300_000)

test('the previous minor version of Celery ends as on prefork, and tells Sentry the same', async () => {
  const otherPython = ensureSideEnvironment('celery56', [
    join(import.meta.dirname, 'celery56-requirements.txt'),
  ])
  const { calls } = await compareWithPrefork({ broker: 'redis', otherPython })
  expect(calls['failure']?.signals).toContain('sentry shop.fail KeyError')
}, 600_000)
