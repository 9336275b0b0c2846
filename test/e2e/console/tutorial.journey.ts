/** The console tutorial works as it is written, from the first sign-in to a served model. */
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, test } from 'vitest'
import { startBrowser } from '../../support/browser.ts'
import { Platform } from '../../support/platform.ts'
import { checkTutorial } from './scenarios/tutorial.ts'

let platform: Platform
let browser: Browser

beforeAll(async () => {
  browser = await startBrowser()
  platform = await (await Platform.create('embedded')).start()
})
afterAll(async () => {
  await browser?.close()
  await platform?.destroy()
})

test('the tutorial leads to a served model without a finding, and names only controls on its way', () =>
  checkTutorial({ platform, browser, scanned: new Set() }))
