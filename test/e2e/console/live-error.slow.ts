import { expect, onTestFinished, test } from 'vitest'
import { startBrowser } from '../../support/browser.ts'
import { Platform } from '../../support/platform.ts'
import { closeTheLoop } from '../serving/live-error.ts'
import { markup, openConsole } from './scenarios/scene.ts'

test("the model's page shows the live error, takes labels and changes the log", async () => {
  const platform = await Platform.create('embedded')
  onTestFinished(() => platform.destroy())
  await closeTheLoop(await platform.start())
  const browser = await startBrowser()
  onTestFinished(() => browser.close())
  const console = await openConsole({ platform, browser })
  const page = await console.goto('/models/delivery?tab=error')
  await page.getByText('Worse', { exact: true }).waitFor()
  const dialog = page.getByRole('dialog')

  await page.getByRole('button', { name: 'Add labels' }).click()
  const buffer = Buffer.from(`order,minutes\n1,30\n${markup},2\n`)
  await dialog.locator('input[type=file]').setInputFiles({ name: 'a.csv', mimeType: 'text/csv', buffer })
  await dialog.getByRole('button', { name: 'Add labels' }).click()
  await page.getByText(markup).waitFor()

  await page.getByRole('button', { name: 'Change settings' }).click()
  await dialog.getByLabel('Days to keep').fill('93')
  await dialog.getByRole('button', { name: 'Change settings' }).click()
  await page.getByText('93', { exact: true }).waitFor()
  expect(await console.findings()).toEqual([])
})
