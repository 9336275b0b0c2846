/** The history of a DAG, its backfills and its schedules, as a person on call meets them. */
import { useTestRedis } from '@celeriac/testkit'
import type { DagGridView, ScheduleView } from '@celeriac/contracts/http'
import { readFile } from 'node:fs/promises'
import type { Browser, Locator, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Console, startBrowser } from '../../support/browser.ts'
import { registerDag } from '../../support/editor.ts'
import { inProcessCli } from '../../support/in-process-cli.ts'
import { Platform } from '../../support/platform.ts'
import { button, countStates, patience, rerunFailedDays } from './scenarios/dag-page.ts'

let platform: Platform
let browser: Browser
let redis: Awaited<ReturnType<typeof useTestRedis>>

beforeAll(async () => {
  platform = await Platform.create('embedded')
  redis = await useTestRedis()
  platform.env['CELERIAC_TASK_BROKER_URL'] = `${redis.url}?global_keyprefix=${redis.keyPrefix}`
  browser = await startBrowser()
  await platform.start()
})
afterAll(async () => {
  await browser?.close()
  await platform?.destroy()
  await redis?.close()
})

const open = (): Promise<Console> =>
  Console.open(browser, { server: platform.schedulers[0]!.url, token: 'test-token' })
const get = <T>(path: string): Promise<T> => platform.api.json('GET', `/api/v1/${path}`)
const post = (path: string, body: object) =>
  platform.api.json('POST', `/api/v1/${path}`, JSON.stringify(body))
const field = (page: Page, name: string): Locator =>
  page.getByLabel(name, { exact: true }).and(page.locator('input, textarea'))

test('the 16 failed days among 54 are found and rerun in three clicks', () =>
  rerunFailedDays({ platform, browser }))

const asks = (operator: string): string =>
  `schedule: '0 2 * * *'\ndag:\n  operator_details:\n    ${operator}: { wait: approval }\n`

test('a backfill shows its plan, starts, loses some runs to a bulk cancel, and is cancelled', async () => {
  await registerDag(platform.api, 'asks', asks('ask'))
  const console = await open()
  const page = await console.goto('/dags/asks/runs')
  await button(page, 'Backfill').click()
  const dialog = page.getByRole('dialog')
  await dialog.getByLabel('From', { exact: true }).fill('2024-01-01')
  await dialog.getByLabel('To', { exact: true }).fill('2024-01-06')
  await button(page, 'Show the plan').click()
  await page.getByText('Due times: 6. To run: 6. Kept: 0.').waitFor()
  expect(await countStates(platform, 'asks')).toEqual({})
  expect(await console.findings()).toEqual([])
  await button(page, 'Start 6 runs').click()
  await page.getByText('0 of 6 finished').waitFor()

  await page.getByRole('gridcell', { name: /^Select the run of Jan 4/ }).click()
  await page.getByRole('gridcell', { name: /^Select the run of Jan 6/ }).click({ modifiers: ['Shift'] })
  await button(page, 'Cancel 3').click()
  await button(page, 'Cancel 3 runs').click()
  await button(page, 'Done').click()
  await page.getByText('3 of 6 finished').waitFor()
  await button(page, 'Cancel the backfill').click()
  await button(dialog, 'Cancel the backfill').click()
  await expect.poll(() => countStates(platform, 'asks'), patience).toEqual({ cancelled: 6 })
  await page.getByRole('progressbar').waitFor({ state: 'detached' })
  expect(await console.findings()).toEqual([])
  await console.close()
})

test('older runs load on request, and only the cells in view exist', async () => {
  await registerDag(platform.api, 'long', asks('ask'))
  await post('dags/long/backfill', { from: '2024-01-01', to: '2024-04-29', max_active: 1 })
  const console = await open()
  const page = await console.goto('/dags/long/runs')
  await page.getByText('The latest 100 runs').waitFor()
  await button(page, 'Older runs').click()
  await page.getByText('120 runs').waitFor()
  const [first, last] = ['Jan 1,', 'Apr 29,'].map((name) => page.getByRole('columnheader', { name }))
  expect([await first.count(), await last.count()]).toEqual([0, 1])
  await page.getByRole('grid').press('Home')
  await first.waitFor()
  await field(page, 'To').fill('2024-01-10')
  await page.getByText('10 runs', { exact: true }).waitFor()
  const cancelled = await inProcessCli(platform, 'dags', 'cancel', 'long', '--from', '2024-04-01')
  expect(cancelled).toMatchObject({ code: 0, stdout: expect.stringContaining('29 cancelled') })
  expect(await countStates(platform, 'long')).toEqual({ cancelled: 29, queued: 71 })
  await console.close()
})

test('one of two schedules is paused, and any two versions are compared', async () => {
  for (const operator of ['one', 'two', 'three']) await registerDag(platform.api, 'twice', asks(operator))
  await post('schedules', { name: 'noon', when: { cron: '0 12 * * *' }, target: { dag: 'twice' } })
  const console = await open()
  const page = await console.goto('/dags/twice/runs')
  await button(page, 'Pause').click()
  await page.getByRole('dialog').getByText('noon').click()
  await button(page.getByRole('dialog'), 'Pause').click()
  await button(page, 'Resume').waitFor()
  expect((await get<DagGridView>('dags/twice/grid')).schedules).toMatchObject([
    { name: 'noon', enabled: true },
    { name: 'twice', enabled: false },
  ])

  await page.getByRole('tab', { name: 'Versions' }).click()
  await page.getByRole('heading', { name: 'v2 → v3' }).waitFor()
  await button(page, /Compare v3 with/).click()
  await page.getByRole('option', { name: 'v1' }).click()
  await page.getByText('one: { wait: approval }').waitFor()
  const [download] = await Promise.all([page.waitForEvent('download'), button(page, 'Download').click()])
  expect(await readFile(await download.path(), 'utf8')).toBe(asks('three'))
  expect(await console.findings()).toEqual([])
  await console.close()
})

test('a version whose step has files is downloaded as an archive', async () => {
  const files = { 'step.py': 'def run(inputs, params):\n    return None\n' }
  const { id } = (await post('bundles', { files })) as { id: string }
  const step = `{ algo_name: python, params: { file: step.py, bundle: '${id}' } }`
  await registerDag(platform.api, 'coded', `dag: { operator_details: { clean: ${step} } }`)
  const console = await open()
  const page = await console.goto('/dags/coded/runs?tab=versions')
  const [download] = await Promise.all([page.waitForEvent('download'), button(page, 'Download').click()])
  const archive = await readFile(await download.path(), 'latin1')
  for (const part of ['dag.yaml', step, 'steps/clean/step.py', files['step.py']])
    expect(archive).toContain(part)
  await console.close()
})

test('the schedules page names DAGs, has one next time, schedules a task, and reports a server that is down', async () => {
  const { id } = await registerDag(platform.api, 'by-id', 'dag: { operator_details: { a: { wait: 0s } } }')
  await post('schedules', { name: 'weekly', when: { every: '7d' }, target: { dag: id } })
  const { next_due_at: next } = await get<ScheduleView>('schedules/weekly')
  const console = await open()
  const page = await console.goto('/schedules')
  await page
    .getByRole('row', { name: /weekly/ })
    .getByRole('link', { name: 'by-id' })
    .waitFor()
  await page.getByRole('link', { name: 'weekly' }).click()
  const times = page.getByRole('list', { name: 'Next due times' }).locator('time')
  expect(await times.first().getAttribute('datetime')).toBe(next)
  expect(await console.findings()).toEqual([])
  await page.keyboard.press('Escape')

  await button(page, 'New schedule').click()
  await field(page, 'Name').fill('sweep')
  await button(page, /Starts/).click()
  await page.getByRole('option', { name: 'a Celery task' }).click()
  await field(page, 'Task').fill('app.sweep')
  await field(page, 'Keyword arguments').fill('{"shop": 1e999}')
  await page.getByText('A number is too large to keep its digits.').waitFor()
  await field(page, 'Keyword arguments').fill('{"shop": 7.0}')
  expect(await console.findings()).toEqual([])
  await button(page, 'Save').click()
  await page.getByRole('link', { name: 'sweep', exact: true }).waitFor()
  expect(await get('schedules/sweep')).toMatchObject({
    target: { task: 'app.sweep', kwargs: { shop: 7 }, form: { '.kwargs': { '.shop': 'float' } } },
  })

  await button(page, 'Start weekly now').click()
  // Both clicks arrive before the button can render as disabled.
  await button(page, 'Start now').evaluate((confirm: HTMLElement) => {
    confirm.click()
    confirm.click()
  })
  await page.getByRole('dialog').waitFor({ state: 'detached' })
  expect(await get('schedules/weekly/firings')).toMatchObject({ items: [{ cause: 'manual' }] })

  await button(page, 'Pause sweep').press('Enter')
  await button(page, 'Resume sweep').dblclick()
  await button(page, 'Pause sweep').waitFor()

  await page.route('**/api/v1/schedules?*', (route) => route.abort())
  await page.reload()
  await page.getByText('The server is not responding.').waitFor()
  expect(await page.getByText('No schedules').count()).toBe(0)
  await console.close()
})
