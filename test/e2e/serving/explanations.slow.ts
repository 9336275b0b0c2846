/** Explanations and a stored threshold, through the API, the command line and the console. */
import type { Explanation } from '@celeriac/contracts'
import { readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { finalStates } from '../../support/api-client.ts'
import { Console, startBrowser } from '../../support/browser.ts'
import { inProcessCli } from '../../support/in-process-cli.ts'
import { Platform } from '../../support/platform.ts'
import { root, runCommand } from '../../support/processes.ts'

interface Answer {
  readonly predictions: { predict_result: number; predict_probability: number; explanation: Explanation }[]
  readonly outputs: { name: string; data: unknown[] }[]
}

const rows = Array.from({ length: 60 }, (_, index) => ({ debt: index / 10, '<b>city': 'abc'[index % 3]! }))
const native = '/api/v1/models/loans/predict'
let platform: Platform

const post = (path: string, body: unknown): Promise<Answer> =>
  platform.api.json('POST', path, JSON.stringify(body))

async function cli(words: string, ...more: string[]): Promise<string> {
  const { code, stdout, stderr } = await inProcessCli(platform, ...words.split(' '), ...more)
  expect(code, stdout + stderr).toBe(0)
  return stdout
}

beforeAll(async () => {
  platform = await Platform.create('embedded')
  await platform.start({ concurrency: 1 })
  const file = join(platform.scratchDir, 'loans.csv')
  const lines = rows.map((row, index) => [...Object.values(row), Number(row.debt + (index % 4) > 5)].join())
  await writeFile(file, ['debt,<b>city,bad', ...lines].join('\n'))
  await platform.api.uploadFile('id=1&name=loans', file)
  await cli(
    'train --algorithm algo_local_model_2c_l --dataset 1 --target bad --deploy loans --threshold 0.2 -w',
  )
})
afterAll(() => platform?.destroy())

test('a version decides by its threshold in every protocol, and explains itself', async () => {
  expect(await cli('models show loans')).toMatch(/threshold +0\.2\n[^]*served by +native/)
  const { predictions } = await post(native, { rows })
  const labels = predictions.map((each) => Number(each.predict_probability >= 0.2))
  expect(predictions.some((each) => each.predict_result === 1 && each.predict_probability < 0.5)).toBe(true)
  expect(predictions.map((each) => each.predict_result)).toEqual(labels)
  expect((await post('/invocations?model=loans', { dataframe_records: rows })).predictions).toEqual(labels)
  const inputs = (['debt', '<b>city'] as const).map((name) => ({
    name,
    datatype: name === 'debt' ? 'FP64' : 'BYTES',
    shape: [rows.length],
    data: rows.map((row) => row[name]),
  }))
  const { outputs } = await post('/v2/models/loans/infer', { inputs })
  expect(outputs.find(({ name }) => name === 'predict_result')?.data).toEqual(labels)

  const explained = (await post(`${native}?explain=true`, { rows })).predictions
  expect(explained.map((each) => each.predict_result)).toEqual(labels)
  for (const [index, { explanation }] of explained.entries()) {
    expect(Object.keys(explanation.contributions).toSorted()).toEqual(['<b>city', 'debt'])
    const logOdds = Object.values(explanation.contributions).reduce((a, b) => a + b, explanation.base)
    expect(1 / (1 + Math.exp(-logOdds))).toBeCloseTo(predictions[index]!.predict_probability, 9)
  }
  const debt = explained[0]!.explanation.contributions['debt']!
  const printed = await cli('predict loans --explain --row', JSON.stringify(rows[0]))
  expect(printed).toContain('row 1: log_odds of class 1')
  expect(printed).toMatch(new RegExp(`debt +${debt.toFixed(6)}`))

  const out = join(platform.scratchDir, 'scores.csv')
  await cli('batch-predict loans --dataset 1 --explain --format csv -o', out)
  const [names, first] = (await readFile(out, 'utf8'))
    .split('\n')
    .map((line) => line.replaceAll('"', '').split(','))
  expect(Number(first![names!.indexOf('contribution_debt')])).toBeCloseTo(debt, 9)
})

test('a model that cannot be explained is refused, and so is a threshold for three classes', async () => {
  const file = join(root, 'test/data/models/iris.onnx')
  const refused = await inProcessCli(platform, 'models', 'register', 'iris', file, '--threshold', '0.3')
  expect(refused.stdout + refused.stderr).toContain('needs a model with two classes, and this one has 3')
  await cli('models register iris', file)
  const body = JSON.stringify({ rows: [{ x0: 5, x1: 3, x2: 1, x3: 0 }], explain: true })
  const response = await platform.api.request('POST', '/api/v1/models/iris/predict', body)
  expect(response.status).toBe(422)
  expect(await response.text()).toMatch(/VALIDATION_NOT_EXPLAINABLE.*cannot be explained/)
})

test('the console stores and shows a threshold, and shows the contributions of a row', async () => {
  const browser = await startBrowser()
  onTestFinished(() => browser.close())
  const console = await Console.open(browser, { server: platform.schedulers[0]!.url, token: 'test-token' })
  const page = await console.goto('/train')
  const form = page.getByRole('form', { name: 'Train a model' })
  await form.getByRole('button', { name: /Choose a data set/ }).click()
  await page.getByRole('option', { name: 'loans' }).click()
  await form.getByRole('button', { name: /Choose the column to predict/ }).click()
  await page.getByRole('listbox', { name: 'Target' }).getByRole('option').last().click()
  await form.getByLabel('Decision threshold').fill('0.35')
  await form.getByRole('button', { name: 'Train', exact: true }).click()
  await page.getByRole('link', { name: 'loans, version 2' }).click({ timeout: 120_000 })
  await page.getByRole('tab', { name: 'Lineage' }).click()
  await page.getByText('0.35', { exact: true }).waitFor()
  await page.getByRole('link', { name: 'Try the model' }).click()
  const row = page.getByRole('form', { name: 'One row' })
  await expect.poll(() => row.getByLabel('debt').inputValue()).not.toBe('')
  await expect.poll(() => row.locator('datalist option').count()).toBeGreaterThan(1)
  await row.getByLabel('<b>city').fill('<i>Atlantis')
  await row.getByText('Explain').click()
  await row.getByRole('button', { name: 'Predict' }).click()
  const contributions = page.getByRole('region', { name: 'Contributions' })
  await contributions.getByText(/plus the contributions gives/).waitFor({ timeout: 60_000 })
  await page.getByText('Training never had "<i>Atlantis" for <b>city').waitFor()
  expect((await contributions.locator('dt').allTextContents()).toSorted()).toEqual(['<b>city', 'debt'])
  expect(await console.findings()).toEqual([])
  await console.close()
})

test('a threshold survives backup and restore, and the guide changes it without training', async () => {
  const before = await post(`${native}?version=1`, { rows })
  for (const each of [...platform.workers, ...platform.schedulers.map(({ process }) => process)])
    await each.stop()
  const copy = join(platform.scratchDir, 'copy')
  expect((await runCommand(['backup', copy], platform.env)).code).toBe(0)
  await rm(platform.dataDir, { recursive: true })
  expect((await runCommand(['restore', copy], platform.env)).code).toBe(0)
  await platform.start({ concurrency: 1 })
  expect((await post(`${native}?version=1`, { rows })).predictions).toEqual(before.predictions)

  const guide = await readFile(join(root, 'docs/guide/serving.md'), 'utf8')
  const document = /```yaml\n([^`]*)/.exec(guide)![1]!.replace('credit@champion', 'loans/1')
  const run = await platform.api.waitFor((await platform.api.submit(document)).id, finalStates)
  expect(run.state).toBe('succeeded')
  const { predictions } = await post('/api/v1/models/credit/predict', { rows })
  expect(predictions.map((each) => each.predict_result)).toEqual(
    before.predictions.map((each) => Number(each.predict_probability >= 0.3)),
  )
})
