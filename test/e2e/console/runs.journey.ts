/** Runs in the console, from their first operator to their last output. */
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { dataSet, TcpProxy } from '@celeriac/testkit'
import type { Browser, Locator, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { finalStates, type RunView } from '../../support/api-client.ts'
import { Console, startBrowser } from '../../support/browser.ts'
import { Platform } from '../../support/platform.ts'

let platform: Platform
let browser: Browser
const token = 'test-token'
const server = (): string => platform.schedulers[0]!.url
const open = (): Promise<Console> => Console.open(browser, { server: server(), token })
const markup = '<img src=x onerror=alert(1)>'

/** An algorithm of the installation's own, which prints a text and may then wait until the test lets it go on. */
async function addShout(platform: Platform): Promise<void> {
  const directory = join(platform.dataDir, 'algorithms')
  const manifest = {
    manifest_version: 1,
    algo_name: 'algo_local_shout',
    cn_name: '喊',
    en_name: 'Shout',
    category: 'preprocess',
    cn_category: '数据预处理',
    description: 'Prints a text.',
    cn_description: '输出文本。',
    executor: 'local',
    deterministic: true,
    inputs: [{ index: 0, name: 'table', type: 'Table', cn_name: '输入表', required: true }],
    outputs: [{ index: 0, name: 'table', type: 'Table', cn_name: '输出表' }],
    params: {
      type: 'object',
      additionalProperties: false,
      properties: {
        text: {
          type: 'string',
          default: '',
          title: 'Text',
          'x-cn-title': '文本',
          description: 'What it prints.',
        },
        gate: {
          type: 'string',
          default: '',
          title: 'Gate',
          'x-cn-title': '闸门',
          description: 'A file that it waits for.',
        },
      },
    },
  }
  const code = `import os, time

def run(ctx):
    print(ctx.params["text"], flush=True)
    while ctx.params["gate"] and not os.path.exists(ctx.params["gate"]):
        time.sleep(0.05)
    ctx.write_table(0, ctx.frame(0))
`
  await mkdir(directory)
  await writeFile(join(directory, 'algo_local_shout.json'), JSON.stringify(manifest))
  await writeFile(join(directory, 'algo_local_shout.py'), code)
  platform.env['CELERIAC_ALGORITHMS_DIR'] = directory
}

async function startPlatform(): Promise<Platform> {
  const created = await Platform.create('embedded')
  await addShout(created)
  return created.start({ concurrency: 2 })
}

beforeAll(async () => {
  ;[platform, browser] = await Promise.all([startPlatform(), startBrowser()])
  await platform.api.uploadFile(
    'id=40&name=credit&rename=default.payment.next.month:next_month',
    dataSet('UCI_Credit_Card'),
  )
})
afterAll(async () => {
  await browser?.close()
  await platform?.destroy()
})

interface Step {
  readonly algorithm: string
  readonly params?: Readonly<Record<string, unknown>>
  /** Operators whose first output it takes, by its own ports. */
  readonly after?: readonly string[]
}

/** Starts a run of these operators. */
function submit(name: string, steps: Readonly<Record<string, Step>>): Promise<RunView> {
  const edges: Record<string, { target: string; source_index: number; target_index: number }[]> = {}
  for (const [target, { after = [] }] of Object.entries(steps))
    for (const [port, source] of after.entries())
      (edges[source] ??= []).push({ target, source_index: 0, target_index: port })
  const details = Object.entries(steps).map(([id, { algorithm, params = {} }]) => [
    id,
    { algo_name: `algo_local_${algorithm}`, params },
  ])
  const dag = {
    operator_list: Object.keys(steps),
    operator_rels: edges,
    operator_details: Object.fromEntries(details) as unknown,
  }
  return platform.api.submit(JSON.stringify({ name, dag }))
}

/** Holds an operator in the state `running` for as long as the page needs to show it. */
function aGate(name: string): { readonly gate: string; readonly release: () => Promise<void> } {
  const gate = join(platform.scratchDir, name)
  const release = (): Promise<void> => writeFile(gate, '')
  onTestFinished(release)
  return { gate, release }
}

const nodeOf = (page: Page, name: string): Locator =>
  page.getByRole('main').getByRole('group', { name, exact: true })
const hasText = async (place: Locator, text: string | RegExp): Promise<void> =>
  place.filter({ hasText: text }).waitFor({ timeout: 120_000 })

test('a run is followed on its graph to its end; then its log, rows and charts are there', async () => {
  const { gate, release } = aGate('followed')
  const text = Array.from({ length: 1_100 }, (_, index) => `<${index + 1}>`).join('\n')
  const model = { x_cols: ['LIMIT_BAL', 'AGE', 'PAY_0'], y_col: 'next_month', pre_value: 1, n_estimators: 5 }
  const { id } = await submit('followed', {
    read: { algorithm: 'read_file', params: { data_id: 40 } },
    slow: { algorithm: 'shout', params: { text, gate }, after: ['read'] },
    learn: { algorithm: 'model_gbdt', params: model, after: ['slow'] },
    predict: { algorithm: 'model_predict', params: { x_cols: model.x_cols }, after: ['slow', 'learn'] },
    evaluate: {
      algorithm: 'model_2c_eval',
      params: { y_col: 'next_month', pre_col: 'predict_result', pre_value: 1 },
      after: ['predict'],
    },
  })
  const console = await open()
  const page = await console.goto(`/runs/${id}`)
  await page.evaluate('window.isSamePage = true')
  const [slow, evaluate] = [nodeOf(page, 'Shout'), nodeOf(page, 'Evaluate (binary)')]
  await hasText(slow, 'running')
  // This browser asks for reduced motion, so the icon of a running operator stands still.
  expect(await page.evaluate('document.getAnimations().length')).toBe(0)
  await hasText(evaluate, 'pending')
  await release()
  await hasText(evaluate, 'succeeded')
  await hasText(slow, 'succeeded')
  await page.getByRole('button').getByText('Run again', { exact: true }).waitFor()

  await slow.click()
  await page.getByRole('tab', { name: 'Log' }).click()
  const log = page.getByRole('log', { name: 'Log of slow' })
  await log.getByText('<1100>').waitFor()
  await page.getByText('the last 1,000 lines').waitFor()
  const [file] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('button', { name: 'Download the log' }).click(),
  ])
  expect((await readFile(await file.path(), 'utf8')).match(/<\d+>$/gm)).toEqual(text.split('\n'))
  // A search reaches the lines that were left out.
  const search = page.getByRole('searchbox', { name: 'Search the log' })
  await search.fill('<7>')
  await page.getByText(/^1,1\d\d lines · complete/).waitFor()
  await log.getByText('<1100>').waitFor()
  await search.press('Enter')
  await log.getByText('<7>').waitFor()
  await page.getByRole('tab', { name: /^Outputs/ }).click()
  await page.getByRole('tab', { name: 'Rows', exact: true }).click()
  const rows = page.getByRole('region', { name: 'Rows', exact: true })
  await rows.getByRole('columnheader', { name: 'LIMIT_BAL' }).waitFor()
  await rows.getByRole('cell', { name: '20000', exact: true }).first().waitFor()
  await page.getByRole('button', { name: 'Last page' }).click()
  await page.getByText('Rows 29,951 to 30,000 of 30,000').waitFor()
  await rows.getByRole('cell', { name: '29999', exact: true }).first().waitFor()
  // The graph has made room for the panel.
  await evaluate.click()
  await page.getByRole('img', { name: 'ROC' }).locator('svg').waitFor()
  const confusion = page.getByRole('region', { name: 'Confusion matrix' })
  expect(await confusion.getByRole('rowheader').allInnerTexts()).toEqual(['0', '1'])
  expect(await page.evaluate('window.isSamePage')).toBe(true)
  expect(await console.findings()).toEqual([])
  await page.getByRole('button', { name: 'Close' }).click()

  // The editor shows the same outputs, and says when they are out of date.
  await page.getByRole('link', { name: /open the DAG/ }).click()
  await page.locator('[data-canvas] [data-id=evaluate]').click()
  await page.getByRole('button', { name: 'Output', exact: true }).click()
  await page.getByRole('img', { name: 'ROC' }).waitFor()
  const outdated = page.getByText('Its parameters have changed')
  expect(await outdated.count()).toBe(0)
  await page.getByRole('tab', { name: 'Parameters' }).click()
  await page.getByRole('combobox', { name: 'Label column' }).fill('SEX')
  await outdated.waitFor()
  expect(console.faults).toEqual([])
  await console.close()
})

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
  const [first, second] = [aGate('first'), aGate('second')]
  const { id } = await submit('interrupted', {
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

test('what failed is a click away with its error and log, and is run again from there', async () => {
  const { id } = await submit('failing', {
    once: { algorithm: 'test_fail', params: { message: 'not yet', fail_attempts: 1 } },
    next: { algorithm: 'pass_through', after: ['once'] },
  })
  await platform.api.waitFor(id, finalStates)
  const console = await open()
  const page = await console.goto(`/runs/${id}`)
  await page.getByRole('button', { name: /^The failure started at once: .*not yet/ }).click()
  const panel = page.getByRole('complementary', { name: 'Operator Test: fail' })
  await panel.getByRole('region', { name: 'TASK_FAILED' }).getByText('not yet').first().waitFor()
  await panel.getByRole('tab', { name: 'Log' }).click()
  await panel.getByRole('log', { name: 'Log of once' }).waitFor()
  await panel.getByRole('button', { name: 'Run again' }).click()
  await page.getByRole('dialog').getByRole('button', { name: 'Start' }).click()
  await hasText(nodeOf(page, 'Test: fail'), /succeeded ×2/)
  await hasText(nodeOf(page, 'Pass through'), 'succeeded')
  expect(await console.findings()).toEqual([])
  await console.close()
})

test('what fails always fails anew when it is run again', async () => {
  const { id } = await submit('hopeless', { bad: { algorithm: 'test_fail', params: { message: markup } } })
  await platform.api.waitFor(id, finalStates)
  const console = await open()
  const page = await console.goto(`/runs/${id}`)
  await page.getByRole('button', { name: 'Run again' }).click()
  await page.getByRole('dialog').getByRole('button', { name: 'Start' }).click()
  await hasText(nodeOf(page, 'Test: fail'), /failed ×2/)
  expect(await console.findings()).toEqual([])
  await console.close()
})

test('a run that failed on an older file says so, and is run again on the current one', async () => {
  const upload = (text: string) =>
    platform.api.json('POST', '/api/v1/datasets?id=50&name=loans&replace=true', text, 'text/csv')
  await upload('renamed\n1\n')
  const { id } = await submit('corrected', {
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

test('markup in logs, names, columns and cells stays text', async () => {
  const query = new URLSearchParams({ id: '41', name: markup })
  await platform.api.json('POST', `/api/v1/datasets?${query}`, `n,${markup}\n1,${markup}\n`, 'text/csv')
  const { id } = await submit('markup', {
    read: { algorithm: 'read_file', params: { data_id: 41 } },
    shout: { algorithm: 'shout', params: { text: markup }, after: ['read'] },
  })
  expect((await platform.api.waitFor(id, finalStates)).state).toBe('succeeded')
  const console = await open()
  // An image that somebody's text made would be asked for, and its fault would open a dialog.
  const made: string[] = []
  console.page.on('dialog', (dialog) => {
    made.push(dialog.message())
    void dialog.dismiss()
  })
  // No cluster runs here, so the job that a worker would report is put into the answer.
  const run = await platform.api.run(id)
  const job = { platform: 'lab', state: 'running', id: markup, url: `${server()}/job` }
  const operators = run.operators.map((each) => ({
    ...each,
    progress: { current: 0, total: 0, message: '', job },
  }))
  await console.page.route(`**/api/v1/runs/${id}`, (route) => route.fulfill({ json: { ...run, operators } }))
  const page = await console.goto(`/runs/${id}?operator=shout&view=log`)
  await page.getByRole('log').getByText(markup).waitFor()
  await page.getByRole('tab', { name: /^Outputs/ }).click()
  await page.getByRole('tab', { name: 'Rows', exact: true }).click()
  await page.getByRole('columnheader', { name: markup }).waitFor()
  await page.getByRole('cell', { name: markup }).waitFor()
  const found = [...(await console.findings())]
  await page.getByRole('tab', { name: 'Columns' }).click()
  await page.getByRole('tabpanel', { name: 'Columns' }).getByText(markup).first().waitFor()
  await page.getByRole('tab', { name: 'Overview' }).click()
  expect(await page.getByRole('link', { name: markup }).getAttribute('href')).toBe(job.url)
  await console.goto('/datasets')
  await page.getByRole('link', { name: markup }).click()
  await page.getByRole('heading', { level: 1, name: markup }).waitFor()
  await page.getByRole('cell', { name: markup }).waitFor()
  await page.getByRole('tab', { name: 'Columns' }).click()
  await page.getByRole('tabpanel', { name: 'Columns' }).getByText(markup).first().waitFor()
  expect(await page.locator('img[src="x"]').count()).toBe(0)
  expect([...found, ...(await console.findings()), ...made]).toEqual([])
  await console.close()
})

test('under another name of the host and without HTTPS, runs open and texts are copied', async () => {
  const { id } = await submit('elsewhere', { only: { algorithm: 'pass_through' } })
  await platform.api.waitFor(id, finalStates)
  const elsewhere = await startBrowser(['--host-resolver-rules=MAP console.test 127.0.0.1'])
  onTestFinished(() => elsewhere.close())
  const console = await Console.open(elsewhere, { server: server(), token, host: 'console.test' })
  const page = await console.goto('/runs')
  expect(await page.evaluate('isSecureContext')).toBe(false)
  await page.getByRole('link', { name: 'elsewhere' }).click()
  await page.getByRole('button', { name: 'Copy the id' }).click()
  await page.getByRole('tab', { name: 'List' }).click()
  const field = page.getByRole('searchbox', { name: 'Find by name, id, algorithm or state' })
  await field.press('ControlOrMeta+V')
  await expect.poll(() => field.inputValue()).toBe(id)
  expect(await console.findings()).toEqual([])
})
