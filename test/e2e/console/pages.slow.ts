/** Every page of the console, with something on it, in both languages and themes. */
import { creditDocument, dataSet } from '@celeriac/testkit'
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { finalStates } from '../../support/api-client.ts'
import { Console, startBrowser, type Look } from '../../support/browser.ts'
import { Platform } from '../../support/platform.ts'

let platform: Platform
let browser: Browser
let runId: string
let otherId: string
const token = 'test-token'
const server = (): string => platform.schedulers[0]!.url
const open = (look?: Look): Promise<Console> =>
  Console.open(browser, { server: server(), token, ...(look && { look }) })

beforeAll(async () => {
  ;[platform, browser] = await Promise.all([
    Platform.create('embedded').then((created) => created.start()),
    startBrowser(),
  ])
  await platform.api.uploadFile(
    'id=40&name=credit&rename=default.payment.next.month:next_month',
    dataSet('UCI_Credit_Card'),
  )
  const runs = [
    await platform.api.submit(creditDocument()),
    await platform.api.submit(creditDocument()),
  ] as const
  ;[runId, otherId] = [runs[0].id, runs[1].id]
  for (const { id } of runs) await platform.api.waitFor(id, finalStates)
})
afterAll(async () => {
  await browser?.close()
  await platform?.destroy()
})

const paths = (): readonly string[] => [
  '/',
  '/dags',
  '/dags/new',
  '/runs',
  `/runs/${runId}`,
  `/compare?runs=${runId}.${otherId}`,
  '/approvals',
  '/schedules',
  '/datasets',
  '/datasets/40',
  '/train',
  '/models',
  '/predict',
  '/iris',
  '/workers',
  '/admin',
  '/profile',
]

// These tests mostly wait, each in a browser profile and a session of its own, so they run side by side.
test.concurrent.each([
  { language: 'en', theme: 'light' },
  { language: 'zh', theme: 'dark' },
] as const)('every page is sound and reachable by everybody: $language, $theme', async (look) => {
  const console = await open(look)
  const found: string[] = []
  for (const path of paths()) {
    const page = await console.goto(path)
    await page.waitForLoadState('networkidle')
    found.push(...(await console.findings()))
  }
  expect(found).toEqual([])
  await console.close()
})

test.concurrent('an address that is no page says so, and leads back', async () => {
  const console = await open()
  const page = await console.goto('/runs/no/such/page')
  await page.getByRole('main').getByRole('link', { name: 'Home' }).click()
  await page.waitForURL(`${server()}/`)
  await console.close()
})

test.concurrent(
  'who signs out in one tab is asked in the others, and goes on where the work was',
  async () => {
    const console = await open()
    const page = await console.goto('/runs')
    await page.evaluate('window.isSamePage = true')
    const other = await console.tab('/datasets')
    await other.getByRole('button', { name: /^Account of/ }).click()
    await other.getByRole('menuitem', { name: 'Sign out' }).click()
    await other.getByRole('form', { name: 'Sign in' }).waitFor()
    // The list asks for news by itself, so the form may cover it at any moment: nothing on the page is touched.
    const form = page.getByRole('form', { name: 'Sign in' })
    await form.getByRole('button', { name: 'Sign in with a token' }).click()
    await form.getByLabel('Access token').fill(token)
    await form.getByRole('button', { name: 'Sign in', exact: true }).click()
    await form.waitFor({ state: 'detached' })
    await page.getByRole('link', { name: 'Models' }).click()
    await page.waitForURL(`${server()}/models`)
    expect(await page.evaluate('window.isSamePage')).toBe(true)
    await console.close()
  },
)
