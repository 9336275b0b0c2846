import { expect, onTestFinished, test } from 'vitest'
import { useTestRedis } from '@celeriac/testkit'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Platform } from '../support/platform.ts'
import { runCommand } from '../support/processes.ts'
import { ownNames } from './stock-celery.ts'
import { tasksModule } from './support/celeriac-worker.ts'

test('standalone runs imported and scheduled tasks through Redis, and warns about task operators', async () => {
  const names = await ownNames([], 'redis')
  onTestFinished(() => names.close())
  const redis = await useTestRedis()
  onTestFinished(() => redis.close())
  const platform = await Platform.create('embedded')
  onTestFinished(() => platform.destroy())
  Object.assign(platform.env, names.env, {
    CELERIAC_TASK_BROKER_URL: names.broker,
    TEST_REDIS_URL: redis.url,
    CELERIAC_TEST_BACKEND: redis.url,
    CELERIAC_TEST_KEY_PREFIX: redis.keyPrefix,
  })
  await platform.start({ args: ['--import', tasksModule] })
  const celeriac = (...args: readonly string[]) =>
    runCommand(args, { ...platform.env, CELERIAC_SERVER: platform.schedulers[0]!.url })

  expect(await celeriac('call', 'tasks.add', '[20, 22]', '--wait', '60')).toMatchObject({ stdout: '42\n' })

  const schedule = ['--task', 'tasks.store', '--args', '[7, "ticks"]', '--every', '1s']
  expect(await celeriac('schedules', 'add', 'tick', ...schedule)).toMatchObject({ code: 0 })
  await expect.poll(() => redis.client.lindex(`${redis.keyPrefix}ticks`, 0)).toBe('7')

  const file = join(platform.scratchDir, 'sum.json')
  const details = { sum: { task: 'tasks.add', args: [1] } }
  const dag = { operator_list: ['sum'], operator_rels: {}, operator_details: details }
  await writeFile(file, JSON.stringify({ name: 'sum', dag }))
  const { stdout, stderr } = await celeriac('dags', 'register', file)
  expect(stdout + stderr).toContain('so sum waits until a worker serves its queue there')
})
