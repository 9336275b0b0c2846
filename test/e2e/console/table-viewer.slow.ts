/** The table viewer on an output and on a data set, and the positive label from an evaluation to its model. */
import { createClient, type Client } from '@celeriac/client'
import { readFile } from 'node:fs/promises'
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Console, startBrowser } from '../../support/browser.ts'
import { Platform } from '../../support/platform.ts'

const document = `
name: loans
dag:
  operator_rels: { rows: [scale], scale: [unique], unique: [sorted], sorted: [train, predict], train: [predict, deploy], predict: [evaluate], evaluate: [deploy] }
  operator_details:
    rows:
      algo_name: sql
      params:
        query: >-
          SELECT i AS id, ['Berlin', '北京', '=1+1'][i % 3 + 1] AS city, i / 7 AS amount,
          DATE '2025-01-01' + i::INT AS day, if(i > 200, 'bad', 'good') AS risk FROM range(300) t(i)
    long: { algo_name: sql, params: { query: SELECT 1 AS n FROM range(1048576) } }
    scale: { algo_name: standardize, params: { columns: [amount] } }
    unique: { algo_name: deduplicate }
    sorted: { algo_name: sort, params: { by: [{ column: city, order: descending }] } }
    train: { algo_name: random_forest, params: { target: risk, features: [amount], n_estimators: 2 } }
    predict: { algo_name: predict }
    evaluate: { algo_name: evaluate, params: { target: risk, positive: bad } }
    deploy: { algo_name: deploy, params: { name: loans } }`

let platform: Platform
let browser: Browser
let user: Console
let client: Client
let run: string

beforeAll(async () => {
  platform = await (await Platform.create('embedded')).start()
  const access = { server: platform.api.url, token: platform.api.token }
  client = createClient(access)
  run = (await platform.api.submit(document)).id
  browser = await startBrowser()
  user = await Console.open(browser, access)
  await platform.api.waitFor(run, ['succeeded'])
})
afterAll(async () => {
  await browser?.close()
  await platform?.destroy()
})

const press = (name: string) => user.page.getByRole('button', { name, exact: true }).click()
const firstCell = () =>
  user.page.getByRole('region', { name: 'Rows', exact: true }).getByRole('cell').first().innerText()

async function choose(label: RegExp, option: string): Promise<void> {
  await user.page.getByRole('button', { name: label }).click()
  await user.page.getByRole('option', { name: option }).click()
}

async function download(format: string): Promise<string> {
  await press('Download')
  const [file] = await Promise.all([
    user.page.waitForEvent('download'),
    user.page.getByRole('menuitem', { name: format }).click(),
  ])
  return readFile(await file.path(), 'utf8')
}

test('an output is sorted, filtered, charted and downloaded beyond its first page', async () => {
  const page = await user.goto(`/runs/${run}?operator=rows&view=outputs`)
  await page.getByText('Rows 1 to 50 of 300').waitFor()
  await press('amount')
  await press('amount')
  await page.getByRole('cell', { name: '299', exact: true }).waitFor()
  await press('Filter')
  await choose(/Column$/, 'city')
  await page.getByRole('textbox', { name: 'Value' }).fill('=1')
  expect(await user.findings()).toEqual([])
  await page.keyboard.press('Enter')
  await page.getByText('100 of 300 rows').waitFor()
  await press('Next page')
  await page.getByText('showing 51 to 100').waitFor()
  expect(await firstCell()).toBe('149')
  const lines = (await download('CSV for spreadsheets')).trim().split('\n')
  expect(lines).toHaveLength(101)
  expect(lines[1]).toMatch(/^299,"?'=1\+1/)
  await press('Open full screen')
  await page.getByRole('tab', { name: 'Chart' }).click()
  await press('Remove: city contains =1')
  await choose(/Measure$/, 'amount')
  await page.getByRole('img', { name: 'Mean of amount by city' }).getByText('北京').waitFor()
  expect(await user.findings()).toEqual([])
})

test('a table that is too long for Excel says so before the download', async () => {
  const page = await user.goto(`/runs/${run}?operator=long&view=outputs`)
  await press('Download')
  await page.getByRole('menuitem', { name: 'Excel', disabled: true }).getByText('1,048,575 rows').waitFor()
})

test('a data set has the same viewer', async () => {
  const csv = 'city,amount\nParis,10\nBerlin,9\nRome,2.5\n'
  const { id } = await platform.api.json<{ id: number }>(
    'POST',
    '/api/v1/datasets?name=cities',
    csv,
    'text/csv',
  )
  const page = await user.goto(`/datasets/${id}`)
  await press('amount')
  await press('Filter')
  await choose(/Column$/, 'amount')
  await choose(/Condition$/, '>')
  await page.getByLabel('Value').fill('2.5')
  await press('Add filter')
  await page.getByText('2 of 3 rows').waitFor()
  expect(await firstCell()).toBe('Berlin')
  expect(await download('Excel')).toMatch(/^PK/)
  expect((await download('CSV for programs')).match(/Berlin|Paris|Rome/g)).toEqual(['Berlin', 'Paris'])

  await page.route(/\/export\?/, (route) => route.abort())
  await press('Download')
  await page.getByRole('menuitem', { name: 'Parquet' }).click()
  const failure = page.getByRole('alert').filter({ hasText: 'The server is not responding.' })
  expect(await failure.innerText()).toContain('Try again')
  await page.unrouteAll()
  const [file] = await Promise.all([page.waitForEvent('download'), press('Try again')])
  expect(file.suggestedFilename()).toMatch(/\.parquet$/)
  await failure.waitFor({ state: 'detached' })
})

test('scores name the label of the evaluation, and a model repeats transforms from before a sort', async () => {
  const { items } = await client.listExperiments()
  expect(items[0]?.positive_labels).toMatchObject({ recall: 'bad', f1: 'bad' })
  const model = await client.getModelVersion('loans', 1)
  expect(model.deployment['transforms']).toHaveLength(1)
  expect(model.serving_check?.findings).toEqual([])
  for (const path of [`/runs/${run}?operator=evaluate`, '/experiments', '/models/loans'])
    await (await user.goto(path)).getByText('of “bad”').first().waitFor()
})
