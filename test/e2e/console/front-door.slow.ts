/** The console, the CLI and the Python client behind a reverse proxy, under a base path, with single sign-on. */
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { readFile, writeFile } from 'node:fs/promises'
import { createServer, request as forward } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { Console, startBrowser, type Look } from '../../support/browser.ts'
import {
  oidcClient,
  OwnIdentityProvider,
} from '../../../apps/scheduler/test/accounts/own-identity-provider.ts'
import { Platform } from '../../support/platform.ts'
import { PlatformProcess, root, runCommand } from '../../support/processes.ts'

const basePath = '/tools/celeriac'
const python = process.env['CELERIAC_PYTHON'] ?? join(root, '.venv', 'bin', 'python')
const document = `
name: front-door
dag:
  operator_rels: { read: [pass] }
  operator_details:
    read: { algo_name: read_file, params: { dataset: 7 } }
    pass: { algo_name: pass_through }
`
const idp = new OwnIdentityProvider()
let platform: Platform
let browser: Browser
let publicUrl: string

const statusByUrl = new Map<string, number | undefined>()

/** Proxies differ in whether they remove the prefix, so this one does for every second request. */
let requestCount = 0
const proxy = createServer((request, response) => {
  const { method, url = '' } = request
  if (!url.startsWith(`${basePath}/`)) return void response.writeHead(404).end()
  const path = requestCount++ % 2 === 0 ? url : url.slice(basePath.length)
  const headers = { ...request.headers, 'x-forwarded-for': '192.0.2.1', 'x-forwarded-proto': 'http' }
  const upstream = forward(platform.api.url, { method, path, headers, agent: false }, (answer) => {
    statusByUrl.set(url, answer.statusCode)
    answer.pipe(response.writeHead(answer.statusCode!, answer.headers))
  })
  request.pipe(upstream).on('error', () => response.destroy())
  response.on('close', () => upstream.destroy())
})

beforeAll(async () => {
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  // To a browser, this is another site than the provider's 127.0.0.1.
  publicUrl = `http://localhost:${(proxy.address() as AddressInfo).port}${basePath}`
  await idp.start(`${publicUrl}/api/sso/callback`)
  idp.people.set('1', { preferred_username: 'ann', groups: ['ops'] })
  idp.people.set('2', { preferred_username: 'guest', groups: ['chess'] })
  platform = await Platform.create('embedded')
  const secretFile = join(platform.scratchDir, 'client-secret')
  await writeFile(secretFile, `${oidcClient.clientSecret}\n`)
  Object.assign(platform.env, {
    CELERIAC_BASE_PATH: basePath,
    CELERIAC_PUBLIC_URL: publicUrl,
    CELERIAC_TRUST_PROXY: 'true',
    CELERIAC_PASSWORD_LOGIN: 'false',
    CELERIAC_OIDC_ISSUER: idp.issuer,
    CELERIAC_OIDC_CLIENT_ID: oidcClient.clientId,
    CELERIAC_OIDC_CLIENT_SECRET_FILE: secretFile,
    CELERIAC_OIDC_ADMIN_GROUPS: 'ops',
  })
  // The scheduler must start without its provider.
  idp.isDown = true
  browser = await startBrowser()
  await platform.start({ concurrency: 1 })
  const { process: scheduler } = platform.schedulers[0]!
  await vi.waitFor(() => expect(scheduler.output).toContain(`${idp.issuer} is unreachable`), 30_000)
  idp.isDown = false
  await platform.api.json('POST', '/api/v1/datasets?id=7', 'a,b\n1,2\n', 'text/csv')
})
afterAll(async () => {
  await browser?.close()
  await platform?.destroy()
  proxy.close()
  proxy.closeAllConnections()
  idp.stop()
})

/** A browser in which nobody is signed in. */
async function openBrowser(look: Look = {}) {
  const console = await Console.open(browser, { server: publicUrl, token: 'test-token', look })
  onTestFinished(() => console.close())
  console.context.on('response', (answer) => {
    if (answer.status() >= 400) console.faults.push(`${answer.status()} ${answer.url()}`)
  })
  const findings = async () => (await console.findings()).filter((text) => !text.includes(`to ${idp.issuer}`))
  return { console, page: console.page, findings }
}

async function signInAtProvider(page: Page, subject: string): Promise<void> {
  await page.getByLabel('Employee').fill(subject)
  await page.getByRole('button', { name: 'Continue' }).click()
}

test('a deep link leads through single sign-on to its page, and the console works under the base path', async () => {
  const { id } = await platform.api.submit(document)
  const { page, findings } = await openBrowser()
  const deepLink = `${publicUrl}/runs/${id}?from=mail`
  await page.goto(deepLink)
  await page.getByRole('button', { name: 'Sign in with a token' }).waitFor()
  expect(await page.getByRole('button', { name: /password/ }).count()).toBe(0)
  expect(await findings()).toEqual([])
  await page.getByRole('button', { name: 'Sign in with SSO' }).press('Enter')
  await signInAtProvider(page, '1')
  await page.getByRole('button').getByText('Run again', { exact: true }).waitFor()
  expect(page.url()).toBe(deepLink)

  await page.reload()
  await page.getByRole('main').getByRole('group', { name: 'Pass through', exact: true }).click()
  await page.getByRole('tab', { name: /^Outputs/ }).click()
  await page.getByRole('button', { name: 'Download', exact: true }).click()
  const [file] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('menuitem', { name: 'Parquet' }).click(),
  ])
  expect((await readFile(await file.path(), 'latin1')).slice(0, 4)).toBe('PAR1')

  // After the first change, the editor's worker loads a script from the API.
  await page.getByRole('link', { name: /open the DAG/ }).click()
  const operator = page.locator('[data-canvas] [data-id=pass]')
  await operator.click()
  await page.keyboard.press('Delete')
  await operator.waitFor({ state: 'detached' })
  await expect.poll(() => statusByUrl.get(`${basePath}/api/v1/algorithms/validators.js`)).toBe(200)

  await page.goto(`${publicUrl}/admin?tab=users`)
  await page.getByRole('row', { name: /ann.*Single sign-on/ }).waitFor()
  await page.getByText('Sign-in with a password is switched off').waitFor()
  expect(await page.getByRole('button', { name: 'New user' }).count()).toBe(0)
  expect(await findings()).toEqual([])
  await page.getByRole('button', { name: 'Account of ann' }).click()
  await Promise.all([
    page.waitForURL(`${publicUrl}/`),
    page.getByRole('menuitem', { name: 'Sign out' }).click(),
  ])
  await page.getByRole('button', { name: 'Sign in with SSO' }).waitFor()
  expect(await findings()).toEqual([])
})

test('a person without a group is shown why, in Chinese', async () => {
  const { console, page, findings } = await openBrowser({ language: 'zh', theme: 'dark' })
  await page.goto(`${publicUrl}/models`)
  await page.getByRole('button', { name: '使用单点登录' }).click()
  await signInAtProvider(page, '2')
  await page
    .getByRole('alert')
    .getByText(/没有.*权限.*none of your groups/)
    .waitFor()
  expect(page.url()).toBe(`${publicUrl}/models`)
  expect(console.faults.splice(0)).toContain(`403 ${publicUrl}/api/v1/auth/session`)
  expect(await findings()).toEqual([])
})

test("a sign-in link works at the scheduler's own address, without the proxy", async () => {
  const console = await Console.open(browser, { server: platform.api.url, token: 'test-token' })
  onTestFinished(() => console.close())
  expect((await console.goto('/datasets')).url()).toBe(`${platform.api.url}${basePath}/datasets`)
  expect(await console.findings()).toEqual([])
})

test('celeriac login goes through the browser, and the CLI and the Python client use that login', async () => {
  const env = { CELERIAC_SERVER: publicUrl, XDG_CONFIG_HOME: platform.scratchDir }
  const login = new PlatformProcess(['login', '--sso'], env)
  onTestFinished(async () => void (await login.stop()))
  await expect.poll(() => login.output).toContain(idp.issuer)
  const { page } = await openBrowser()
  await page.goto(/http\S+/.exec(login.output)![0])
  await signInAtProvider(page, '1')
  await page.getByText('return to your terminal').waitFor()
  expect(await login.exited).toMatchObject({ code: 0, stdout: expect.stringContaining('as ann (admin)') })

  const file = join(platform.scratchDir, 'dag.yaml')
  await writeFile(file, document)
  expect(await runCommand(['run', file, '--watch'], env)).toMatchObject({ code: 0 })
  const code = `import celeriac; print(celeriac.Client().run(${JSON.stringify(file)}).wait(progress=False).state)`
  const { stdout } = await promisify(execFile)(python, ['-c', code], { env: { ...process.env, ...env } })
  expect(stdout).toBe('succeeded\n')
  const refused = await runCommand(['login', '--username', 'ann'], env, 'any password\n')
  expect(refused).toMatchObject({ code: 77, stderr: expect.stringContaining('celeriac login --sso') })
})
