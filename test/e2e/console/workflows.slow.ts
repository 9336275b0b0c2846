/** Waits, approvals, items and child runs, as a person meets them in the console. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Browser, Locator, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { finalStates } from '../../support/api-client.ts'
import { Console, startBrowser } from '../../support/browser.ts'
import { newestOf, operatorNamed, publish, registerDag } from '../../support/editor.ts'
import { Platform } from '../../support/platform.ts'

let platform: Platform
let browser: Browser
let inbox: string

beforeAll(async () => {
  inbox = await mkdtemp(join(tmpdir(), 'celeriac-inbox-'))
  platform = await Platform.create('embedded')
  platform.env['CELERIAC_READ_ROOTS'] = inbox
  browser = await startBrowser()
  await platform.start()
})
afterAll(async () => {
  await browser?.close()
  await platform?.destroy()
  await rm(inbox, { recursive: true })
})

const open = (): Promise<Console> =>
  Console.open(browser, { server: platform.schedulers[0]!.url, token: 'test-token', look: { width: 1_600 } })
const field = (page: Page, name: string): Locator =>
  page.getByLabel(name, { exact: true }).and(page.locator('input, textarea, select'))
const press = (within: Page | Locator, name: string | RegExp): Promise<void> =>
  within.getByRole('button', { name, exact: true }).click()
const tab = (page: Page, name: string | RegExp): Promise<void> => page.getByRole('tab', { name }).click()

async function add(page: Page, name: string): Promise<void> {
  const palette = page.getByRole('region', { name: 'Operators', exact: true })
  await palette.getByRole('searchbox').fill(name)
  await palette.getByRole('button', { name, exact: true }).dblclick()
  await page.getByRole('region', { name: `Operator ${name}`, exact: true }).waitFor()
}

test('an approval and a for_each are built with the forms, run, approved and looked into', async () => {
  const console = await open()
  const page = await console.goto('/dags/new')
  await field(page, 'Name').fill('built')
  await field(page, 'Run time limit').fill('2h')
  await add(page, 'Wait for a duration')
  await field(page, 'Duration *').fill('1s')
  await add(page, 'Wait for approval')
  await field(page, 'Question').fill('Load <b>all</b> shops?')
  await add(page, 'SQL')
  await page
    .getByRole('textbox', { name: 'Query', exact: true })
    .fill('SELECT ${{ item }} AS shop, ${{ operators.approval.comment }} AS note')
  await tab(page, 'Settings')
  await field(page, 'Repeat for each').fill('["north", "south", "west"]')
  await field(page, 'Items at a time').fill('2')
  await operatorNamed(page, 'Wait for approval').click()
  await tab(page, 'Settings')
  await field(page, 'Id').fill('sign_off')
  await field(page, 'Id').press('Enter')
  await page.getByRole('button', { name: 'No problems' }).waitFor()
  expect(await page.locator('.react-flow__edge').count()).toBe(2)
  expect(await console.findings()).toEqual([])

  await publish(page, 1)
  const { id } = await platform.api.json<{ id: string }>(
    'POST',
    '/api/v1/dags/built/runs',
    '{}',
    'application/json',
  )
  await console.goto(`/runs/${id}`)
  expect((await newestOf(platform.api, 'built')).source).toContain('${{ operators.sign_off.comment }}')
  await press(page, 'sign_off is waiting for approval')
  await page.getByRole('complementary').getByText('Load <b>all</b> shops?').waitFor()
  expect(await console.findings()).toEqual([])
  const approvals = await console.tab('/approvals')
  await approvals.getByText('Load <b>all</b> shops?').waitFor()
  await approvals.close()
  await field(page, 'Comment').fill('go ahead')
  await press(page, 'Approve')
  await page.getByRole('region', { name: 'Values' }).getByText('go ahead').waitFor()

  await operatorNamed(page, 'SQL').click()
  await page.getByText('3 of 3 items finished').waitFor()
  expect(await console.findings()).toEqual([])
  await press(page, 'sql.1')
  await tab(page, /Outputs/)
  await tab(page, 'Rows')
  await page.getByRole('row').filter({ hasText: 'south' }).getByText('go ahead').waitFor()
  await press(page, 'Back to the items')
  await page.getByRole('button', { name: 'Run sql.2 again', disabled: false }).waitFor()
  expect(await console.findings()).toEqual([])
  await console.close()
})

test('a failure is skipped, items are paged, a child is visited, and a second cancel ends the cleanup', async () => {
  await registerDag(platform.api, 'child', 'dag: { operator_details: { nap: { wait: 1d } } }')
  const details = {
    call: { run: 'child' },
    many: { wait: '1d', for_each: Array.from({ length: 120 }, (_, index) => index), max_active: 60 },
    broken: { wait: '1d', timeout: '1s' },
    optional: { wait: '1d', timeout: '1s', allow_failure: true },
    arrived: { wait: { file: join(inbox, 'missing.csv') } },
    release: { wait: '1d', trigger_rule: 'finally' },
  }
  const { id } = await platform.api.submit(
    JSON.stringify({ timeout: '2h', dag: { operator_details: details } }),
  )
  const console = await open()
  const page = await console.goto(`/runs/${id}`)
  await page.getByRole('button', { name: 'Allowed to fail: optional' }).waitFor()
  await press(page, /The failure started at broken/)
  await press(page, 'Skip')
  await press(page.getByRole('dialog'), 'Skip')
  await page.getByText(/^skipped by/).waitFor()

  await page.locator('.react-flow__node[data-id=arrived]').press('Enter')
  await page.getByText('Last unsuccessful check').waitFor()
  await page.locator('.react-flow__node[data-id=many]').press('Enter')
  const items = page.getByRole('region', { name: 'Items', exact: true })
  await press(page, /State of the items/)
  await page.getByRole('option', { name: /pending/ }).click()
  await items.getByText('many.60').waitFor()
  await press(page, 'Next page')
  await press(items, 'many.110')
  await press(page, 'Back to the items')
  await expect.poll(() => items.getByRole('row').count()).toBe(11)
  expect(await console.findings()).toEqual([])

  await page.getByRole('link', { name: 'Child runs' }).click()
  await page.getByRole('link', { name: 'child', exact: true }).click()
  await page.getByRole('heading', { name: 'child' }).waitFor()
  await page.getByRole('link', { name: 'call of the parent run' }).click()
  await page.getByText('Child run', { exact: true }).waitFor()
  await press(page, 'Cancel the run')
  await press(page, 'Stop the cleanup too')
  await press(page.getByRole('dialog'), 'Stop the cleanup too')
  expect((await platform.api.waitFor(id, finalStates)).state).toBe('cancelled')
  expect(console.faults).toEqual([])
  await console.close()
})

test('a schedule is given a source, and shows the event that fired it', async () => {
  for (const name of ['ingest', 'report'])
    await registerDag(platform.api, name, 'dag: { operator_details: { a: { wait: 0s } } }')
  const console = await open()
  const page = await console.goto('/dags/report')
  await press(page, 'Add a source')
  await field(page, 'Source 1').fill('ingest')
  await publish(page, 2)
  await console.goto('/schedules?schedule=report')
  await page.getByText('none yet').waitFor()
  await platform.api.json('POST', '/api/v1/dags/ingest/runs', '{}', 'application/json')
  await page.getByRole('region', { name: 'Past times' }).getByText('DAG ingest succeeds').waitFor()
  expect(await console.findings()).toEqual([])
  await console.close()
})

test('a command is given arguments and a reference with the forms', async () => {
  const source = 'dag:\n  operator_details:\n    ask: { wait: approval, coordinate: { x: 0, y: 0 } }\n'
  await registerDag(platform.api, 'calls', source)
  const console = await open()
  const page = await console.goto('/dags/calls')
  await add(page, 'Run a command')
  await field(page, 'Connection *').fill('dbt')
  for (const text of ['a b', '--by=${{ operators.ask.b']) {
    await press(page, 'Add an argument')
    await page.keyboard.insertText(text)
  }
  await page.locator('option[value="--by=${{ operators.ask.by }}"]').waitFor({ state: 'attached' })
  await page.keyboard.insertText('y }}')
  await expect.poll(() => page.locator('.react-flow__edge').count()).toBe(1)
  await add(page, 'Call an HTTP server')
  await field(page, 'Connection *').fill('crm')
  await press(page, 'Add to Headers')
  await field(page, 'Headers 1: Name').fill('X-Code')
  await field(page, 'Headers 1: Value').fill('007')
  await press(page.getByRole('group', { name: 'Method' }), 'Use a reference')
  await field(page, 'Method').fill('${{ operators.ask.comment }}')
  expect(await console.findings()).toEqual([])
  await publish(page, 2)
  expect((await newestOf(platform.api, 'calls')).document).toMatchObject({
    dag: {
      operator_details: {
        command: { command: { connection: 'dbt', args: ['a b', '--by=${{ operators.ask.by }}'] } },
        http: { http: { headers: { 'X-Code': '007' }, method: '${{ operators.ask.comment }}' } },
      },
    },
  })
  await console.close()
})
