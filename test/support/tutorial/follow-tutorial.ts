/** Does what docs/getting-started/console.md says, for its journey and for `npm run docs:pictures`. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import type { Page } from 'playwright-core'
import { runCommand } from '../processes.ts'
import { until } from '../until.ts'
import { Reader } from './reader.ts'

export interface Tutorial {
  readonly server: string
  readonly token: string
  /** Receives the sample file and `predictions.xlsx`. */
  readonly folder: string
  /** Called at every stage, with the name of its picture if the tutorial has one. */
  readonly look: (picture?: string) => Promise<void>
}

/** Needs an empty platform and a page that is not signed in. Returns the labels that it met. */
export async function followTutorial(page: Page, tutorial: Tutorial): Promise<ReadonlySet<string>> {
  const reader = new Reader(page)
  await page.setViewportSize({ width: 1_440, height: 900 })
  for (const follow of [signIn, upload, build, runDraft, explore, addDeployment, publishAndRun, askModel])
    await follow(reader, tutorial)
  return reader.met
}

async function signIn(reader: Reader, { server, token, folder, look }: Tutorial): Promise<void> {
  const { page } = reader
  const celeriac = async (...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await runCommand(args, {
      CELERIAC_SERVER: server,
      CELERIAC_API_TOKEN: token,
    })
    assert.equal(code, 0, stderr)
    return stdout.trim()
  }
  await celeriac('init', 'credit', folder, '--data-only')
  // The sign-in page explains how to get a new link.
  await page.goto(server)
  await (await reader.find('form', 'Sign in')).getByText('celeriac console').waitFor()
  await look()
  // The start prints such a link only on a terminal. In the same tab, only the fragment changes.
  await page.goto(await celeriac('console'))
  await reader.find('heading', 'Home')
  await look()
}

async function upload(reader: Reader, { folder, look }: Tutorial): Promise<void> {
  const { page } = reader
  await reader.open('Data sets')
  await reader.press('Upload')
  const [chooser] = await Promise.all([
    page.waitForEvent('filechooser'),
    reader.press('Choose a file', reader.dialog),
  ])
  await chooser.setFiles(join(folder, 'credit.csv'))
  await reader.find('textbox', 'Name', reader.dialog)
  await look()
  await reader.confirm('Upload')
  await page.getByText('Rows 1 to 50 of 3,000').waitFor()
  await look('data-set')
}

async function build(reader: Reader, { look }: Tutorial): Promise<void> {
  await reader.open('DAGs')
  await reader.press('New DAG')
  const templates = await reader.find('list', 'Templates')
  await look()
  await reader.pick('button', 'Classify', templates)
  await reader.choose('Data set', 'credit')
  await reader.choose('Label column', 'next_month')
  await look()
  await reader.confirm('Create')
  await reader.findOperator('Evaluate')
  assert.equal(await reader.page.locator('.react-flow__node').count(), 5)
}

async function runDraft(reader: Reader, { look }: Tutorial): Promise<void> {
  await reader.press('Run draft')
  await (await reader.find('group', 'Last draft run')).getByText('succeeded').waitFor()
  await reader.select('Evaluate')
  await reader.find('button', 'Output')
  await reader.find('button', 'Log')
  await reader.page
    .getByRole('region', { name: /Output/ })
    .getByText('AUC')
    .first()
    .waitFor()
  await look('draft-run')
}

async function explore(reader: Reader, { folder, look }: Tutorial): Promise<void> {
  const { page, dialog } = reader
  await reader.select('Predict')
  await page.getByText('Rows 1 to 50 of 600').waitFor()
  await reader.press('Open full screen')
  await reader.press('predict_probability', dialog)
  await reader.press('predict_probability', dialog)
  await dialog.locator('[aria-busy=false] [aria-sort=descending]').waitFor()
  await reader.find('button', 'Filter', dialog)
  await reader.press('Download', dialog)
  await page.getByRole('menu').waitFor()
  await look('predictions')
  const [file] = await Promise.all([page.waitForEvent('download'), reader.pick('menuitem', 'Excel')])
  await file.saveAs(join(folder, 'predictions.xlsx'))

  await reader.click('tab', 'Chart', dialog)
  await reader.choose('Column', 'predict_probability')
  await (await reader.find('img', 'Rows by predict_probability')).locator('svg').waitFor()
  await look()
  await reader.confirm('Close')
}

async function addDeployment(reader: Reader, { look }: Tutorial): Promise<void> {
  await reader.select('Histogram boosting')
  await reader.press('Add an operator after Histogram boosting, model')
  await reader.dialog.waitFor()
  await look('plus')
  await reader.pick('option', 'Deploy model', reader.dialog)
  await reader.fill('Model name', 'risk')
  await reader.find('button', 'Operators')
  await reader.page.getByRole('button', { name: 'No problems' }).waitFor()
  await look()
}

async function publishAndRun(reader: Reader, { look }: Tutorial): Promise<void> {
  const { page, dialog } = reader
  await reader.press('Publish')
  await reader.fill('Name', 'credit-risk', dialog)
  await dialog.getByText('This publishes v1.').waitFor()
  assert.equal(await dialog.locator('details[open]').count(), 0)
  await look()
  await reader.confirm('Publish')
  await page.getByText('published as v1').waitFor()
  await reader.open('DAGs')
  await reader.find('button', 'Run credit-risk')
  await look()
  await reader.press('Run credit-risk')
  await page.waitForURL(/\/runs\/[^/]+$/)
  await (await reader.findOperator('Deploy model')).locator('[data-state=succeeded]').first().waitFor()
  await look()
}

async function askModel(reader: Reader, { look }: Tutorial): Promise<void> {
  await reader.open('Models')
  await reader.click('link', 'risk')
  await reader.pick('button', 'Promote')
  await reader.find('button', 'Promote', reader.dialog)
  await look()
  await reader.confirm('Promote')
  await reader.page.getByRole('button', { name: 'Promote' }).first().waitFor({ state: 'detached' })
  await look('model')
  await reader.click('link', 'Try the model')
  const row = await reader.find('form', 'One row')
  await until(async () => assert.notEqual(await row.getByLabel('LIMIT_BAL').inputValue(), ''))
  await reader.fill('PAY_0', '2', row)
  await reader.press('Predict', row)
  await (
    await reader.find('status', 'Answer')
  )
    .getByText(/^[01]$/)
    .first()
    .waitFor()
  await reader.find('tab', 'A whole data set')
  await look('predict')
}
