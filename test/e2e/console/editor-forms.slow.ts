/** The editor's forms and palette, for a DAG with SQL and Python in front of its trainer. */
import { dataSet } from '@celeriac/testkit'
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Console, startBrowser } from '../../support/browser.ts'
import { edgesOf, newestOf, operatorNamed, publish, registerDag, runTrial } from '../../support/editor.ts'
import { Platform } from '../../support/platform.ts'

let platform: Platform
let browser: Browser

beforeAll(async () => {
  browser = await startBrowser()
  platform = await Platform.create('embedded').then((created) => created.start())
  await platform.api.uploadFile('id=40&name=credit', dataSet('UCI_Credit_Card'))
})
afterAll(async () => {
  await browser?.close()
  await platform?.destroy()
})

const source = `dag:
  operator_rels:
    read: [{ target: label, target_index: 0 }]
    label: [monthly]
    monthly: [split]
    split: [{ target: train, source_index: 0 }]
  operator_details:
    read: { algo_name: read_file, params: { dataset: 40 } }
    label:
      algo_name: sql
      params: { query: 'SELECT LIMIT_BAL AS amount, (PAY_0 > 0)::INT AS risk FROM t1 LIMIT 200' }
    monthly:
      algo_name: python
      params:
        code: |
          def run(inputs, params):
              return inputs[0].assign(monthly=inputs[0].amount / 12)
    split: { algo_name: split }
    train: { algo_name: algo_local_model_forest, params: { target: risk, n_estimators: 5, max_features: 0.5 } }
`

async function openTrainer(name: string): Promise<Console> {
  await registerDag(platform.api, name, source)
  const console = await Console.open(browser, { server: platform.schedulers[0]!.url, token: 'test-token' })
  await console.goto(`/dags/${name}?operator=train`)
  return console
}

test('pickers guess from the nearest preview and say so, until a draft run knows the columns', async () => {
  const console = await openTrainer('columns')
  const { page } = console
  const offered = () =>
    page
      .getByRole('combobox', { name: 'Label column' })
      .evaluate((input: HTMLInputElement) => [...(input.list?.options ?? [])].map(({ value }) => value))
  const guess = page.getByText('The suggested columns are a guess').first()
  await expect.poll(offered).toEqual(['amount', 'risk'])
  await guess.waitFor()
  await operatorNamed(page, 'Read file').getByText('Data set: credit').waitFor()
  // The plan of an older scheduler lists no effects, which does not mean that there are none.
  await page.route(/\/run-plans\?/, async (route) => {
    const plan = await (await route.fetch()).json()
    await route.fulfill({ json: { ...plan, effects: undefined } })
  })
  await page.getByRole('button', { name: 'Run draft' }).click()
  const question = page.getByRole('dialog', { name: 'The effects of this run are unknown' })
  await runTrial(page, platform.api, () => question.getByRole('button', { name: 'Run with effects' }).click())
  await expect.poll(offered).toEqual(['amount', 'risk', 'monthly'])
  await guess.waitFor({ state: 'detached' })
  expect(await console.findings()).toEqual([])
  await console.close()
})

test('unreadable input is an error, 1.0 stays a float, and each click adds one wired operator', async () => {
  const console = await openTrainer('clicks')
  const { page } = console
  const trees = page.getByRole('textbox', { name: 'Trees' })
  await trees.fill('1,5')
  await page.getByRole('button', { name: /^Errors: 1/ }).waitFor()
  await trees.fill('6')
  await page.getByRole('button', { name: /^Errors: 1/ }).waitFor({ state: 'detached' })

  // The document cannot hold this number. It blocks the draft even while its form is closed.
  await trees.fill('1e999')
  await operatorNamed(page, 'SQL').click()
  expect(await page.getByRole('button', { name: /^Errors: 1/ }).count()).toBe(1)
  const inputs = page.getByRole('button', { name: /^SQL, t\d/ })
  await expect.poll(() => inputs.count()).toBe(1)
  await page.getByRole('button', { name: '3 optional inputs' }).click()
  await expect.poll(() => inputs.count()).toBe(4)
  await page.getByRole('button', { name: 'Publish', exact: true }).click()
  const dialog = page.getByRole('dialog')
  await dialog.getByText('Trees: 1e999 is too large').waitFor()
  expect(await dialog.getByRole('button', { name: 'Publish', exact: true }).isDisabled()).toBe(true)
  await dialog.getByRole('button', { name: 'Cancel' }).click()
  await page.getByRole('button', { name: 'Run draft' }).click()
  await page.getByRole('alert').getByText('Trees: 1e999 is too large').waitFor()
  expect(await trees.inputValue()).toBe('1e999')

  // It survives a new id and another language, and a reload or another page asks first.
  await page.getByRole('tab', { name: 'Settings' }).click()
  const id = page.getByRole('textbox', { name: 'Id', exact: true })
  const oldId = await id.inputValue()
  await id.fill('renamed')
  await id.press('Enter')
  await page.getByRole('tab', { name: 'Parameters' }).click()
  expect(await trees.inputValue()).toBe('1e999')
  await page.getByRole('tab', { name: 'Settings' }).click()
  await id.fill(oldId)
  await id.press('Enter')
  await operatorNamed(page, 'SQL').click()
  const chooseLanguage = async (settings: string, language: string) => {
    await page.getByRole('button', { name: settings, exact: true }).click()
    await dialog.getByRole('button', { name: /Language|语言/ }).click()
    await page.getByRole('option', { name: language }).click()
    await dialog.getByRole('button', { name: language === 'English' ? 'Close' : '关闭' }).click()
  }
  await chooseLanguage('Preferences', '中文')
  await page.locator(`.react-flow__node[data-id="${oldId}"]`).click()
  await page.getByText('1e999').first().waitFor()
  await chooseLanguage('偏好设置', 'English')
  expect(await trees.inputValue()).toBe('1e999')
  expect(await page.evaluate(() => dispatchEvent(new Event('beforeunload', { cancelable: true })))).toBe(
    false,
  )
  await page.getByRole('link', { name: 'Home' }).click()
  await dialog.getByText('Trees: 1e999 is too large').waitFor()
  await dialog.getByRole('button', { name: 'Cancel' }).click()
  await trees.fill('15')
  await page.getByRole('combobox', { name: 'Features per split' }).fill('1.0')

  const palette = page.getByRole('region', { name: 'Operators', exact: true })
  await page.getByRole('button', { name: 'Operators', exact: true }).click()
  await palette.getByRole('button', { name: 'Predict', exact: true }).dblclick()
  await palette.getByRole('button', { name: 'Evaluate', exact: true }).click()
  await page.getByRole('combobox', { name: 'Label column' }).fill('risk')
  await palette.getByRole('button', { name: 'Deploy model', exact: true }).press('Enter')
  await page.getByRole('textbox', { name: 'Model name' }).fill('risk')
  await publish(page, 2)
  const published = await newestOf(platform.api, 'clicks')
  expect(published.source).toContain('max_features: 1.0')
  expect(edgesOf(published).filter((edge) => /predict|deploy/.test(edge))).toEqual([
    'model_eval 0 → model_deploy 1',
    'model_forest 0 → model_deploy 0',
    'model_forest 0 → model_predict 1',
    'model_predict 0 → model_eval 0',
    'split_data 1 → model_predict 0',
  ])
  await console.close()
})

test('the navigation is a rail in the editor until it is unfolded, and Python opens in a large editor', async () => {
  const console = await openTrainer('wide')
  const { page } = console
  await page.getByRole('button', { name: 'Unfold the navigation' }).click()
  await console.goto('/dags/wide?operator=monthly')
  await page.getByRole('button', { name: 'Fold the navigation', exact: true }).waitFor()
  await page.getByRole('button', { name: 'Open Code in a large editor' }).click()
  await page.getByRole('dialog').getByRole('textbox').and(page.locator(':focus')).waitFor()
  await page.keyboard.type('# ')
  await page.getByRole('dialog').getByRole('button', { name: /^risk/ }).click()
  expect(await console.findings()).toEqual([])
  await page.getByRole('button', { name: 'Done' }).click()
  await page.getByRole('textbox', { name: 'Code', exact: true }).getByText('# "risk"').waitFor()
  await page.getByRole('navigation', { name: 'Pages' }).getByRole('link', { name: 'DAGs' }).click()
  await page
    .getByRole('navigation', { name: 'This section' })
    .getByRole('link', { name: 'Schedules' })
    .click()
  await page.getByRole('heading', { name: 'Schedules' }).waitFor()
  expect(await console.findings()).toEqual([])
  await console.close()
})

test('a second source stands beside the first with its id, a nameless row is an error, and leaving too early asks', async () => {
  const console = await openTrainer('sources')
  const { page } = console
  const button = (name: string | RegExp) => page.getByRole('button', { name, exact: true })
  const node = (id: string) => page.locator(`.react-flow__node[data-id="${id}"]`)
  const topOf = (id: string) => node(id).evaluate(({ style }) => new DOMMatrix(style.transform).f)
  await button('Operators').click()
  await button('Read file').click()
  await page.getByRole('combobox', { name: 'Data set' }).selectOption({ label: 'credit' })
  expect(await topOf('read_file')).toBe(await topOf('read'))

  await node('monthly').click()
  await button(/^Python, .*: SQL/).click()
  const sources = page.getByRole('option', { name: 'Read file' })
  await sources.first().waitFor()
  expect((await sources.allInnerTexts()).join()).toMatch(/\(read\).*\(read_file\)/s)
  await page.keyboard.press('Escape')

  const errors = button(/^Errors: 1/)
  await button('Add to Parameters').click()
  await errors.waitFor({ state: 'detached' })
  await page.getByLabel('Parameters 1: Value').fill('3')
  await page.getByText('Name is empty.').first().waitFor()
  await errors.waitFor()
  await button('Remove Parameters 1').click()
  await errors.waitFor({ state: 'detached' })

  const leaving = new Promise((resolve) => {
    page.once('dialog', (dialog) => resolve(dialog.dismiss().then(() => 'asked')))
    page.once('load', () => resolve('left'))
  })
  await button('Pivot').evaluate((entry: HTMLElement) => {
    entry.click()
    location.reload()
  })
  expect(await leaving).toBe('asked')
  const mayLeave = () => page.evaluate(() => dispatchEvent(new Event('beforeunload', { cancelable: true })))
  await expect.poll(mayLeave).toBe(true)
  await page.reload()
  await node('pivot').waitFor()
  await console.close()
})
