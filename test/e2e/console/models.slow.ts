/** From data to a prediction, by the pages alone. */
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { finalStates } from '../../support/api-client.ts'
import { Console, startBrowser } from '../../support/browser.ts'
import { python } from '../../support/credit-evaluation.ts'
import { inProcessCli } from '../../support/in-process-cli.ts'
import { Platform } from '../../support/platform.ts'
import { trainByForm, uploadDataSet } from './scenarios/models.ts'
import { openConsole } from './scenarios/scene.ts'

let platform: Platform
let browser: Browser

beforeAll(async () => {
  browser = await startBrowser()
  platform = await Platform.create('embedded').then((created) => created.start())
})
afterAll(async () => {
  await browser?.close()
  await platform?.destroy()
})

test('a model is trained by the form, promoted, and answers for a row', () =>
  trainByForm({ platform, browser }))

test('a token from the console or the command line predicts with that model, and does nothing else', async () => {
  const console = await Console.open(browser, { server: platform.schedulers[0]!.url, token: 'test-token' })
  const page = await console.goto('/admin')
  await page.getByRole('tab', { name: 'API tokens' }).click()
  await page.getByRole('button', { name: 'New token' }).click()
  const dialog = page.getByRole('dialog')
  await dialog.getByLabel('Name', { exact: true }).fill('shop')
  await dialog.getByText('Only predict with named models').click()
  await dialog.getByLabel('Models', { exact: true }).fill('iris, churn')
  await dialog.getByRole('button', { name: 'Create token' }).click()
  const shown = await dialog.getByText(/^cel_a_/).innerText()
  await page.getByText('Only predicts with iris, churn').waitFor()
  expect(await console.findings()).toEqual([])
  await console.close()
  const printed = await inProcessCli(platform, 'tokens', 'create', 'till', '--model', 'iris', 'churn')
  const row = JSON.stringify({ sepal_len: 5.1, sepal_width: 3.5, petal_len: 1.4, petal_width: 0.2 })
  for (const token of [shown, printed.stdout]) {
    const celeriac = (...args: string[]) => inProcessCli(platform, ...args, '--token', token.trim())
    expect(
      (await celeriac('predict', 'iris', '--alias', 'champion', '--row', row, '--timeout', '60')).stdout,
    ).toContain('Iris-setosa')
    expect((await celeriac('whoami')).stdout).toContain('may only predict with iris, churn')
    expect((await celeriac('runs')).stderr).toContain('may only predict with iris, churn')
  }
})

test('the iris pages show the flowers, cluster them, and name the cluster of another one', async () => {
  const console = await Console.open(browser, { server: platform.schedulers[0]!.url, token: 'test-token' })
  const page = await console.goto('/iris?tab=explore')
  await page
    .getByRole('img', { name: /^Distribution of/ })
    .nth(3)
    .locator('svg')
    .waitFor()
  await page.getByRole('img', { name: / by / }).nth(1).locator('svg').waitFor()
  await page.getByRole('tab', { name: 'Cluster' }).click()
  await page.getByLabel('Number of clusters').fill('2')
  await page.getByRole('button', { name: 'Start training' }).click()
  const clusters = page.locator('tbody td:last-child')
  await clusters.first().waitFor()
  const found = await clusters.allTextContents()
  expect(new Set(found)).toEqual(new Set(['0', '1']))
  await page.getByRole('tab', { name: 'Predict' }).click()
  await page.getByRole('button', { name: 'Predict' }).click()
  // The flower in the form is a setosa, like the first one of the table.
  expect(await page.getByRole('status', { name: 'Predicted cluster' }).textContent()).toBe(found[0])
  expect(await console.findings()).toEqual([])
  await console.close()
})

test('an upload from the browser shows the errors of a bad file, and stores a good one', () =>
  uploadDataSet({ platform, browser }))

test('a drifted model is replaced by one that needs another column, with a warning before each move', async () => {
  const lines = Array.from(
    { length: 600 },
    (_, row) => `${row % 50},${row % 7},${(row % 50) + 3 * (row % 7) > 33}`,
  )
  await platform.api.json('POST', '/api/v1/datasets?id=8', ['age,debt,late', ...lines].join('\n'), 'text/csv')
  for (const [alias, features] of Object.entries({ champion: ['age'], candidate: ['age', 'debt'] })) {
    const training = { algorithm: 'algo_local_model_2c_l', dataset: 8, target: 'late', split: 0.3, features }
    const body = JSON.stringify({ ...training, deploy: { name: 'loans', alias } })
    const { run_id: id } = await platform.api.json('POST', '/api/v1/train', body)
    expect((await platform.api.waitFor(id, finalStates)).state).toBe('succeeded')
  }
  const predict = (rows: number) => {
    const body = JSON.stringify({ timeout: 30, rows: Array.from({ length: rows }, () => ({ age: 1 })) })
    return platform.api.request('POST', '/api/v1/models/loans/predict', body)
  }
  expect((await predict(1_000)).status).toBe(200)
  const console = await openConsole({ platform, browser })
  const page = await console.goto('/')
  await page.getByRole('link', { name: 'See the drift' }).click()
  await page.getByText('shifted').first().waitFor()

  await page.getByRole('tab', { name: 'Versions' }).click()
  const choose = async (name: string) => {
    await page.getByRole('button', { name: 'More actions' }).click()
    await page.getByRole('menuitem', { name }).click()
  }
  const dialog = page.getByRole('dialog')
  const untilWarned = () => dialog.getByRole('row', { name: 'debt new input (number) 422' }).waitFor()
  await page.getByRole('button', { name: 'Canary and shadow' }).click()
  await dialog.getByRole('button', { name: /Canary$/ }).click()
  await page.getByRole('option', { name: /Version 2/ }).click()
  await untilWarned()
  await dialog.getByRole('button', { name: 'Cancel' }).click()
  await page.getByRole('button', { name: 'Version 2' }).click()
  await choose('Set alias')
  await dialog.getByRole('textbox', { name: 'Alias' }).fill('champion')
  await dialog.getByText('The alias moves here from version 1.').waitFor()
  await untilWarned()
  await dialog.getByRole('button', { name: 'Cancel' }).click()
  await page.getByRole('button', { name: 'Promote' }).click()
  await untilWarned()
  await dialog.getByRole('row', { name: /^Accuracy .* better$/ }).waitFor()
  expect(await console.findings()).toEqual([])
  await dialog.getByRole('button', { name: 'Promote' }).click()
  await expect.poll(async () => (await predict(1)).status).toBe(422)

  await page.getByText('Version 2 is serving').waitFor()
  await choose('Roll back')
  const back = page.getByRole('dialog', { name: 'Roll back loans to version 1' })
  await back.getByRole('row', { name: 'debt no longer read accepted' }).waitFor()
  await back.getByRole('row', { name: /^Accuracy .* worse$/ }).waitFor()
  await back.getByRole('button', { name: 'Roll back' }).click()
  await page.getByText('Version 1 is serving').waitFor()
  const { code, stderr } = await platform.cli('models', 'promote', 'loans')
  expect([code, stderr]).toEqual([
    0,
    expect.stringMatching(/version 2 has the new input debt .* can get 422/),
  ])

  await console.goto('/predict?model=loans')
  await expect.poll(() => page.getByLabel('debt').inputValue()).not.toBe('')
  await page.getByRole('button', { name: 'Predict', exact: true }).click()
  await page.getByRole('button', { name: 'Why this answer?' }).click()
  await page.getByRole('region', { name: 'Contributions' }).getByText('debt').waitFor()
})

const saveModel = `
import sys, joblib, pandas as pd
from sklearn.linear_model import LogisticRegression
rows = pd.DataFrame({"tenure": [float(n) for n in range(40)], "spend": [float(n % 7) for n in range(40)]})
model = LogisticRegression().fit(rows, ["stays" if n > 15 else "leaves" for n in range(40)])
joblib.dump(model, sys.argv[1])
rows.assign(score=model.predict_proba(rows)[:, 0]).to_csv(sys.argv[2], index=False)
`

test('a model file is uploaded with its options and a sample', async () => {
  const files = ['churn.joblib', 'rows.csv'].map((name) => join(platform.scratchDir, name))
  await promisify(execFile)(python, ['-c', saveModel, ...files])
  const console = await openConsole({ platform, browser })
  const page = await console.goto('/models')
  await page.getByRole('button', { name: 'Upload a model' }).click()
  const dialog = page.getByRole('dialog')
  await dialog.locator('input[type=file]').first().setInputFiles(files[0])
  await dialog.locator('input[accept]').setInputFiles(files[1])
  await dialog.getByRole('button', { name: /Expected predictions/ }).click()
  await page.getByRole('option', { name: 'score' }).click()
  const fields = {
    Name: 'churn',
    Alias: 'staging',
    Inputs: 'tenure\nspend:number',
    'Positive class': 'leaves',
  }
  for (const [name, text] of Object.entries(fields)) await dialog.getByRole('textbox', { name }).fill(text)
  const threshold = dialog.getByLabel('Decision threshold')
  await threshold.fill('a third')
  await dialog.getByRole('button', { name: 'Register', exact: true }).click()
  await expect.poll(() => threshold.getAttribute('aria-invalid')).toBe('true')
  expect(console.faults.splice(0)).toEqual([expect.stringContaining('400')])
  await threshold.fill('0.3')
  await dialog.getByRole('button', { name: 'Register', exact: true }).click()
  await dialog.getByRole('link', { name: 'Open the model' }).click()
  expect(await platform.api.json('GET', '/api/v1/models/churn')).toMatchObject({
    alias: 'staging',
    threshold: 0.3,
  })
  expect(await console.findings()).toEqual([])
})
