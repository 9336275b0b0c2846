/** From data to a prediction, by the pages alone. */
import { dataSet } from '@celeriac/testkit'
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Console, startBrowser } from '../../support/browser.ts'
import { Platform } from '../../support/platform.ts'

let platform: Platform
let browser: Browser

beforeAll(async () => {
  ;[platform, browser] = await Promise.all([
    Platform.create('embedded').then((created) => created.start()),
    startBrowser(),
  ])
  await platform.api.uploadFile('id=7&name=iris', dataSet('iris'))
})
afterAll(async () => {
  await browser?.close()
  await platform?.destroy()
})

test('a model is trained by the form, promoted, and answers for a row', async () => {
  const console = await Console.open(browser, { server: platform.schedulers[0]!.url, token: 'test-token' })
  const page = await console.goto('/train')
  const form = page.getByRole('form', { name: 'Train a model' })
  await form.getByRole('button', { name: /Choose a data set/ }).click()
  await page.getByRole('option', { name: 'iris' }).click()
  await form.getByRole('button', { name: 'Train', exact: true }).click()
  await page.getByRole('progressbar', { name: 'Done' }).waitFor({ timeout: 120_000 })
  await page.getByRole('link', { name: 'iris, version 1' }).click()
  await page.getByRole('button', { name: 'Promote' }).click()
  const question = page.getByRole('dialog', { name: 'Promote version 1 of iris' })
  await question.getByRole('button', { name: 'Promote' }).click()
  await question.waitFor({ state: 'detached' })
  await page.getByRole('region', { name: 'Versions' }).getByText('champion').waitFor()
  await page.getByRole('link', { name: 'Try the model' }).click()
  const row = page.getByRole('form', { name: 'One row' })
  // A sample row that arrives while a field is being filled would be typed into.
  await expect.poll(() => row.getByLabel('sepal_len').inputValue()).not.toBe('')
  for (const [column, value] of Object.entries({
    sepal_len: '5.1',
    sepal_width: '3.5',
    petal_len: '1.4',
    petal_width: '0.2',
  }))
    await row.getByLabel(column).fill(value)
  await row.getByRole('button', { name: 'Predict' }).click()
  await page.getByRole('status', { name: 'Answer' }).getByText('Iris-setosa').first().waitFor()
  expect(await console.findings()).toEqual([])
  await console.close()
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

test('an upload from the browser shows the errors of a bad file, and stores a good one', async () => {
  const console = await Console.open(browser, { server: platform.schedulers[0]!.url, token: 'test-token' })
  const page = await console.goto('/datasets')
  await page.getByRole('button', { name: 'Upload', exact: true }).click()
  const dialog = page.getByRole('dialog', { name: 'Upload a data set' })
  const upload = async (text: string) => {
    const file = { name: 'pairs.csv', mimeType: 'text/csv', buffer: Buffer.from(text) }
    await dialog.locator('input[type=file]').setInputFiles(file)
    await dialog.getByRole('button', { name: 'Upload', exact: true }).click()
  }
  await upload('a,b\n1,2\n3,4\n5,6,7\n8,9\n')
  await dialog.getByText('The file has an error').waitFor()
  await upload('a,b\n1,2\n3,4\n')
  await page.waitForURL(/\/datasets\/\d+/)
  await page.getByRole('heading', { name: 'pairs' }).waitFor()
  await console.close()
})
