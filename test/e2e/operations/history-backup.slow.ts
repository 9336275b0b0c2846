import { testRedisUrl } from '@celeriac/testkit'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { ownNames } from '../../interop/stock-celery.ts'
import { tasksModule } from '../../interop/support/celeriac-worker.ts'
import { Platform } from '../../support/platform.ts'
import { runCommand } from '../../support/processes.ts'

test(
  'standalone records tasks on Redis, and a restored backup has their history',
  { timeout: 400_000 },
  async () => {
    const names = await ownNames([], 'redis')
    onTestFinished(() => names.close())
    const platform = await Platform.create('embedded')
    onTestFinished(() => platform.destroy())
    const env = { ...names.env, CELERIAC_TASK_BROKER_URL: names.broker, CELERIAC_TEST_BACKEND: 'disabled://' }
    Object.assign(platform.env, env, { CELERIAC_TEST_KEY_PREFIX: '', TEST_REDIS_URL: testRedisUrl() })
    const succeed = async (...args: string[]): Promise<void> => {
      const { code, stderr } = await runCommand(args, platform.env)
      expect(code, stderr).toBe(0)
    }
    const listCalls = async () => JSON.parse((await platform.cli('task', 'list', '--json')).stdout).items
    const expected = [{ name: 'nobody.knows', state: 'failed', reason: 'unknown_task' }]

    await platform.start({ args: ['--import', tasksModule] })
    await succeed('call', 'nobody.knows')
    await expect.poll(listCalls, { timeout: 120_000, interval: 500 }).toMatchObject(expected)
    await platform.schedulers[0].process.stop()

    const copy = join(platform.scratchDir, 'copy')
    await succeed('backup', copy)
    await rm(platform.dataDir, { recursive: true })
    await succeed('restore', copy)
    delete platform.env['CELERIAC_TASK_BROKER_URL']
    await platform.start()
    expect(await listCalls()).toMatchObject(expected)
    expect(platform.schedulers[1].process.output).not.toMatch(/history|revocation/)
  },
)
