/** Parameters, conditions, pools and partial runs, as a person meets them in the console. */
import type { RunView } from '@celeriac/contracts/http'
import type { Browser, Locator, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { finalStates } from '../../support/api-client.ts'
import { Console, startBrowser, type Look } from '../../support/browser.ts'
import { newestOf, operatorNamed, publish, registerDag } from '../../support/editor.ts'
import { Platform } from '../../support/platform.ts'

const source = `parameters:
  day: { type: date, description: The day of the orders. } # It has no default.
  region: { enum: [eu, us], default: eu }
  least: { type: integer, default: 3, minimum: 0 }
  columns: [region]
notify: { deadline: 2h }
cache: true
dag:
  operator_list: [orders, summary, alarm]
  operator_rels:
    orders: [summary]
  operator_details:
    orders:
      algo_name: algo_local_sql
      cn_name: Orders
      coordinate: { x: 0, y: 0 }
      params:
        query: SELECT \${{ parameters.region }} AS region, DATE \${{ parameters.day }} AS sold_on
    summary:
      algo_name: algo_local_describe
      cn_name: Summary
      coordinate: { x: 0, y: 140 }
      params: { columns: '\${{ parameters.columns }}' }
    alarm:
      algo_name: algo_local_pass_through
      cn_name: Alarm
      coordinate: { x: 280, y: 140 }
      when: orders.rows < least
      resources: { labels: [siren] }
`

let platform: Platform
let browser: Browser

beforeAll(async () => {
  platform = await Platform.create('embedded')
  // Resources count only where a worker declares some.
  platform.env['CELERIAC_CPUS'] = '2'
  browser = await startBrowser()
  await platform.start()
})
afterAll(async () => {
  await browser?.close()
  await platform?.destroy()
})

const open = (look: Look = {}): Promise<Console> =>
  Console.open(browser, { server: platform.schedulers[0]!.url, token: 'test-token', look })
const field = (page: Page, name: string): Locator => page.getByRole('textbox', { name, exact: true })
const press = (page: Page, name: string | RegExp): Promise<void> =>
  page.getByRole('button', { name, exact: true }).click()

/** Presses Start, and returns the run that the page goes to when it has ended. */
async function start(page: Page): Promise<RunView> {
  const before = new URL(page.url()).pathname
  await press(page, 'Start')
  await page.waitForURL(({ pathname }) => pathname !== before && pathname.startsWith('/runs/'))
  const id = new URL(page.url()).pathname.slice('/runs/'.length)
  await platform.api.waitFor(id, finalStates)
  return platform.api.json('GET', `/api/v1/runs/${id}`)
}

test('a run asks for its values, says which is wrong, and hands them on to a partial run', async () => {
  await registerDag(platform.api, 'asked', source)
  const console = await open()
  const page = await console.goto('/dags')
  await press(page, 'Run asked')
  await field(page, 'least').fill('-1')
  await press(page, 'Start')
  await page.getByText('Enter a value.').waitFor()
  await page.getByText('least must be at least 0').waitFor()
  expect((await console.findings()).filter((finding) => !finding.includes('status of 422'))).toEqual([])
  await field(page, 'day *').fill('2026-01-31')
  await field(page, 'least').fill('1')
  await press(page, /region/)
  await page.getByRole('option', { name: 'us' }).click()
  const { context } = await start(page)
  expect(context?.parameters).toEqual({ day: '2026-01-31', region: 'us', least: 1, columns: ['region'] })
  await page.getByText('region = us').waitFor()
  await expect.poll(() => page.locator('.react-flow__edge').count()).toBe(2)

  await operatorNamed(page, 'Summary').click()
  await page.getByRole('complementary').getByRole('button', { name: 'Run again' }).click()
  await page.getByRole('radio', { name: /^Only/ }).check()
  await page.getByText('More options').click()
  await page.getByRole('textbox', { name: 'Head start in seconds' }).fill('30')
  await page.getByRole('list', { name: 'Kept from this run' }).getByText('orders').waitFor()
  expect((await start(page)).context).toEqual(context)
  await console.close()
})

test('the editor sets conditions, pools and the cache, and leaves all else as it is written', async () => {
  const { id } = await registerDag(platform.api, 'edited', source)
  const console = await open()
  const page = await console.goto(`/dags/${id}`)
  await field(page, 'Priority').fill('30')
  await operatorNamed(page, 'Summary').click()
  expect(await field(page, 'Columns').inputValue()).toBe('${{ parameters.columns }}')
  await page.getByRole('tab', { name: 'Settings' }).click()
  await field(page, 'Condition').fill("region = 'eu'")
  await page.getByRole('combobox', { name: 'Cache' }).selectOption('false')
  await field(page, 'Pool').fill('backfill')
  await publish(page, 2)
  const added = "      when: region = 'eu'\n      cache: false\n      pool: backfill\n"
  expect((await newestOf(platform.api, id)).source).toBe(
    `${source.replace('    alarm:', `${added}$&`)}priority: 30\n`,
  )
  expect(console.faults).toEqual([])
  await console.close()
})

test('a schedule is given values', async () => {
  await registerDag(platform.api, 'scheduled', source)
  const console = await open()
  const page = await console.goto('/schedules')
  await press(page, 'New schedule')
  await field(page, 'Name').fill('nightly')
  // A list without choices does not open, and the due times move the fields when they arrive.
  await page.locator('option[value=scheduled]').waitFor({ state: 'attached' })
  await page.getByRole('dialog').getByRole('listitem').first().waitFor()
  await press(page, /DAG$/)
  await page.getByRole('option', { name: 'scheduled' }).click()
  await field(page, 'day *').fill('2026-01-31')
  await press(page, 'Save')
  await field(page, 'day *').waitFor({ state: 'detached' })
  expect(await platform.api.json('GET', '/api/v1/schedules/nightly')).toHaveProperty('target.parameters', {
    day: '2026-01-31',
  })
  await console.close()
})

test('what an operator lacks is told in Chinese', async () => {
  await registerDag(platform.api, 'unplaced', source)
  const console = await open({ language: 'zh' })
  const page = await console.goto('/dags')
  await press(page, /unplaced/)
  await field(page, 'day *').fill('2026-01-31')
  await field(page, 'day *').press('Enter')
  await operatorNamed(page, 'Alarm').click()
  await page.getByText('需要 siren=true').waitFor()
  await console.close()
})
