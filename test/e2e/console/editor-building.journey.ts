/** The sample DAG is put together in the editor from nothing, and runs. */
import { creditDocument, dataSet } from '@celeriac/testkit'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Console, startBrowser } from '../../support/browser.ts'
import {
  edgesOf,
  newestOf,
  operatorNamed,
  portOf,
  publish,
  registerDag,
  runTrial,
} from '../../support/editor.ts'
import { Platform } from '../../support/platform.ts'

let platform: Platform
let browser: Browser
let expected: readonly string[]

beforeAll(async () => {
  ;[platform, browser] = await Promise.all([
    Platform.create('embedded').then((created) => created.start()),
    startBrowser(),
  ])
  await platform.api.uploadFile(
    'id=40&name=credit&rename=default.payment.next.month:next_month',
    dataSet('UCI_Credit_Card'),
  )
  const { id } = await registerDag(platform.api, 'as-it-should-be', creditDocument())
  expected = edgesOf(await newestOf(platform.api, id))
})
afterAll(async () => {
  await browser?.close()
  await platform?.destroy()
})

const openNew = async (): Promise<Console> => {
  const console = await Console.open(browser, {
    server: platform.schedulers[0]!.url,
    token: 'test-token',
    look: { width: 1_600 },
  })
  await console.goto('/dags/new')
  await console.page.getByText('Nothing here yet').waitFor()
  return console
}

/** The trial succeeds, and what was published is the sample DAG. */
async function succeeds(page: Page, name: string, start: () => Promise<void>): Promise<void> {
  expect((await runTrial(page, platform.api, start)).state).toBe('succeeded')
  expect(edgesOf(await newestOf(platform.api, name))).toEqual(expected)
}

test('a DAG is built with the mouse, published and run', async () => {
  const console = await openNew()
  const { page } = console
  const palette = page.getByRole('region', { name: 'Operators', exact: true })
  const canvas = page.locator('[data-canvas]')
  const { width, height } = (await canvas.boundingBox())!
  const add = async (name: string, x: number, y: number): Promise<void> => {
    await palette
      .getByRole('button', { name, exact: true })
      .dragTo(canvas, { targetPosition: { x: x * width, y: y * height } })
    await page.getByRole('region', { name: `Operator ${name}`, exact: true }).waitFor()
  }
  const connect = (from: string, output: number, to: string, input: number): Promise<void> =>
    portOf(page, from, `out-${output}`).dragTo(portOf(page, to, `in-${input}`))

  await add('Read file', 0.5, 0.5)
  await page.getByRole('combobox', { name: 'Data set' }).selectOption({ label: 'credit (40)' })
  await add('Split data', 0.2, 0.2)
  await add('Logistic regression (binary)', 0.3, 0.35)
  await add('Gradient boosted trees', 0.75, 0.2)
  await add('Predict', 0.2, 0.8)
  await add('Evaluate (binary)', 0.75, 0.8)
  await connect('Read file', 0, 'Split data', 0)
  await connect('Split data', 0, 'Logistic regression (binary)', 0)
  await connect('Split data', 1, 'Gradient boosted trees', 0)
  await connect('Gradient boosted trees', 0, 'Predict', 0)
  await connect('Logistic regression (binary)', 0, 'Predict', 1)
  await connect('Predict', 0, 'Evaluate (binary)', 0)
  for (const title of ['Logistic regression (binary)', 'Gradient boosted trees', 'Evaluate (binary)']) {
    await operatorNamed(page, title).click()
    await page
      .getByRole('region', { name: `Operator ${title}` })
      .getByRole('combobox', { name: 'Label column' })
      .fill('next_month')
  }
  await page.getByRole('button', { name: 'No problems' }).waitFor()
  expect(await console.findings()).toEqual([])

  await publish(page, 1, 'by-mouse')
  await page.waitForURL((url) => url.pathname !== '/dags/new')
  // The document has an address of its own, and still its history.
  await page.getByRole('button', { name: /^Undo/, disabled: false }).waitFor()
  await succeeds(page, 'by-mouse', () => page.getByRole('button', { name: 'Run draft' }).click())
  expect(await console.findings()).toEqual([])

  // The sample DAG deploys nothing, so it gets one operator more.
  await operatorNamed(page, 'Logistic regression (binary)').click()
  await palette.getByRole('button', { name: 'Deploy model', exact: true }).dblclick()
  await page.getByRole('textbox', { name: 'Model name' }).fill('credit')
  await publish(page, 2)
  expect(edgesOf(await newestOf(platform.api, 'by-mouse'))).toContain('model_2c_l 0 → model_deploy 0')
  expect(await console.findings()).toEqual([])
  await console.close()
})

test('a DAG is built with the keyboard, published and run', async () => {
  const console = await openNew()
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
  await page.getByRole('option', { name: 'credit (40)' }).waitFor({ state: 'attached' })
  await fillIn('Read file', 'Data set', 'credit')
  await add('split', 'Split data')
  await add('logistic binary', 'Logistic regression (binary)')
  await fillIn('Logistic regression (binary)', 'Label column', 'next_month')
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
  await onCanvas('Logistic regression (binary)')
  await add('predict', 'Predict')
  // It has the held-out rows already. The sample DAG passes them through the other trainer.
  await choose('c', 'boosted', 1)
  await onCanvas('Predict')
  await add('evaluate binary', 'Evaluate (binary)')
  await fillIn('Evaluate (binary)', 'Label column', 'next_month')
  await page.getByRole('button', { name: 'No problems' }).waitFor()
  expect(await console.findings()).toEqual([])

  await keyboard.press('Control+s')
  await page.getByRole('dialog', { name: 'Publish a new DAG' }).getByRole('textbox').and(focused).waitFor()
  await keyboard.type('by-keyboard')
  await keyboard.press('Enter')
  await page.getByText('published as v1').waitFor()
  await page.getByRole('dialog').waitFor({ state: 'detached' })
  await page.waitForURL((url) => url.pathname !== '/dags/new')
  await succeeds(page, 'by-keyboard', () => keyboard.press('Control+Enter'))
  expect(await console.findings()).toEqual([])
  await console.close()
})

test('a DAG gets its description, defaults and a paused schedule in the form', async () => {
  const console = await openNew()
  const { page } = console
  const type = (name: string, text: string) =>
    page.getByLabel(name, { exact: true }).and(page.locator('input, textarea')).pressSequentially(text)
  await type('Name', 'described')
  await type('Description', 'Loads orders.\nEach night.')
  await type('Owner', 'data team')
  await type('Tags', 'sales, daily')
  await page.getByRole('combobox', { name: 'Schedule' }).selectOption('at set times')
  await page.getByRole('textbox', { name: 'Cron expression' }).clear()
  await type('Cron expression', '@daily')
  await page.getByText('Next times of @daily (UTC)').waitFor()
  await page.getByRole('list', { name: 'Next due times' }).waitFor()
  await page.getByRole('checkbox', { name: 'Start paused' }).press('Space')
  // A schedule that is switched off and on again keeps its settings.
  for (const kind of ['no set times', 'at set times'])
    await page.getByRole('combobox', { name: 'Schedule' }).selectOption(kind)
  await type('Default retries', '2')
  expect(await console.findings()).toEqual([])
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
  await console.close()
})
