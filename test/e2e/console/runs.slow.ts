/** Runs in the console, from their first operator to their last output. */
import { TcpProxy } from '@celeriac/testkit'
import type { Browser, Locator } from 'playwright-core'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { finalStates } from '../../support/api-client.ts'
import { Console, startBrowser } from '../../support/browser.ts'
import { allCreditRows, uploadCredit } from '../../support/credit-data.ts'
import { Platform } from '../../support/platform.ts'
import {
  addShout,
  createGate,
  followRun,
  hasText,
  nodeOf,
  rerunFailure,
  showMarkupInRun,
  submit,
} from './scenarios/runs.ts'
import { markup } from './scenarios/scene.ts'

let platform: Platform
let browser: Browser
const token = 'test-token'
const server = (): string => platform.schedulers[0]!.url
const open = (): Promise<Console> => Console.open(browser, { server: server(), token })

async function startPlatform(): Promise<Platform> {
  const created = await Platform.create('embedded')
  await addShout(created)
  return created.start({ concurrency: 2 })
}

beforeAll(async () => {
  browser = await startBrowser()
  platform = await startPlatform()
  await uploadCredit(platform.api)
})
afterAll(async () => {
  await browser?.close()
  await platform?.destroy()
})

test('a run is followed on its graph to its end; then its log, rows and charts are there', () =>
  followRun({ platform, browser }, allCreditRows))

/** Takes all event streams that the scheduler allows, as other people's pages would. */
async function takeAllStreams(run: string): Promise<void> {
  const streams: Response[] = []
  onTestFinished(async () => void (await Promise.all(streams.map(async ({ body }) => body?.cancel()))))
  // The scheduler may not have noticed yet that an earlier stream is gone, so a refusal alone is not enough.
  for (let limit = Infinity; streams.length < limit;) {
    // Every open stream rereads its run now and then, so on a busy machine single requests get ever slower.
    const asked = Array.from({ length: 50 }, () => platform.api.request('GET', `/api/v1/runs/${run}/events`))
    for (const answer of await Promise.all(asked))
      if (answer.ok) streams.push(answer)
      else ({ limit } = ((await answer.json()) as { details: { limit: number } }).details)
  }
}

test('a run is followed on after a broken connection, and when too many watch', async () => {
  const [first, second] = [createGate(platform, 'first'), createGate(platform, 'second')]
  const { id } = await submit(platform, 'interrupted', {
    begin: { algorithm: 'read_file', params: { data_id: 40, limit: 10 } },
    first: { algorithm: 'shout', params: { gate: first.gate }, after: ['begin'] },
    between: { algorithm: 'pass_through', after: ['first'] },
    second: { algorithm: 'shout', params: { gate: second.gate }, after: ['between'] },
  })
  const { proxy, url } = await TcpProxy.before(server())
  onTestFinished(() => proxy.close())
  const console = await Console.open(browser, { server: new URL(url).origin, token })
  const { page } = console
  const stream = (status: number) =>
    page.waitForResponse((answer) => answer.url().endsWith('/events') && answer.status() === status)
  await Promise.all([stream(200), console.goto(`/runs/${id}`)])
  await hasText(nodeOf(page, 'Pass through'), 'pending')

  const resumed = stream(200)
  proxy.cut()
  await resumed
  await first.release()
  await hasText(nodeOf(page, 'Pass through'), 'succeeded')

  proxy.refuse()
  proxy.cut()
  await takeAllStreams(id)
  const refused = stream(503)
  proxy.admit()
  await refused
  await second.release()
  await page.getByRole('button').getByText('Run again', { exact: true }).waitFor()
  expect(console.faults.filter((fault) => !fault.includes('Failed to load resource'))).toEqual([])
  await console.close()
})

test('what failed is a click away with its error and log, and is run again from there', () =>
  rerunFailure({ platform, browser }))

test('what fails always fails anew when it is run again', async () => {
  const { id } = await submit(platform, 'hopeless', {
    bad: { algorithm: 'test_fail', params: { message: markup } },
  })
  await platform.api.waitFor(id, finalStates)
  const console = await open()
  const page = await console.goto(`/runs/${id}`)
  await page.getByRole('button').getByText('Run again', { exact: true }).click()
  await page.getByRole('dialog').getByRole('button', { name: 'Start' }).click()
  await hasText(nodeOf(page, 'Test: fail'), /failed ×2/)
  expect(await console.findings()).toEqual([])
  await console.close()
})

test('a run that failed on an older file says so, and is run again on the current one', async () => {
  const upload = (text: string) =>
    platform.api.json('POST', '/api/v1/datasets?id=50&name=loans&replace=true', text, 'text/csv')
  await upload('renamed\n1\n')
  const { id } = await submit(platform, 'corrected', {
    read: { algorithm: 'read_file', params: { data_id: 50 } },
    pick: { algorithm: 'sql', params: { query: 'SELECT amount FROM t1' }, after: ['read'] },
    save: { algorithm: 'write_dataset', params: { id: 51 }, after: ['pick'] },
  })
  await platform.api.waitFor(id, ['failed'])
  await upload('amount\n1\n')
  const console = await open()
  const page = await console.goto(`/runs/${id}`)
  await page.getByText('This run reads an older version of the data set loans').waitFor()
  await page.getByRole('button', { name: 'Use the current data' }).click()
  const dialog = page.getByRole('dialog')
  const list = (name: string): Locator => dialog.getByRole('list', { name })
  await dialog.getByText('Use the current data').click()
  await hasText(list('Data'), 'older file')
  await hasText(list('Kept from this run'), 'read')
  await dialog.getByText('Use the current data').click()
  await hasText(list('Data'), 'current file')
  await hasText(list('Effects outside the run'), 'Creates or replaces a data set: 51')
  expect(await console.findings()).toEqual([])

  await upload('amount\n1\n2\n')
  await dialog.getByRole('button', { name: 'Start' }).click()
  await dialog.getByText('The plan has changed').waitFor()
  await dialog.getByRole('button', { name: 'Start' }).click()
  await page.waitForURL(({ pathname }) => !pathname.endsWith(id))
  const next = await platform.api.waitFor(new URL(page.url()).pathname.split('/').at(-1)!, finalStates)
  expect(next.state).toBe('succeeded')
  await console.close()
})

test('markup in logs, names, columns and cells stays text', () => showMarkupInRun({ platform, browser }))

test('under another name of the host and without HTTPS, runs open and texts are copied', async () => {
  const { id } = await submit(platform, 'elsewhere', { only: { algorithm: 'pass_through' } })
  await platform.api.waitFor(id, finalStates)
  const elsewhere = await startBrowser(['--host-resolver-rules=MAP console.test 127.0.0.1'])
  onTestFinished(() => elsewhere.close())
  const console = await Console.open(elsewhere, { server: server(), token, host: 'console.test' })
  const page = await console.goto('/runs')
  expect(await page.evaluate('isSecureContext')).toBe(false)
  await page.getByRole('link', { name: 'elsewhere' }).click()
  await page.getByText('Id of the run').click()
  await page.getByRole('button', { name: 'Copy the id' }).click()
  await page.getByRole('tab', { name: 'List' }).click()
  const field = page.getByRole('searchbox', { name: 'Find by name, id, algorithm or state' })
  await field.press('ControlOrMeta+V')
  await expect.poll(() => field.inputValue()).toBe(id)
  expect(await console.findings()).toEqual([])
})
