/** The Tasks pages, with an unchanged Python Celery worker on Redis, as a user of Flower has it. */
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { startBrowser, type Console } from '../../support/browser.ts'
import { Platform } from '../../support/platform.ts'
import { openConsole } from './scenarios/scene.ts'
import {
  call,
  post,
  prepareCelery,
  press,
  read,
  retryFailedTask,
  rows,
  see,
  showMarkupInTasks,
  stateOf,
  type CeleryOnRedis,
} from './scenarios/tasks.ts'

let platform: Platform
let browser: Browser
let celery: CeleryOnRedis

beforeAll(async () => {
  platform = await Platform.create('embedded')
  celery = await prepareCelery(platform)
  browser = await startBrowser()
  await celery.start()
  await platform.start()
})
afterAll(async () => {
  await browser?.close()
  await platform?.destroy()
  await celery?.stop()
})

const open = (): Promise<Console> => openConsole({ platform, browser })

test('a failed Python task is found, its traceback is read, and its retry succeeds', () =>
  retryFailedTask({ platform, browser }, celery))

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
  for (const text of ['one', 'two', 'cut...']) await call(platform, 'tasks.fail', [text], 'failed')
  const console = await open()
  const page = await console.goto('/tasks?name=tasks.fail')
  await rows(page).first().getByRole('checkbox').check()
  await call(platform, 'tasks.fail', ['three'], 'failed')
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
  const running = await call(platform, 'tasks.nap', [600], 'running')
  // The worker would not stop while the call runs.
  onTestFinished(
    async () => void (await post(platform, 'task-revocations', { ids: [running], terminate: true })),
  )
  const waiting = await call(platform, 'tasks.nap', [1], 'waiting', { queue: 'unserved' })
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
  expect(await read(platform, waiting)).toMatchObject({ state: 'revoked' })
  expect(await console.findings()).toEqual([])
})

test('markup stays text, on a phone and in Chinese too', () => showMarkupInTasks({ platform, browser }))

test('a viewer sees the error but no arguments, and can change nothing', async () => {
  const id = await call(platform, 'tasks.add', ['private', 1], 'failed')
  const user = { username: 'viewer', password: 'a long enough password' }
  await post(platform, 'users', { ...user, role: 'viewer' })
  const console = await openConsole(
    { platform, browser },
    {},
    (await post<{ token: string }>(platform, 'auth/login', user)).token,
  )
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
  await call(platform, 'tasks.echo', [], 'succeeded')
  const page = await (await open()).goto('/tasks?name=tasks.echo')
  await rows(page).waitFor()
  await platform.schedulers[0]!.process.stop()
  await see(page, /^As of /)
  expect([await page.locator('main').getByRole('alert').count(), await rows(page).count()]).toEqual([1, 1])
  platform.env['CELERIAC_TASK_HISTORY'] = 'false'
  await platform.start()
  await see(await (await open()).goto('/tasks'), 'CELERIAC_TASK_HISTORY=true')
})
