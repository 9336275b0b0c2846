/** The Tasks pages, with an unchanged Python Celery worker on Redis, as a user of Flower has it. */
import { useTestRedis } from '@celeriac/testkit'
import type { Browser, Locator, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { StockCelery } from '../../interop/stock-celery.ts'
import { celeryCommand } from '../../interop/support/celery-command.ts'
import { Console, startBrowser, type Look } from '../../support/browser.ts'
import { Platform } from '../../support/platform.ts'

let platform: Platform
let browser: Browser
let worker: StockCelery
let redis: Awaited<ReturnType<typeof useTestRedis>>
let pythonEnv: Record<string, string>
const markup = '<img src=x onerror=alert(1)>'

beforeAll(async () => {
  ;[platform, redis] = [await Platform.create('embedded'), await useTestRedis()]
  platform.env['CELERIAC_TASK_BROKER_URL'] = `${redis.url}?global_keyprefix=${redis.keyPrefix}`
  pythonEnv = {
    CELERIAC_TEST_PREFIX: '',
    CELERIAC_TEST_PYTHON_BROKER_URL: redis.url,
    CELERIAC_TEST_TRANSPORT: JSON.stringify({ global_keyprefix: redis.keyPrefix }),
    CELERIAC_TEST_BACKEND: redis.url,
    CELERIAC_TEST_KEY_PREFIX: redis.keyPrefix,
  }
  const starting = StockCelery.start(['-E', '-c', '2', '--without-gossip', '-n', 'python@test'], pythonEnv)
  ;[browser, worker] = await Promise.all([startBrowser(), starting, platform.start()])
})
afterAll(async () => {
  await Promise.all([browser?.close(), worker?.stop()])
  await platform?.destroy()
  await redis?.close()
})

async function open(look: Look = {}, token = 'test-token'): Promise<Console> {
  const console = await Console.open(browser, { server: platform.api.url, token, look })
  onTestFinished(() => console.close())
  return console
}
const post = <T>(path: string, body: object): Promise<T> =>
  platform.api.json('POST', `/api/v1/${path}`, JSON.stringify(body))
const read = (id: string): Promise<unknown> => platform.api.json('GET', `/api/v1/task-calls/${id}`)
const press = (within: Page | Locator, name: string): Promise<void> =>
  within.getByRole('button', { name, exact: true }).click()
const see = (within: Page | Locator, text: string | RegExp): Promise<void> =>
  within.getByText(text).first().waitFor()
const stateOf = (page: Page, state: string): Promise<void> =>
  page.locator('main header').getByText(state, { exact: true }).waitFor()
const rows = (page: Page): Locator => page.locator('main tbody tr')

async function call(name: string, args: unknown[], state: string, more = {}): Promise<string> {
  const { id } = await post<{ id: string }>('task-calls', { name, args, ...more })
  await expect.poll(() => read(id)).toMatchObject({ state })
  return id
}

test('a failed Python task is found, its traceback is read, and its retry succeeds', async () => {
  const console = await open()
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
})

test('a task is called once on a double click, and its page leads through its workflow', async () => {
  const console = await open()
  const page = await console.goto('/tasks')
  await press(page, 'Call a task')
  await page.getByRole('dialog').getByLabel('Task', { exact: true }).fill('tasks.children')
  await page.getByRole('button', { name: 'Call', exact: true }).dblclick()
  await stateOf(page, 'succeeded')
  const children = page
    .getByRole('region', { name: 'Related calls' })
    .getByRole('link', { name: 'tasks.add' })
  await children.nth(1).click()
  await page
    .getByRole('region', { name: 'Related calls' })
    .getByRole('link', { name: 'tasks.children' })
    .waitFor()
  expect(await platform.api.json('GET', '/api/v1/task-calls?name=tasks.children')).toMatchObject({
    items: { length: 1 },
  })
  expect(await console.findings()).toEqual([])
})

test('the list holds still during a selection, and a bulk retry counts first and reports refusals', async () => {
  for (const text of ['one', 'two', 'cut...']) await call('tasks.fail', [text], 'failed')
  const console = await open()
  const page = await console.goto('/tasks?name=tasks.fail')
  await rows(page).first().getByRole('checkbox').check()
  await call('tasks.fail', ['three'], 'failed')
  await see(page, 'Show 1 newer')
  expect(await rows(page).count()).toBe(3)
  await press(page, 'Show 1 newer')
  await expect.poll(() => rows(page).count()).toBe(4)

  await press(page, 'Retry matching')
  const dialog = page.getByRole('dialog')
  await see(dialog, '4 matching calls')
  await dialog.getByText('Rebuild Python calls').click()
  await see(dialog, '3 will be retried')
  expect(await console.findings()).toEqual([])
  await dialog.getByRole('button', { name: 'Retry 3 calls' }).dblclick()
  await see(dialog, '3 retried')
  await see(dialog, '1 not retried')
  await page.reload()
  await page.getByText('Recent bulk changes').click()
  await see(page, '3 retried')
  expect(await console.findings()).toEqual([])
  await console.goto('/tasks?name=tasks.fail&tab=stats')
  await page
    .getByRole('img', { name: /^Calls per/ })
    .locator('svg')
    .waitFor()
  expect(await rows(page).getByRole('link').nth(1).innerText()).toBe('7')
  expect(await console.findings()).toEqual([])
})

test('a running call is terminated from its page, and waiting calls are revoked by filter', async () => {
  const running = await call('tasks.nap', [600], 'running')
  // The worker would not stop while the call runs.
  onTestFinished(async () => void (await post('task-revocations', { ids: [running], terminate: true })))
  const waiting = await call('tasks.nap', [1], 'waiting', { queue: 'unserved' })
  const console = await open()
  const page = await console.goto(`/tasks/${running}`)
  await press(page, 'Revoke')
  await page.getByText('Terminate it if').click()
  await press(page.getByRole('dialog'), 'Revoke')
  await see(page, 'It was terminated.')
  await console.goto('/tasks?queue=unserved')
  await press(page, 'Revoke matching')
  await press(page, 'Revoke 1 call')
  await see(page, '1 revoked')
  expect(await read(waiting)).toMatchObject({ state: 'revoked' })
  expect(await console.findings()).toEqual([])
})

test('markup stays text, on a phone and in Chinese too', async () => {
  const failed = await call('tasks.fail', [markup], 'failed')
  await call(markup, [], 'failed')
  const console = await open({ language: 'zh', theme: 'dark', width: 390 })
  for (const path of ['/tasks?search=onerror', '/tasks?tab=stats', `/tasks/${failed}`]) {
    const page = await console.goto(path)
    await page.locator('main').getByText(markup).filter({ visible: true }).first().waitFor()
    expect(await page.locator('main img').count()).toBe(0)
    expect(await console.findings()).toEqual([])
  }
  expect(await console.page.getByLabel('错误堆栈').innerText()).toContain(markup)
})

test('a viewer sees the error but no arguments, and can change nothing', async () => {
  const id = await call('tasks.add', ['private', 1], 'failed')
  const user = { username: 'viewer', password: 'a long enough password' }
  await post('users', { ...user, role: 'viewer' })
  const console = await open({}, (await post<{ token: string }>('auth/login', user)).token)
  const page = await console.goto(`/tasks/${id}`)
  await see(page, 'Arguments require the editor role.')
  expect(await page.locator('main').innerText()).toContain('TypeError')
  expect(await page.content()).not.toContain('private')
  for (const name of ['Retry', 'Call again'])
    expect(await page.getByRole('button', { name, exact: true }).getAttribute('aria-disabled')).toBe('true')
  expect(await console.findings()).toEqual([])
})

test('the task id of a run leads to the run', async () => {
  const { id } = await platform.api.submit(
    'name: unserved\ndag:\n  operator_list: [add]\n  operator_rels: {}\n  operator_details:\n    add: { task: tasks.add }\n',
  )
  const console = await open()
  const page = await console.goto(`/tasks?search=${id}`)
  await page.getByRole('link', { name: `Look up ${id}` }).click()
  await page.locator(`a[href="/runs/${id}"]`).waitFor()
  expect(await console.findings()).toEqual([])
})

test('the list keeps its rows while the server is unreachable, and says when the history is off', async () => {
  await call('tasks.echo', [], 'succeeded')
  const page = await (await open()).goto('/tasks?name=tasks.echo')
  await rows(page).waitFor()
  await platform.schedulers[0]!.process.stop()
  await see(page, /^As of /)
  expect([await page.locator('main').getByRole('alert').count(), await rows(page).count()]).toEqual([1, 1])
  platform.env['CELERIAC_TASK_HISTORY'] = 'false'
  await platform.start()
  await see(await (await open()).goto('/tasks'), 'CELERIAC_TASK_HISTORY=true')
})
