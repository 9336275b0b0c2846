/** Approving, acknowledging and replacing data while colleagues change the same things. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Console, startBrowser } from '../../support/browser.ts'
import { registerDag } from '../../support/editor.ts'
import { inProcessCli } from '../../support/in-process-cli.ts'
import { Platform } from '../../support/platform.ts'

let platform, browser, console

beforeAll(async () => {
  platform = await Platform.create('embedded')
  browser = await startBrowser()
  await platform.start()
  console = await Console.open(browser, { server: platform.schedulers[0].url, token: 'test-token' })
})
afterAll(async () => {
  await browser?.close()
  await platform?.destroy()
})

const patience = { timeout: 120_000, interval: 100 }
const get = (path) => platform.api.json('GET', `/api/v1/${path}`)
const post = (path, body = {}) => platform.api.json('POST', `/api/v1/${path}`, JSON.stringify(body))
const button = (within, name) => within.getByRole('button', { name, exact: true })
const listWaiting = async () => (await get('approvals')).items.map(({ run_id: id }) => id)

const payout = `parameters: { region: north, auc: 0.9166666666666666 }
dag:
  operator_details:
    sign_off: { wait: { approval: { message: 'The AUC is \${{ parameters.auc }}. Pay?' } } }
`

async function startPayout(region) {
  const { id } = await post('dags/payout/runs', { parameters: { region } })
  await expect.poll(listWaiting, patience).toContain(id)
  return id
}

test('a click on an approval that a colleague has decided approves no other run', async () => {
  await registerDag(platform.api, 'payout', payout)
  const [north, south] = [await startPayout('north'), await startPayout('south')]
  const page = await console.goto('/approvals')
  const approve = button(page, 'Approve')
  await approve.first().hover()
  const [first, second] = [await approve.first().boundingBox(), await approve.nth(1).boundingBox()]
  const { by } = await post(`runs/${north}/operators/sign_off/approve`, { comment: 'Checked. '.repeat(60) })
  const west = await startPayout('west')
  await page.locator(`a[href*="${west}"]`).waitFor()
  await page.mouse.click(first.x + 20, first.y + 10)
  expect(await console.findings()).toEqual([])
  expect(await listWaiting()).toEqual([south, west])

  await page.getByText(`Approved by ${by}: Checked.`).waitFor()
  expect(await approve.nth(1).boundingBox()).toEqual(second)
  const card = page.locator('section', { hasText: 'region = south' })
  await card.getByText('The AUC is 0.9167. Pay?').waitFor()
  expect((await inProcessCli(platform, 'approvals')).stdout).toContain('region="south"')
  await button(card, 'Reject').click()
  await card.getByText('Rejected by console').waitFor()
  await post(`runs/${west}/operators/sign_off/reject`)
  expect((await inProcessCli(platform, 'attention', '--check')).code).toBe(0)
})

test('a DAG that is published meanwhile does not take the place of the one under the pointer', async () => {
  const page = await console.goto('/dags')
  const run = page.getByRole('button', { name: /^Run .?payout/ })
  await run.hover()
  const { y } = await run.boundingBox()
  await registerDag(
    platform.api,
    'late',
    `dag:\n  operator_details:\n    ask: { wait: approval, timeout: 1s }\n`,
  )
  await page.getByRole('link', { name: 'late', exact: true }).waitFor()
  expect((await run.boundingBox()).y).toBeCloseTo(y, -1)
  await page.mouse.move(0, 0)
  await expect.poll(() => page.locator('tbody a').first().innerText(), patience).toBe('late')
})

test('an acknowledgement covers the failures that were on the page, and can be undone', async () => {
  const fail = async () => platform.api.waitFor((await post('dags/late/runs')).id, ['failed'])
  await fail()
  const page = await console.goto('/')
  await button(page, 'Run again').click()
  const again = page.getByRole('dialog', { name: /^Run .*again/ })
  await again.waitFor()
  // The dialog stays open when a colleague takes its line off the list.
  const [{ id }] = (await get('attention')).items
  await inProcessCli(platform, 'acknowledge', id)
  await page.getByText('1 acknowledged').waitFor()
  expect(await again.count()).toBe(1)
  await button(again, 'Cancel').click()
  await inProcessCli(platform, 'acknowledge', id, '--undo')
  await page.reload()
  await button(page, 'Acknowledge: 1 run of “late” failed').click()
  await page.getByLabel('Note').fill('Known <b>outage</b>')
  const later = await fail()
  await button(page.getByRole('dialog'), 'Acknowledge').click()
  await page.getByText('1 acknowledged').click()
  await page.getByText('Known <b>outage</b>').waitFor()
  expect(await console.findings()).toEqual([])
  const { items } = await get('attention')
  expect(items).toMatchObject([{ count: 1, run_id: later.id }])

  await inProcessCli(platform, 'acknowledge', items[0].id, '--note', 'The same outage')
  const checked = await inProcessCli(platform, 'attention', '--check', '--all')
  expect(checked).toMatchObject({ code: 0, stdout: expect.stringContaining('The same outage') })
  await inProcessCli(platform, 'acknowledge', items[0].id, '--undo')
  await button(page.locator('li', { hasText: 'Known' }), /^Show again/).click()
  await button(page.getByRole('dialog'), 'Show again').click()
  await page.getByText('2 runs of “late” failed').waitFor()
})

test('a file that lacks a column replaces a data set only after the readers were named', async () => {
  await platform.api.json('POST', '/api/v1/datasets?id=50&name=loans', 'amount,grade\n1,a\n', 'text/csv')
  const read = 'read: { algo_name: read_file, params: { dataset: 50 } }'
  await registerDag(platform.api, 'scores', `schedule: '0 2 1 1 *'\ndag:\n  operator_details:\n    ${read}\n`)
  const page = await console.goto('/datasets/50?tab=details')
  await page.getByRole('link', { name: 'scores' }).nth(1).waitFor()
  await button(page, 'New file').click()
  const dialog = page.getByRole('dialog')
  const file = { name: 'loans.csv', mimeType: 'text/csv', buffer: Buffer.from('amount,rating\nmuch,a\n') }
  await dialog.locator('input[type=file]').setInputFiles(file)
  await button(dialog, 'Upload').click()
  await dialog.getByText('Is “rating” the old “grade”?').waitFor()
  await dialog.getByText('The column “amount” changes').waitFor()
  expect(await dialog.getByRole('link', { name: 'scores' }).count()).toBe(2)
  expect(await console.findings()).toEqual([expect.stringContaining('status of 409')])
  expect((await get('datasets/50')).columns[1].name).toBe('grade')
  await button(dialog, 'Replace anyway').press('Enter')
  await dialog.waitFor({ state: 'detached' })
  expect((await get('datasets/50')).columns[1].name).toBe('rating')

  await registerDag(
    platform.api,
    'caller',
    `schedule: '0 2 1 1 *'\ndag:\n  operator_details:\n    call: { run: { dag: scores } }\n`,
  )
  await inProcessCli(platform, 'init', 'iris', platform.scratchDir, '--data-only')
  const replace = ['datasets', 'add', `${platform.scratchDir}/iris.csv`, '--id', '50', '--replace']
  expect((await inProcessCli(platform, ...replace, '--keep-columns')).stderr).toContain('was not replaced')
  expect((await inProcessCli(platform, ...replace)).stderr).toContain(
    'rating disappears; DAGs that read the data set: caller, scores; schedules that read it: caller, scores',
  )
})

test('the button of an outdated run shows the chain, and repairs it', async () => {
  const dagOf = (schedule) =>
    `schedule: ${schedule}\ndag:\n  operator_details:\n    pause: { wait: { for: 0s } }\n`
  await registerDag(platform.api, 'loads', dagOf(`'0 0 1 1 *'`))
  await registerDag(platform.api, 'sums', dagOf('{ after: [{ dag: loads }] }'))
  await registerDag(platform.api, 'mails', dagOf('{ after: [{ dag: sums }] }'))
  for (const dag of ['loads', 'sums', 'mails', 'loads']) {
    const { items } = await post(`dags/${dag}/backfill`, {
      from: '2024-01-01',
      to: '2024-01-01',
      reprocess: 'all',
    })
    await platform.api.waitFor(items[0].run_id, ['succeeded'])
  }
  const page = await console.goto('/')
  await button(page.getByRole('listitem').filter({ hasText: '“mails” has 1 outdated run' }), 'Repair').click()
  const dialog = page.getByRole('dialog')
  await dialog.getByText('sums').waitFor()
  expect(await dialog.innerText()).toContain('None are declared')
  await button(dialog, 'Repeat 2 runs').click()
  await dialog.waitFor({ state: 'detached' })
  await expect.poll(async () => (await get('runs?dag=mails&state=succeeded')).items, patience).toHaveLength(2)
  expect(JSON.stringify(await get('attention'))).not.toContain('stale_runs')
})
