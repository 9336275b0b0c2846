/** Every page of the console, with something on it, in both languages and themes. */
import { creditDocument } from '@celeriac/testkit'
import { gzipSync } from 'node:zlib'
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { finalStates } from '../../support/api-client.ts'
import { Console, startBrowser, type Look } from '../../support/browser.ts'
import { uploadCredit } from '../../support/credit-data.ts'
import { Platform } from '../../support/platform.ts'

let platform: Platform
let browser: Browser
let runId: string
let otherId: string
let dagId: string
const token = 'test-token'
const server = (): string => platform.schedulers[0]!.url
const open = (look?: Look): Promise<Console> =>
  Console.open(browser, { server: server(), token, ...(look && { look }) })

beforeAll(async () => {
  browser = await startBrowser()
  platform = await Platform.create('embedded').then((created) => created.start())
  await uploadCredit(platform.api, 1_000)
  const runs = [
    await platform.api.submit(creditDocument()),
    await platform.api.submit(creditDocument()),
  ] as const
  ;[runId, otherId] = [runs[0].id, runs[1].id]
  dagId = runs[0].dag_id
  const training = { algorithm: 'gbdt', dataset: 40, target: 'next_month', deploy: { name: 'credit' } }
  const task = await platform.api.json('POST', '/api/v1/train', JSON.stringify(training), 'application/json')
  await platform.api.waitFor(task.run_id, finalStates)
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
  `/dags/${dagId}`,
  `/dags/${dagId}/runs`,
  '/runs',
  `/runs/${runId}`,
  `/compare?runs=${runId}.${otherId}`,
  '/approvals',
  '/schedules',
  '/datasets',
  '/datasets/40',
  '/train',
  '/experiments',
  '/models',
  '/models/credit',
  '/predict',
  '/examples',
  '/iris',
  '/tasks',
  '/queues',
  '/queues?tab=parked',
  '/pools',
  '/notifications',
  '/connections',
  '/workers',
  '/admin',
  '/profile',
]

// These tests mostly wait, each in a browser profile and a session of its own, so they run side by side.
test.concurrent.each([
  { language: 'en', theme: 'light', width: 1_280 },
  { language: 'zh', theme: 'dark', width: 1_920 },
  { language: 'en', theme: 'dark', width: 390 },
] as const)('every page is sound and reachable by everybody: $language, $theme, $width px', async (look) => {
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

test.concurrent.each(['/runs/no/such/page', '/jobs'])(
  '%s is no page, says so, and leads back',
  async (path) => {
    const console = await open()
    const page = await console.goto(path)
    await page.getByRole('heading', { name: 'Page not found' }).waitFor()
    await page.getByRole('main').getByRole('link', { name: 'Home' }).click()
    await page.waitForURL(`${server()}/`)
    await console.close()
  },
)

test.concurrent.each(['en', 'zh'] as const)(
  'the first load is under 250 kB gzipped: %s',
  async (language) => {
    const console = await open({ language })
    const bodies: Promise<Buffer>[] = []
    console.page.on('response', (response) => {
      if (!response.url().includes('/api/')) bodies.push(response.body())
    })
    const page = await console.goto('/')
    await page.waitForLoadState('networkidle')
    const bytes = (await Promise.all(bodies)).reduce((sum, body) => sum + gzipSync(body).length, 0)
    expect(bytes).toBeGreaterThan(100_000)
    expect(bytes).toBeLessThan(250_000)
    await console.close()
  },
)

test.concurrent('on a phone, the navigation opens as a menu and closes after a choice', async () => {
  const console = await open({ width: 390 })
  const page = await console.goto('/')
  const home = page.getByRole('navigation', { name: 'Pages' }).getByRole('link', { name: 'Home' })
  expect(await home.isVisible()).toBe(false)
  await page.getByRole('button', { name: 'Menu' }).click()
  await home.click()
  await home.waitFor({ state: 'hidden' })
  await page.getByRole('link', { name: 'Examples' }).click()
  await page.getByRole('link', { name: 'Open Iris' }).click()
  await page.waitForURL(`${server()}/iris`)
  await console.close()
})

test.concurrent('a page whose code is gone after an upgrade offers a reload', async () => {
  const console = await open()
  const page = await console.goto('/')
  await page.route('**/assets/examples-page-*', (route) => route.fulfill({ status: 401 }))
  const link = page.getByRole('link', { name: 'Examples' })
  // Pointing at a link loads its page ahead.
  await link.hover()
  await page
    .getByRole('alert')
    .filter({ hasText: 'may have been upgraded' })
    .getByRole('button', { name: 'Reload' })
    .waitFor()
  // The router reloads once by itself. The file is still missing then.
  await Promise.all([page.waitForEvent('load'), link.click()])
  await page.getByRole('heading', { name: 'This page could not be shown' }).waitFor()
  await page.unrouteAll()
  await page.getByRole('main').getByRole('button', { name: 'Reload' }).click()
  await page.getByRole('heading', { name: 'Examples' }).waitFor()
  await console.close()
})

test.concurrent('the error of one way to sign in does not stay for the next', async () => {
  const console = await open()
  const { page } = console
  await page.goto(server())
  await page.getByRole('button', { name: 'Sign in with a token' }).click()
  await page.getByLabel('Access token').fill('wrong')
  await page.getByRole('button', { name: 'Sign in', exact: true }).click()
  await page.getByRole('alert').waitFor()
  await page.getByRole('button', { name: /password/ }).click()
  await page.getByRole('alert').waitFor({ state: 'detached' })
  await console.close()
})

test.concurrent('a condition, a reference and a detour are drawn', async () => {
  const at = (row: number) => `coordinate: { x: 0, y: ${120 * row} }`
  const yaml = `name: drawn
dag:
  operator_rels: { read: [{ target: top, target_index: 0 }, { target: both, target_index: 0 }], top: [{ target: both, target_index: 1 }] }
  operator_details:
    read: { algo_name: read_file, params: { dataset: 40 }, ${at(0)} }
    top: { algo_name: sql, params: { query: FROM t1 }, ${at(1)} }
    both: { algo_name: append, ${at(2)} }
    tell: { task: shop.tell, args: ['\${{ operators.both.rows }}'], when: read.rows > 5, ${at(3)} }`
  await platform.api.json('POST', '/api/v1/dags', yaml, 'application/yaml')
  const console = await open()
  const page = await console.goto('/dags/drawn')
  await page.getByTitle('Runs only if read.rows > 5').waitFor()
  await page.locator('.react-flow__edgelabel-renderer').getByText('rows', { exact: true }).waitFor()
  const pathOf = (edge: string) =>
    page.locator(`.react-flow__edge[data-id="${edge}"] path`).first().getAttribute('d')
  expect(await pathOf('read:0→top:0')).toContain('C')
  expect(await pathOf('read:0→both:0')).toContain('Q')
  expect(await pathOf('read:null→tell:null')).toContain('Q')
  expect(await console.findings()).toEqual([])
  await console.close()
})

test.concurrent('who signs out in one tab is asked in the others, and goes on where the work was', async () => {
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
})

test.concurrent('a user ends all logins from the account menu', async () => {
  const account = { username: 'on-call', password: 'correct horse battery' }
  await platform.api.json(
    'POST',
    '/api/v1/users',
    JSON.stringify({ ...account, role: 'viewer' }),
    'application/json',
  )
  const logIn = () =>
    platform.api.json('POST', '/api/v1/auth/login', JSON.stringify(account), 'application/json')
  const [here, elsewhere] = [await logIn(), await logIn()]
  const console = await Console.open(browser, { server: server(), token: here.token })
  const page = await console.goto('/examples')
  await page.getByRole('button', { name: /^Account of/ }).click()
  await page.getByRole('menuitem', { name: 'End all my logins' }).click()
  await page.getByRole('form', { name: 'Sign in' }).waitFor()
  const answer = await fetch(`${server()}/api/v1/auth/me`, {
    headers: { authorization: `Bearer ${elsewhere.token}` },
  })
  expect(answer.status).toBe(401)
  await console.close()
})
