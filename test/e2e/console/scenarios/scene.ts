/** The scenarios of this folder run twice: in a short form on a shared platform in CI, and in full in their `*.slow.ts` files. */
import type { Browser, Locator } from 'playwright-core'
import { expect, onTestFinished } from 'vitest'
import { Console, type Look } from '../../../support/browser.ts'
import type { Platform } from '../../../support/platform.ts'

export interface Scene {
  readonly platform: Platform
  readonly browser: Browser
  /** The short form passes a set, so that axe-core scans each page only once. */
  readonly scanned?: Set<string>
}

export const markup = '<img src=x onerror=alert(1)>'

export const laptop = { width: 1_280, height: 720 }

export async function expectInUpperHalf(place: Locator): Promise<void> {
  const { y, height } = (await place.boundingBox())!
  expect(y).toBeGreaterThan(0)
  expect(y + height).toBeLessThanOrEqual(place.page().viewportSize()!.height / 2)
}

/** Signs in with a browser context that is closed after the test. */
export async function openConsole(
  { platform, browser, scanned }: Scene,
  look: Look = {},
  token = platform.api.token,
): Promise<Console> {
  const console = await Console.open(browser, { server: platform.api.url, token, look, scanned })
  onTestFinished(() => console.close())
  return console
}
