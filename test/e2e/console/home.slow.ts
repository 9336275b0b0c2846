/** Home, and the pages on which its causes are dealt with. */
import { useTestRedis } from '@celeriac/testkit'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { join } from 'node:path'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { Console, startBrowser, type Look } from '../../support/browser.ts'
import { Platform } from '../../support/platform.ts'
import { root } from '../../support/processes.ts'

let platform: Platform
let browser: Browser
let redis: Awaited<ReturnType<typeof useTestRedis>>
let status = 410
const receiver = createServer((_request, response) => response.writeHead(status).end())
const secret = 'never-shown'
const markup = '<img src=x>'

const tasksSource = (broker: string): string => `
import { Celeriac } from ${JSON.stringify(join(root, 'apps/cli/dist/bundles/chunks/index.js'))}
import { z } from ${JSON.stringify(join(root, 'node_modules/zod/index.js'))}
export const app = new Celeriac({ broker: ${JSON.stringify(broker)} })
app.task('mail.send', z.tuple([]), () => {})
let calls = 0
app.task('billing.charge', z.tuple([]), () => {
  if (calls++ === 0) throw new RangeError('the card was declined')
})
`

beforeAll(async () => {
  await once(receiver.listen(0, '127.0.0.1'), 'listening')
  ;[platform, redis] = [await Platform.create('embedded'), await useTestRedis()]
  const url = `http://127.0.0.1:${receiver.address().port}/${secret}`
  const target = { kind: 'webhook', url, secret: `whsec_${'A'.repeat(32)}` }
  platform.env['CELERIAC_NOTIFY_TARGETS'] = JSON.stringify({ 'on-call': target })
  platform.env['CELERIAC_CONNECTION_CRM'] = JSON.stringify({ url, token: secret })
  const tasks = join(platform.scratchDir, 'tasks.mjs')
  await writeFile(tasks, tasksSource(`${redis.url}?global_keyprefix=${redis.keyPrefix}`))
  browser = await startBrowser()
  await platform.start({ concurrency: 1, args: ['--import', tasks] })
})
afterAll(async () => {
  await browser?.close()
  await platform?.destroy()
  await redis?.close()
  receiver.close()
})

async function open(look: Look = {}, token = 'test-token'): Promise<Console> {
  const console = await Console.open(browser, { server: platform.api.url, token, look })
  onTestFinished(() => console.close())
  return console
}
const call = (method: string, path: string, body: object = {}) =>
  platform.api.json(method, `/api/v1/${path}`, JSON.stringify(body))
const register = (name: string, operator: object, top: object = {}) => {
  const document = JSON.stringify({ name, ...top, dag: { operator_details: { step: operator } } })
  return platform.api.json('POST', '/api/v1/dags', document, 'application/yaml')
}
const causes = (page: Page) => page.getByRole('list', { name: 'Needs attention' }).getByRole('listitem')
const results = (page: Page) => page.getByRole('list', { name: 'Latest results' }).getByRole('listitem')
const untilKinds = (kinds: readonly string[]) =>
  expect
    .poll(async () => (await platform.api.json('GET', '/api/v1/attention')).items.map(({ kind }) => kind))
    .toEqual(kinds)
async function confirm(page: Page, name: string): Promise<void> {
  await page.getByRole('dialog').getByRole('button', { name, exact: true }).click()
  await page.getByRole('dialog').waitFor({ state: 'detached' })
}

test('an empty installation shows first steps, and never claims that all is well without the server', async () => {
  const empty = await (await Platform.create('embedded')).start({ concurrency: 1 })
  onTestFinished(() => empty.destroy())
  const console = await Console.open(browser, { server: empty.api.url, token: 'test-token' })
  onTestFinished(() => console.close())
  const page = await console.goto('/')
  await page.getByRole('link', { name: /Build a DAG/ }).waitFor()
  const well = page.getByText('Nothing needs your attention.')
  await page.waitForResponse('**/api/v1/attention*')
  expect(await page.getByRole('heading', { level: 2 }).allInnerTexts()).toEqual(['Get started'])
  expect(await console.findings()).toEqual([])
  await page.route('**/api/v1/attention*', (route) => route.abort())
  await page.getByText('The server is not responding.').waitFor()
  expect(await well.count()).toBe(0)
})

test.each([
  ['en', ['Needs attention', 'Latest calls', 'Due next'], 'Succeeded'],
  ['zh', ['需要处理', '最近的调用', '即将运行'], '成功'],
] as const)('with tasks and no DAG, Home opens on the calls (%s)', async (language, headings, state) => {
  const console = await open({ language })
  const page = await console.goto('/')
  await expect.poll(() => page.getByRole('heading', { level: 2 }).allInnerTexts()).toEqual(headings)
  const { id } = await call('POST', 'task-calls', { name: 'mail.send' })
  const row = page.getByRole('listitem').filter({ has: page.locator(`a[href$="/tasks/${id}"]`) })
  await row.getByText(state).waitFor()
  expect(await console.findings()).toEqual([])
})

test('a pool is made, paused, found on Home, resumed, and removed; others are imported', async () => {
  const console = await open()
  const page = await console.goto('/pools')
  await page.getByRole('button', { name: 'New pool' }).click()
  await page.getByRole('dialog').getByLabel('Name').fill('night')
  await page.getByRole('dialog').getByLabel('Limit').fill('3')
  await confirm(page, 'Save')
  await page.getByRole('button', { name: 'Pause night' }).click()
  await page.getByText('Pausing replaces the limit of 3').waitFor()
  await confirm(page, 'Pause')
  await register('report', { algo_name: 'algo_local_test_sleep', params: { seconds: 0 } }, { pool: 'night' })
  const { id } = await call('POST', 'dags/report/runs')
  await console.goto('/')
  const cause = causes(page).filter({ hasText: '1 operator is waiting for it.' })
  await cause.getByRole('link', { name: 'See pools' }).click()
  await page.getByRole('button', { name: 'Resume night' }).click()
  await page.getByRole('dialog').getByLabel('Limit').fill('2')
  await confirm(page, 'Resume')
  await platform.api.waitFor(id, ['succeeded'])
  const { items } = await platform.api.json('GET', '/api/v1/pools')
  expect(items).toContainEqual(expect.objectContaining({ name: 'night', max_running: 2 }))
  await page.getByRole('button', { name: 'Remove night' }).click()
  await confirm(page, 'Remove')

  await page.getByRole('button', { name: 'Import' }).click()
  const dialog = page.getByRole('dialog')
  await dialog.getByLabel('fairscheduler.xml').fill('<allocations><pool')
  await dialog.getByRole('button', { name: 'Import' }).click()
  await dialog.getByRole('alert').waitFor()
  expect(await dialog.getByLabel('fairscheduler.xml').inputValue()).toBe('<allocations><pool')
  expect(console.faults.splice(0)).toEqual([expect.stringContaining('400')])
  await dialog.locator('input[type=file]').setInputFiles(join(root, 'examples', 'fairscheduler.xml'))
  await expect.poll(() => dialog.getByLabel('fairscheduler.xml').inputValue()).toContain('</allocations>')
  await dialog.getByRole('button', { name: 'Import' }).click()
  await confirm(page, 'Done')
  await page.getByRole('button', { name: 'Edit production' }).waitFor()
  expect(await console.findings()).toEqual([])
})

test('undelivered notifications lead from Home to their errors, a test of the target, and a resend', async () => {
  await register('told', { wait: { for: '1s' } }, { notify: { on_success: 'on-call' } })
  await Promise.all([call('POST', 'dags/told/runs'), call('POST', 'dags/told/runs')])
  const console = await open()
  const page = await console.goto('/')
  await causes(page).filter({ hasText: '2 notifications did not reach' }).getByRole('link').click()
  await page.getByRole('tab', { name: 'Targets' }).click()
  await page.getByRole('button', { name: 'Send a test' }).click()
  await page.getByText(/not delivered the receiver answered 410/).waitFor()
  expect(await page.content()).not.toContain(secret)
  status = 200
  await page.getByRole('tab', { name: 'Deliveries' }).click()
  await page.getByText('the receiver answered 410').nth(1).waitFor()
  await page.getByRole('checkbox').first().check()
  expect(await console.findings()).toEqual([])
  await page.getByRole('button', { name: 'Resend 2', exact: true }).click()
  await confirm(page, 'Resend')
  await page.getByText('No notifications match').waitFor()
  await untilKinds([])
})

test('a connection is checked from its worker, and its secrets are not shown', async () => {
  const console = await open()
  const page = await console.goto('/connections')
  for (const [answer, verdict] of [
    [200, 'works'],
    [401, 'failed'],
  ] as const) {
    status = answer
    await page.getByRole('button', { name: 'Check crm' }).click()
    await page.getByRole('table').getByText(verdict, { exact: true }).waitFor()
  }
  expect(await page.content()).not.toContain(secret)
  expect(await console.findings()).toEqual([])
})

test('a failed plain task is listed until it is retried, beside a queue without a consumer', async () => {
  for (const [name, queue] of [
    ['charge', null],
    ['mail', 'mail'],
  ]) {
    await call('PUT', `schedules/${name}`, {
      when: { cron: '0 2 1 1 *' },
      target: { task: 'billing.charge', queue },
    })
    await call('POST', `schedules/${name}/trigger`)
  }
  await untilKinds(['queue_without_consumer', 'failed_tasks'])
  const console = await open()
  const page = await console.goto('/')
  await causes(page)
    .filter({ hasText: 'Queue “mail” has no consumer' })
    .getByText('1 message is waiting')
    .waitFor()
  const failure = causes(page).filter({ hasText: 'RangeError: the card was declined' })
  await failure.getByRole('link', { name: 'Review and retry' }).click()
  await page.getByRole('table').getByText('billing.charge').first().waitFor()
  const { items } = await platform.api.json('GET', '/api/v1/attention')
  await call('POST', `task-calls/${items[1].task_id}/retry`)
  await untilKinds(['queue_without_consumer'])
  expect(await console.findings()).toEqual([])
})

test('sixteen failed days are one line, which leads to the failed runs of their DAG', async () => {
  const params = { exc_type: 'InvalidInput', message: `${markup} no file for \${{ run.due_date }}` }
  await register(
    'nightly',
    { algo_name: 'algo_local_test_fail', params },
    { schedule: '0 2 * 1 *', parameters: {} },
  )
  const { items } = await call('POST', 'dags/nightly/backfill', { from: '2024-01-01', to: '2024-01-16' })
  for (const { run_id: id } of items) await platform.api.waitFor(id, ['failed'])
  const checked = await platform.cli('attention', '--check')
  expect(checked).toMatchObject({
    code: 1,
    stdout: expect.stringContaining('16 runs of nightly failed at step'),
  })

  const phone = await open({ language: 'zh', theme: 'dark', width: 390 })
  await (await phone.goto('/')).getByText('nightly 有 16 次运行失败').waitFor()
  expect(await phone.findings()).toEqual([])
  const console = await open()
  const page = await console.goto('/')
  const cause = causes(page).filter({ hasText: 'nightly' })
  await cause.getByText(`${markup} no file for 2024-01-`).waitFor()
  expect(await cause.allTextContents()).toEqual([expect.stringContaining('16 runs of “nightly” failed')])
  expect(await console.findings()).toEqual([])
  await cause.getByRole('link', { name: 'Review and rerun' }).click()
  await page.waitForURL('**/dags/nightly/runs?state=failed')
})

test('an admin resets a password and makes a read-only token, and a viewer cannot pause a pool', async () => {
  await call('POST', 'users', { username: 'analyst', password: 'the-first-password' })
  const console = await open()
  const page = await console.goto('/admin')
  await page.getByRole('button', { name: 'Reset the password of analyst' }).click()
  await page.getByLabel('New password').fill('the-second-password')
  await confirm(page, 'Reset password')
  const { token } = await call('POST', 'auth/login', { username: 'analyst', password: 'the-second-password' })
  await page.getByRole('tab', { name: 'API tokens' }).click()
  await page.getByRole('button', { name: 'New token' }).click()
  await page.getByRole('dialog').getByLabel('Name', { exact: true }).fill('dashboard')
  await page.getByText(/^run: /).click()
  await page.getByText('Never expires').click()
  await page.getByRole('button', { name: 'Create token' }).click()
  await page.getByText('Copy it now').waitFor()
  const { items } = await platform.api.json('GET', '/api/v1/tokens?all=true')
  expect(items).toContainEqual(
    expect.objectContaining({ name: 'dashboard', scopes: ['read'], expires_at: null }),
  )
  expect(await console.findings()).toEqual([])

  const pools = await (await open({}, token)).goto('/pools')
  expect(await pools.getByRole('button', { name: 'Pause default' }).getAttribute('aria-disabled')).toBe(
    'true',
  )
})

test('a weekly schedule is made without cron, and Home reports that its file has not changed', async () => {
  await platform.api.json('POST', '/api/v1/datasets?name=orders', 'shop,amount\na,1\n', 'text/csv')
  await register('weekly', { algo_name: 'read_file', params: { dataset: 'orders' } })
  const console = await open()
  const page = await console.goto('/schedules?new=weekly')
  await page.getByRole('dialog').getByRole('textbox', { name: 'Name' }).fill('mondays')
  await page.getByRole('button', { name: 'every day Repeat' }).click()
  await page.getByRole('option', { name: 'every week' }).click()
  await page.getByLabel('Time of day').fill('07:00')
  expect(await console.findings()).toEqual([])
  await page
    .getByRole('dialog')
    .getByRole('button', { name: /^(Save|Create)/ })
    .click()
  await page.getByText('every Monday at 07:00').waitFor()
  for (const _ of [1, 2])
    await platform.api.waitFor((await call('POST', 'schedules/mondays/trigger')).run_id, ['succeeded'])
  await console.goto('/schedules?schedule=mondays')
  await page.getByRole('region', { name: 'Past times' }).getByText('suspicious result').waitFor()
  await console.goto('/')
  const result = results(page).filter({ hasText: 'weekly' })
  await result.getByText('has warnings').waitFor()
  const [file] = await Promise.all([
    page.waitForEvent('download'),
    result.getByRole('button', { name: 'Download' }).click(),
  ])
  expect(file.suggestedFilename()).toMatch(/^weekly-\d{4}-\d\d-\d\d\.xlsx$/)
  expect(await console.findings()).toEqual([])
  await causes(page).getByRole('link', { name: 'Check the result' }).click()
  await page.getByRole('button', { name: /^step: data set "orders" is the same/ }).waitFor()
})

test('a failure replaces the latest result and shows its upstream warning, and another team gets no buttons', async () => {
  const dag = {
    operator_rels: { read: ['large'] },
    operator_details: {
      read: { algo_name: 'read_file', params: { dataset: 'amounts' } },
      large: { algo_name: 'filter', params: { expression: 'amount > 1' } },
    },
  }
  const upload = (query: string, last: string) =>
    platform.api.json(
      'POST',
      `/api/v1/datasets?id=9&name=amounts${query}`,
      `amount\n${'1\n2\n'.repeat(10)}${last}\n`,
      'text/csv',
    )
  const trigger = async (state: 'succeeded' | 'failed') =>
    platform.api.waitFor((await call('POST', 'schedules/large/trigger')).run_id, [state])
  await upload('', '3')
  await platform.api.json(
    'POST',
    '/api/v1/dags',
    JSON.stringify({ name: 'large', schedule: '0 7 1 1 *', dag }),
    'application/yaml',
  )
  await trigger('succeeded')
  await upload('&replace=true', '?')
  await call('PUT', 'teams/risk')
  await call('POST', 'teams/risk/moves', { objects: [{ kind: 'dag', name: 'large' }] })
  const user = { username: 'outsider', password: 'a long enough password' }
  await call('POST', 'users', { ...user, role: 'editor' })
  const console = await open({}, (await call('POST', 'auth/login', user)).token)
  const page = await console.goto('/')
  await results(page).getByText('from an earlier file of amounts').waitFor()
  const { id } = await trigger('failed')
  await console.goto('/')
  const warning = /^Earlier, read warned: .*"amount"/
  const [cause, result] = [causes, results].map((list) => list(page).filter({ hasText: 'large' }))
  await cause.getByText(warning).waitFor()
  await result.getByText('failed').waitFor()
  expect(await cause.or(result).getByRole('button').count()).toBe(0)
  const changes = page.getByRole('button', {
    name: /^(Run|Run again|Rerun .*|Skip|Tags and note|Backfill|Pause)$/,
  })
  for (const [path, text] of [
    [`/runs/${id}`, warning],
    ['/dags/large/runs', 'Legend and keys'],
  ] as const) {
    await console.goto(path)
    await page.getByText(text).waitFor()
    await page.getByText('Team risk').waitFor()
    expect(await changes.allInnerTexts()).toEqual([])
    expect(await console.findings()).toEqual([])
  }
})
