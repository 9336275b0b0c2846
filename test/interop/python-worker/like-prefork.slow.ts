import { expect, test } from 'vitest'
import { compareWithCelery, findPython } from './comparison.ts'

test('a Django application on Redis ends as on prefork, also after a kill at each stage', async () => {
  const { calls } = await compareWithCelery({ broker: 'redis', isLong: true, withDjango: true })
  expect(calls['query']).toMatchObject({
    result: 'True',
    signals: expect.arrayContaining(['connection_created']),
  })
  expect(calls['late@task_postrun']?.state).toBe('SUCCESS')
}, 300_000)

test('children are replaced after as many tasks and as much memory as on prefork', async () => {
  const { processes } = await compareWithCelery({
    broker: 'redis',
    plays: 'recycling',
    flags: ['-c', '1', '--max-memory-per-child', '250000'],
    conf: { worker_max_tasks_per_child: 2 },
  })
  expect(processes).toEqual({ 'by calls': 2, 'by memory': 4 })
}, 300_000)

const pools = ['prefork', 'threads', 'gevent', 'solo'] as const

test.each(['5.4', '5.5', '5.6', '5.7'].flatMap((version) => pools.map((pool) => [version, pool] as const)))(
  'with Celery %s, the pool %s ends each call as Celery does, also after a cancel at each stage',
  async (version, pool) => {
    const flags = ['-c', pool === 'prefork' ? '2' : '20']
    const other = findPython(version)
    const broker = ['5.4', '5.6'].includes(version) ? 'redis' : 'rabbitmq'
    const { calls } = await compareWithCelery({ broker, pool, flags, isLong: true, ...other })
    expect(calls['~cancel-only@body']?.state).toBe('SUCCESS')
    if (other.otherPython) expect(calls['failure']?.signals).toContain('sentry shop.fail KeyError')
  },
  600_000,
)

test.each([
  ['5.4', 'threads'],
  ['5.5', 'solo'],
  ['5.6', 'gevent'],
  ['5.7', 'threads'],
] as const)(
  'with Celery %s, a late call outlives a kill of the pool %s at each stage',
  async (version, pool) => {
    const play = { broker: 'rabbitmq', plays: 'worker kills', isLong: true } as const
    const { calls } = await compareWithCelery({ ...play, pool, ...findPython(version) })
    expect(calls['late@body']).toMatchObject({ state: 'SUCCESS', result: '3' })
  },
  600_000,
)
