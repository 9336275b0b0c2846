/** The sample DAG is put together in the editor from nothing, and runs. */
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { startBrowser } from '../../support/browser.ts'
import { uploadCredit } from '../../support/credit-data.ts'
import { newestOf, operatorNamed, publish } from '../../support/editor.ts'
import { Platform } from '../../support/platform.ts'
import { buildWithMouse, openNewDag, runSampleDag } from './scenarios/editor-building.ts'

let platform: Platform
let browser: Browser

beforeAll(async () => {
  browser = await startBrowser()
  platform = await Platform.create('embedded').then((created) => created.start())
  await uploadCredit(platform.api)
})
afterAll(async () => {
  await browser?.close()
  await platform?.destroy()
})

test('a DAG is built with the mouse, published and run', () => buildWithMouse({ platform, browser }))

test('a DAG is built with the keyboard, published and run', async () => {
  const console = await openNewDag({ platform, browser })
  const { page } = console
  const { keyboard } = page
  const focused = page.locator(':focus')
  const onCanvas = (title: string): Promise<void> => operatorNamed(page, title).and(focused).waitFor()
  /** Searches in what a key opens, and takes what comes first, or one further down. */
  const choose = async (key: string, search: string, down = 0): Promise<void> => {
    await keyboard.press(key)
    await page.getByRole('dialog').getByRole('combobox').and(focused).waitFor()
    await keyboard.type(search)
    for (let step = 0; step < down; step += 1) await keyboard.press('ArrowDown')
    await keyboard.press('Enter')
    await page.getByRole('dialog').waitFor({ state: 'detached' })
  }
  const add = async (search: string, title: string): Promise<void> => {
    await choose('a', search)
    await onCanvas(title)
  }
  const fillIn = async (title: string, field: string, text: string): Promise<void> => {
    await keyboard.press('Enter')
    await page.getByRole('combobox', { name: field }).and(focused).waitFor()
    await keyboard.type(text)
    await keyboard.press('Escape')
    await onCanvas(title)
  }

  await add('read file', 'Read file')
  // Typing chooses among what is there already.
  await page.getByRole('option', { name: 'credit', exact: true }).waitFor({ state: 'attached' })
  await fillIn('Read file', 'Data set', 'credit')
  await add('split', 'Split data')
  await add('logistic binary', 'Logistic regression')
  await fillIn('Logistic regression', 'Label column', 'next_month')
  await keyboard.press('Alt+ArrowUp')
  await onCanvas('Split data')
  await add('boosted', 'Gradient boosted trees')
  await fillIn('Gradient boosted trees', 'Label column', 'next_month')
  // Its table is the first part so far: the second one is the next in the list.
  await choose('c', 'split', 1)
  await onCanvas('Gradient boosted trees')
  await keyboard.press('Alt+ArrowUp')
  await onCanvas('Split data')
  await keyboard.press('Alt+ArrowDown')
  await onCanvas('Logistic regression')
  await add('predict', 'Predict')
  // It has the held-out rows already. The sample DAG passes them through the other trainer.
  await choose('c', 'boosted', 1)
  await onCanvas('Predict')
  await add('evaluate binary', 'Evaluate')
  await fillIn('Evaluate', 'Label column', 'next_month')
  await page.getByRole('button', { name: 'No problems' }).waitFor()
  expect(await console.findings()).toEqual([])

  await keyboard.press('Control+s')
  await page.getByRole('dialog', { name: 'Publish a new DAG' }).getByRole('textbox').and(focused).waitFor()
  await keyboard.type('by-keyboard')
  await keyboard.press('Enter')
  await page.getByText('published as v1').waitFor()
  await page.getByRole('dialog').waitFor({ state: 'detached' })
  await page.waitForURL((url) => url.pathname !== '/dags/new')
  await runSampleDag(platform, page, 'by-keyboard', () => keyboard.press('Control+Enter'))
  expect(await console.findings()).toEqual([])
})

test('a DAG gets its description, defaults and a paused schedule in the form', async () => {
  const console = await openNewDag({ platform, browser })
  const { page } = console
  const type = (name: string, text: string) =>
    page.getByLabel(name, { exact: true }).and(page.locator('input, textarea')).pressSequentially(text)
  await type('Name', 'described')
  await type('Description', 'Loads orders.\nEach night.')
  await type('Owner', 'data team')
  await type('Tags', 'sales, daily')
  await page.getByRole('combobox', { name: 'Schedule' }).selectOption('at set times')
  await page.getByRole('button', { name: 'every day Repeat' }).click()
  await page.getByRole('option', { name: 'every week' }).click()
  await page.getByLabel('Time of day').fill('07:00')
  await page.getByText('Next times, every Monday at 07:00 (UTC)').waitFor()
  await page.getByRole('button', { name: 'every week Repeat' }).click()
  await page.getByRole('option', { name: 'by a cron expression' }).click()
  await page.getByRole('textbox', { name: 'Cron expression' }).clear()
  await type('Cron expression', '@daily')
  await page.getByText('Next times, every day at 00:00 (UTC)').waitFor()
  await page.getByRole('list', { name: 'Next due times' }).waitFor()
  await page.getByRole('checkbox', { name: 'Start paused' }).press('Space')
  // A schedule that is switched off and on again keeps its settings.
  for (const kind of ['no set times', 'at set times'])
    await page.getByRole('combobox', { name: 'Schedule' }).selectOption(kind)
  await type('Default retries', '2')
  expect(await console.findings()).toEqual([])
  await page.getByRole('region', { name: 'Operators', exact: true }).getByRole('searchbox').fill('http')
  await page
    .getByRole('button', { name: 'Wait for an HTTP answer', exact: true })
    .dragTo(page.locator('[data-canvas]'))
  await page
    .getByLabel(/^Connection/)
    .and(page.locator('input'))
    .fill('jobs')
  await type('Path', '/state')
  await publish(page, 1)
  expect((await newestOf(platform.api, 'described')).document).toMatchObject({
    description: 'Loads orders.\nEach night.',
    owner: 'data team',
    tags: ['sales', 'daily'],
    schedule: { cron: '@daily', timezone: 'UTC', start_paused: true },
    operator_defaults: { retries: 2 },
    dag: { operator_details: { wait: { wait: { http: '/state', connection: 'jobs' } } } },
  })
})
