import { silentLogger } from '@celeriac/runtime'
import { Celeriac } from '@celeriac/tasks'
import { useTestRedis } from '@celeriac/testkit'
import type { Locator, Page } from 'playwright-core'
import { expect, onTestFinished } from 'vitest'
import { z } from 'zod'
import { StockCelery } from '../../../interop/stock-celery.ts'
import { celeryCommand } from '../../../interop/support/celery-command.ts'
import type { Platform } from '../../../support/platform.ts'
import { markup, openConsole, type Scene } from './scene.ts'

export type CeleryOnRedis = Awaited<ReturnType<typeof prepareCelery>>

/** Points a platform that has not started yet at Redis. `start` then runs an unchanged Python Celery worker there. */
export async function prepareCelery(platform: Platform) {
  const redis = await useTestRedis()
  platform.env['CELERIAC_TASK_BROKER_URL'] = `${redis.url}?global_keyprefix=${redis.keyPrefix}`
  const pythonEnv = {
    CELERIAC_TEST_PREFIX: '',
    CELERIAC_TEST_PYTHON_BROKER_URL: redis.url,
    CELERIAC_TEST_TRANSPORT: JSON.stringify({ global_keyprefix: redis.keyPrefix }),
    CELERIAC_TEST_BACKEND: redis.url,
    CELERIAC_TEST_KEY_PREFIX: redis.keyPrefix,
  }
  let worker: StockCelery | undefined
  return {
    pythonEnv,
    async start(): Promise<void> {
      worker = await StockCelery.start(['-E', '-c', '2', '--without-gossip', '-n', 'python@test'], pythonEnv)
    },
    async stop(): Promise<void> {
      await worker?.stop()
      await redis.close()
    },
  }
}

export const post = <T>(platform: Platform, path: string, body: object): Promise<T> =>
  platform.api.json('POST', `/api/v1/${path}`, JSON.stringify(body))
export const read = (platform: Platform, id: string): Promise<unknown> =>
  platform.api.json('GET', `/api/v1/task-calls/${id}`)
export const press = (within: Page | Locator, name: string): Promise<void> =>
  within.getByRole('button', { name, exact: true }).click()
export const see = (within: Page | Locator, text: string | RegExp): Promise<void> =>
  within.getByText(text).first().waitFor()
export const stateOf = (page: Page, state: string): Promise<void> =>
  page.locator('main header').getByText(state, { exact: true }).waitFor()
export const rows = (page: Page): Locator => page.locator('main tbody tr')

export async function call(
  platform: Platform,
  name: string,
  args: unknown[],
  state: string,
  more = {},
): Promise<string> {
  const { id } = await post<{ id: string }>(platform, 'task-calls', { name, args, ...more })
  await expect.poll(() => read(platform, id)).toMatchObject({ state })
  return id
}

/** The history must be empty at the start. */
export async function retryFailedTask(scene: Scene, { pythonEnv }: CeleryOnRedis): Promise<void> {
  const console = await openConsole(scene)
  const page = await console.goto('/tasks')
  await see(page, 'start them with -E')
  // Python sends it, so the scheduler has neither its message nor its queue.
  await celeryCommand(['call', 'tasks.add', '--args', '[3544790567247868102, "1"]'], pythonEnv)
  await celeryCommand(['call', 'tasks.total', '--args', '[[1, 2]]'], pythonEnv)
  await rows(page).filter({ hasText: 'tasks.total' }).filter({ hasText: 'succeeded' }).waitFor()

  await press(page, 'failed')
  await page.getByLabel('Search', { exact: true }).fill('typeerror')
  await page.waitForURL('**/tasks?state=failed&search=typeerror')
  await expect
    .poll(() => rows(page).allInnerTexts())
    .toEqual([expect.stringContaining('3544790567247868102')])
  expect(await console.findings()).toEqual([])
  await page.getByRole('link', { name: 'tasks.add' }).click()
  expect(await page.getByLabel('Traceback').innerText()).toMatch(/client_tasks\.py[^]*return x \+ y/)
  expect(await console.findings()).toEqual([])

  await press(page, 'Retry')
  const dialog = page.getByRole('dialog')
  const args = dialog.getByLabel('Positional arguments')
  expect(await args.inputValue()).toBe('[3544790567247868102,"1"]')
  await args.fill('[3544790567247868102, 1,]')
  await dialog.getByLabel('Queue').fill('celery')
  await press(dialog, 'Retry')
  await see(dialog, 'no trailing comma')
  expect(await args.inputValue()).toBe('[3544790567247868102, 1,]')
  expect(await console.findings()).toEqual([])
  await args.fill('[3544790567247868102, 1]')
  await press(dialog, 'Retry')
  await stateOf(page, 'succeeded')
  expect(await page.getByLabel('Result').innerText()).toBe('3544790567247868103')
  await page.getByRole('link', { name: 'Open the original call' }).click()
  await see(page, 'This call was retried.')
  expect(await console.findings()).toEqual([])
}

export async function showMarkupInTasks(scene: Scene): Promise<void> {
  const { platform } = scene
  const failed = await call(platform, 'tasks.fail', [markup], 'failed')
  await call(platform, markup, [], 'failed')
  const console = await openConsole(scene, { language: 'zh', theme: 'dark', width: 390 })
  for (const path of ['/tasks?search=onerror', '/tasks?tab=stats', `/tasks/${failed}`]) {
    const page = await console.goto(path)
    await page.locator('main').getByText(markup).filter({ visible: true }).first().waitFor()
    expect(await page.locator('main img').count()).toBe(0)
    expect(await console.findings()).toEqual([])
  }
  expect(await console.page.getByLabel('错误堆栈').innerText()).toContain(markup)
}

export async function followDurableCall(scene: Scene): Promise<void> {
  const { platform } = scene
  const app = new Celeriac({ broker: platform.env['CELERIAC_TASK_BROKER_URL'], logger: silentLogger() })
  onTestFinished(() => app.stop())
  app.task(
    'onboard',
    z.tuple([]),
    async (_, context) => {
      await context.step('create', () => ({ name: markup, password: 'hunter22' }))
      await context.call('score', app.signature('tasks.add', { args: [40, 2], queue: 'celery' }))
      await context.waitFor('coupon:42', { timeout: 0 })
      return context.waitFor('form:42', { timeout: 86_400 })
    },
    { durable: true, tags: () => [markup] },
  )
  await app.worker({ queues: ['durable'] })
  const { id } = await post<{ id: string }>(platform, 'task-calls', { name: 'onboard', queue: 'durable' })
  // The page has been scanned before, but without steps.
  const console = await openConsole({ ...scene, scanned: new Set() })
  const page = await console.goto(`/tasks/${id}`)
  const steps = page.getByRole('region', { name: 'Durable steps' })
  const row = (name: string): Locator => steps.getByRole('row').filter({ hasText: name })
  await see(row('form:42'), 'Times out')
  await see(row('coupon:42'), 'timed out')
  await see(row('create'), `{ name: '${markup}', password: '***' }`)
  expect(await console.findings()).toEqual([])

  await page.getByRole('link', { name: markup }).click()
  await page.waitForURL('**/tasks?tag=*')
  await expect.poll(() => rows(page).allInnerTexts()).toEqual([expect.stringContaining('waits for an event')])
  expect(await page.locator('main img').count()).toBe(0)
  await page.goBack()

  await app.emit('form:42', 'signed')
  await see(row('form:42'), "'signed'")
  await row('score').getByRole('link', { name: 'tasks.add' }).click()
  await page.getByRole('heading', { name: 'tasks.add' }).waitFor()
}
