/** Workers, queues and parked messages, as somebody on call meets them in the console. */
import type { Browser, Locator, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { Console, startBrowser, type Look } from '../../support/browser.ts'
import { startMixedFleet, type MixedFleet } from '../../support/mixed-fleet.ts'

const python = 'celery@mail.example.com'
let fleet: MixedFleet
let browser: Browser

beforeAll(async () => {
  fleet = await startMixedFleet('redis', [])
  browser = await startBrowser()
  await fleet.startPython(python, 'mail', '-E')
  await fleet.platform.startWorker(2, ['--name', 'operators@test'])
})
afterAll(async () => {
  await browser?.close()
  await fleet?.stop()
})

async function open(look: Look = {}, token = 'test-token'): Promise<Console> {
  const opened = await Console.open(browser, { server: fleet.platform.api.url, token, look })
  onTestFinished(() => opened.close())
  return opened
}
const button = (scope: Page | Locator, name: string | RegExp): Locator =>
  scope.getByRole('button', { name, exact: true })
const row = (page: Page, text: string): Locator => page.getByRole('row').filter({ hasText: text })
const send = (queue: string) => fleet.app.sendTask('tasks.add', [1], {}, { queue: fleet.prefix + queue })
const closeReport = async (page: Page, text: string): Promise<void> => {
  await page.getByRole('dialog').getByText(text).waitFor()
  await page.keyboard.press('Escape')
}

test('a queue without a consumer is flagged, and is drained by adding it to a worker', async () => {
  const queue = `${fleet.prefix}reports`
  await Promise.all([send('reports'), send('reports')])
  const console = await open()
  const page = await console.goto('/queues?show=problems')
  await row(page, queue).getByText('no known consumer').waitFor()
  expect(await console.findings()).toEqual([])

  await console.goto('/workers')
  await page.getByRole('link', { name: python }).click()
  await button(page, 'Add a queue').click()
  await page.getByRole('textbox', { name: 'Queue' }).fill(queue)
  await button(page, 'Send to 1 worker').click()
  await closeReport(page, 'Add a queue: done.')
  await button(page, `Stop consuming ${queue}`).waitFor()

  await page.getByRole('tab', { name: 'Recent calls' }).click()
  await page.reload()
  await expect.poll(() => row(page, 'tasks.add').filter({ hasText: 'succeeded' }).count()).toBe(2)
  expect(await console.findings()).toEqual([])
})

test('a host is paused and resumed, and a worker that ignores its pause is named', async () => {
  const console = await open()
  const page = await console.goto('/workers?tab=pauses')
  for (const [host, report] of [
    ['test', 'Workers paused: 1'],
    ['mail.example.com', `No answer from ${python}`],
  ] as const) {
    await button(page, 'Pause').click()
    await page.getByRole('textbox', { name: 'Name' }).fill(host)
    await button(page.getByRole('dialog'), 'Pause').click()
    await closeReport(page, report)
    await row(page, host).waitFor()
    expect(await console.findings()).toEqual([])
    await button(row(page, host), 'Resume').click()
    await button(page.getByRole('dialog'), 'Resume').click()
    await closeReport(page, 'Held by another pause: 0')
    await page.getByText('No worker, host or label is paused.').waitFor()
  }
})

test('a queue can be counted and paused; purging confirms with the count, and is refused for the queue of operators', async () => {
  const queue = `${fleet.prefix}junk`
  await Promise.all([send('junk'), send('junk'), send('junk')])
  const console = await open()
  const page = await console.goto('/queues')
  await row(page, queue).getByRole('cell', { name: '3', exact: true }).waitFor()
  expect(await button(page, `Purge ${fleet.prefix}celeriac.local`).getAttribute('aria-disabled')).toBe('true')
  for (const change of ['Pause', 'Resume']) {
    await button(page, `Count or pause ${queue}`).click()
    await page.getByRole('dialog').getByText('3', { exact: true }).waitFor()
    await button(page, change).click()
    await closeReport(page, `The queue is ${change.toLowerCase()}d.`)
  }
  await button(page, `Purge ${queue}`).click()
  await button(page, 'Delete 3 messages').click()
  await page.getByText('3 messages were deleted.').waitFor()
  expect(await console.findings()).toEqual([])
})

test('workers are filtered and summed up', async () => {
  const console = await open()
  const page = await console.goto('/workers?group=software')
  await page.getByRole('region', { name: 'Groups' }).getByText('py-celery').waitFor()
  expect(await console.findings()).toEqual([])
  await page.getByRole('searchbox').fill('py-celery')
  await row(page, 'operators@test').waitFor({ state: 'detached' })
  await row(page, python).waitFor()
  await page.getByRole('button', { name: 'State' }).click()
  await page.getByRole('option', { name: 'set aside' }).click()
  await page.getByText('No worker matches').waitFor()
})

test('a command for several workers is sent once, and reports who refused it', async () => {
  const console = await open()
  const page = await console.goto('/workers')
  for (const name of [python, 'operators@test']) await row(page, name).getByRole('checkbox').check()
  await button(page, 'Control 2 workers').click()
  await page.getByRole('textbox', { name: 'Slots' }).fill('many')
  expect(await button(page, 'Send to 2 workers').isDisabled()).toBe(true)
  await page.getByRole('textbox', { name: 'Slots' }).fill('1')
  await button(page, 'Send to 2 workers').dblclick()
  await page.getByText('1 of 2 workers did not confirm it').waitFor()
  await page.getByText('this worker takes no plain tasks').waitFor()
  expect(await console.findings()).toEqual([])
  const { items } = await fleet.connect().listAudit()
  expect(items.filter(({ details }) => details['method'] === 'pool_grow')).toHaveLength(1)
})

test("a worker's running operator leads to its run", async () => {
  const api = fleet.connect()
  const details = { nap: { algo_name: 'algo_local_test_sleep', params: { seconds: 600 } } }
  const run = await fleet.platform.api.submit(
    JSON.stringify({
      name: 'sleepy',
      dag: { operator_list: ['nap'], operator_rels: {}, operator_details: details },
    }),
  )
  onTestFinished(async () => void (await api.cancelRun(run.id)))
  const page = await (await open()).goto('/workers/operators%40test')
  await page.getByRole('link', { name: 'sleepy / nap' }).click()
  await page.waitForURL(`**/runs/${run.id}?operator=nap`)
})

test('parked messages are replayed one by one or together, and those that stay are reported', async () => {
  // Only Celeriac parks messages, so their queue has been declared. Python declares none on Redis.
  await send('mail')
  await fleet.park('mail', 3)
  await fleet.park('nowhere', 1)
  const console = await open()
  const page = await console.goto('/queues?tab=parked')
  await button(row(page, `${fleet.prefix}mail`).first(), 'Replay').click()
  await button(page, 'Replay 1 message').click()
  await closeReport(page, '1 message was sent back.')
  await expect.poll(() => row(page, 'kills its worker').count()).toBe(3)

  await button(page, 'Replay all').click()
  await button(page, 'Replay 3 messages').click()
  await page.getByText('The queue no longer exists').waitFor()
  expect(await console.findings()).toEqual([])
  await closeReport(page, 'Sent back: 2 of 3.')

  await page.getByRole('tab', { name: 'Parked messages (1)' }).waitFor()
  await button(page, 'Delete all').click()
  await button(page, 'Delete 1 message').click()
  await closeReport(page, '1 message was deleted.')
  await page.getByText('Nothing is parked.').waitFor()
})

test('a viewer sees why the controls are grey', async () => {
  const console = await open({}, await fleet.createToken('viewer'))
  const page = await console.goto(`/workers/${python}?tab=settings`)
  await page.getByText("Only admins may see a worker's settings.").waitFor()
  await button(page, 'Shut down').focus()
  expect(await button(page, 'Shut down').getAttribute('aria-disabled')).toBe('true')
  expect(await console.findings()).toEqual([])
})

test('the pages have no findings on a phone, in Chinese and dark', async () => {
  await fleet.park('mail', 1)
  const console = await open({ language: 'zh', theme: 'dark', width: 390 })
  const worker = ['overview', 'registered', 'settings'].map((tab) => `/workers/${python}?tab=${tab}`)
  for (const path of [
    '/workers',
    '/workers?tab=schedulers',
    '/queues?show=all',
    '/queues?tab=parked',
    ...worker,
  ]) {
    const page = await console.goto(path)
    await page.getByRole('table').first().waitFor()
    expect(await console.findings()).toEqual([])
  }
})

test('a worker that was shut down is shown as offline, with its calls', async () => {
  const console = await open()
  const page = await console.goto(`/workers/${python}`)
  await page.getByRole('tab', { name: 'Overview' }).waitFor()
  await button(page, 'Shut down').click()
  await button(page, 'Shut down 1 worker').click()
  await closeReport(page, 'The command was sent.')
  await page.getByText('No worker of this name is online.').waitFor()
  await row(page, 'tasks.add').first().waitFor()
  expect(await console.findings()).toEqual([])
})
