/** The table of experiments, tags and notes, and the ways from one run to the next. */
import { readFile } from 'node:fs/promises'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { finalStates, type RunView } from '../../support/api-client.ts'
import { Console, startBrowser, type Look } from '../../support/browser.ts'
import { registerDag } from '../../support/editor.ts'
import { inProcessCli } from '../../support/in-process-cli.ts'
import { Platform } from '../../support/platform.ts'

let platform: Platform
let browser: Browser
const runs: Record<string, RunView> = {}

const open = (look: Look = {}): Promise<Console> =>
  Console.open(browser, { server: platform.api.url, token: platform.api.token, look })
const press = (page: Page, name: string | RegExp) => page.getByRole('button', { name }).first().click()
const post = <T>(path: string, body: object): Promise<T> =>
  platform.api.json('POST', `/api/v1${path}`, JSON.stringify(body), 'application/json')

async function finish(dag: string, body: object = {}): Promise<RunView> {
  const { id } = await post<RunView>(`/dags/${dag}/runs`, body)
  const run = await platform.api.waitFor(id, finalStates)
  expect(run.operators.map(({ error }) => error)).toEqual([null])
  return run
}

const step = (result: string, params: object = {}, more: object = {}) => ({
  algo_name: 'python',
  params: {
    code: `def run(inputs, params, ctx):\n    ${result}\n    return pd.DataFrame({"x": [1]})\nimport pandas as pd\n`,
    params,
  },
  ...more,
})

const scoring = (id: string): string =>
  JSON.stringify({
    parameters: { depth: { type: 'integer', default: 1 } },
    dag: {
      operator_details: {
        [id]: {
          algo_name: 'python',
          params: {
            code: 'def run(inputs, params):\n    return {"auc": [0.6, 0.9, 0.7, 0.8][params["depth"]]}\n',
            outputs: [{ name: 'quality', type: 'Report' }],
            params: { depth: '${{ parameters.depth }}' },
          },
        },
      },
    },
  })

/** `check` fails unless `load` passes on a positive number. */
const nightly = (loaded: number): string =>
  JSON.stringify({
    schedule: '0 2 1 1 *',
    parameters: { region: { type: 'string', default: 'eu' } },
    dag: {
      operator_rels: { begin: ['load'], load: ['check'] },
      operator_details: {
        begin: step('pass', {}, { cache: true }),
        load: step(`ctx.value("n", ${loaded})`),
        check: step('assert params["n"] > 0', {
          n: '${{ operators.load.n }}',
          at: 'in ${{ parameters.region }}',
        }),
      },
    },
  })

beforeAll(async () => {
  platform = await Platform.create('embedded')
  browser = await startBrowser()
  await platform.start()
  await registerDag(platform.api, 'tuning', scoring('fit'))
  await registerDag(platform.api, 'other', scoring('score'))
  for (const depth of [0, 1, 2])
    runs[depth] = await finish('tuning', { parameters: { depth }, draft: depth === 2 })
  runs['other'] = await finish('other', { parameters: { depth: 3 } })
  await registerDag(platform.api, 'nightly', nightly(0))
  await post('/dags/nightly/backfill', { from: '2023-01-01', to: '2025-01-02' })
  const { items } = await platform.api.json<{ items: RunView[] }>('GET', '/api/v1/runs?dag=nightly')
  const failed = await Promise.all(items.map(({ id }) => platform.api.waitFor(id, finalStates)))
  for (const run of failed) runs[run.context!.due_at.slice(0, 4)] = run
  await registerDag(platform.api, 'nightly', nightly(1))
})
afterAll(async () => {
  await browser?.close()
  await platform?.destroy()
})

/** Presses Start twice, and returns the one run that this makes once it has ended. */
async function start(page: Page): Promise<RunView> {
  const before = page.url()
  await page.getByRole('dialog').getByRole('button', { name: 'Start' }).dblclick()
  await page.waitForURL((url) => url.pathname !== new URL(before).pathname)
  return platform.api.waitFor(new URL(page.url()).pathname.split('/').at(-1)!, finalStates)
}

test('runs are sorted by a metric, searched, tagged and exported, with one request for the table', async () => {
  const console = await open()
  const requests: string[] = []
  console.page.on('request', (request) => requests.push(new URL(request.url()).pathname))
  const page = await console.goto('/experiments?dag=tuning')
  const rows = page.locator('tbody tr')
  const scores = async () => (await rows.allInnerTexts()).map((text) => /0\.\d{4}/.exec(text)?.[0])
  await press(page, 'metric auc')
  await expect.poll(scores).toEqual(['0.9000', '0.7000', '0.6000'])
  await rows.first().getByRole('img', { name: 'Best value' }).waitFor()
  await rows.nth(1).getByText('Draft run').waitFor()
  expect(requests.filter((path) => path.startsWith('/api/v1/runs/'))).toEqual([])

  await press(page, /^Edit tags and note/)
  await page.getByRole('textbox', { name: 'Tags' }).fill('best, team:risk')
  await page.getByRole('textbox', { name: 'Note' }).fill('=1+1 <b>bold</b>')
  await press(page, 'Save')
  await rows.first().getByText('=1+1 <b>bold</b>').waitFor()
  await page.getByRole('searchbox', { name: 'Search the runs' }).fill('auc > 0.65')
  await expect.poll(scores).toEqual(['0.9000', '0.7000'])
  await press(page, /^Columns/)
  await page.getByRole('group', { name: 'Parameters' }).getByText('depth').click()
  expect(await console.findings()).toEqual([])
  await page.keyboard.press('Escape')
  await page.reload()
  await expect.poll(scores).toEqual(['0.9000', '0.7000'])
  expect(await page.getByRole('columnheader', { name: /depth/ }).count()).toBe(0)

  const [file] = await Promise.all([page.waitForEvent('download'), press(page, 'Export CSV')])
  const lines = (await readFile(await file.path(), 'utf8')).trimEnd().split('\r\n')
  expect(lines).toHaveLength(3)
  expect(lines[1]).toMatch(/,best team:risk,'=1\+1 <b>bold<\/b>,0\.9,(.*,)?1$/)
  await page.getByRole('link', { name: 'team:risk' }).click()
  await expect.poll(scores).toEqual(['0.9000'])
  expect(await console.findings()).toEqual([])
  await console.close()
})

test('the command line tags runs, and lists the best first', async () => {
  const { id } = runs[0]!
  await inProcessCli(platform, 'tag', id, 'shallow', 'wrong')
  await inProcessCli(platform, 'note', id, 'too simple')
  const { stdout: shown } = await inProcessCli(platform, 'tag', id, '--remove', 'wrong')
  expect(shown).toMatch(/^tags: shallow\nnote by .*: too simple/)
  expect((await inProcessCli(platform, 'runs', '--tag', 'shallow')).stdout.match(/tuning/g)).toHaveLength(1)
  const { stdout } = await inProcessCli(platform, 'experiments', '--dag', 'tun', '--sort', 'auc', '-n', '2')
  expect(stdout.match(/0\.\d{4}/g)).toEqual(['0.9000', '0.7000'])
  const unknown = await inProcessCli(platform, 'experiments', '--dag', 'tun', '--sort', 'acu')
  expect(unknown.stderr).toContain('columns: auc')
})

test('two runs of one DAG and one of another all show their metrics in a comparison', async () => {
  const console = await open()
  const page = await console.goto('/experiments?q=auc>0.65&sort=metrics.auc')
  await page.getByText('3 runs', { exact: true }).waitFor()
  await page.locator('thead').getByRole('checkbox').click()
  await press(page, 'Compare 3 runs')
  const cells = page
    .getByRole('table', { name: 'Metrics' })
    .getByRole('row', { name: /^auc/ })
    .getByRole('cell')
  await expect.poll(async () => (await cells.allInnerTexts()).toSorted()).toEqual(['0.7', '0.8', '★ 0.9'])
  expect(await console.findings()).toEqual([])
  await console.close()
})

test('a failed run leads to the editor, and continues with a fix that is upstream of the failure', async () => {
  const failed = runs['2024']!
  const console = await open()
  const page = await console.goto(`/runs/${failed.id}?operator=check&view=parameters`)
  await page.getByText('{"n":0,"at":"in eu"}').waitFor()
  const addressOf = (name: string | RegExp) => page.getByRole('link', { name }).getAttribute('href')
  expect(await addressOf('Fix in editor')).toBe(`/dags/nightly?operator=check&run=${failed.id}`)
  expect(await addressOf(/^version 1/)).toBe('/dags/nightly?version=1')
  await page.getByRole('button').getByText('Run again', { exact: true }).click()
  await page
    .getByRole('list', { name: 'Will run' })
    .filter({ hasText: /^loadcheck$/ })
    .waitFor()
  expect(await console.findings()).toEqual([])
  expect(await start(page)).toMatchObject({ state: 'succeeded', dag_version: 2, context: failed.context })
  await page.getByText('Partial', { exact: true }).waitFor()
  await page.getByRole('tab', { name: 'List' }).click()
  await page.getByRole('row', { name: /begin.*reused/ }).waitFor()
  await console.close()
})

test('a rerun with changes keeps the due time, and takes values, a version and options', async () => {
  const failed = runs['2023']!
  const console = await open()
  const page = await console.goto(`/runs/${failed.id}`)
  await press(page, 'Run again')
  await page.getByRole('radio', { name: 'Everything' }).check()
  const region = page.getByRole('textbox', { name: 'region' })
  expect(await region.inputValue()).toBe('eu')
  await region.fill('us')
  await press(page, /^Version 2/)
  await page.getByRole('option', { name: 'Version 1, as this run' }).waitFor()
  await page.getByRole('option', { name: 'Version 2, the newest' }).click()
  await page.getByText('More options').click()
  await page.getByRole('textbox', { name: 'Tags' }).fill('again')
  await page.getByRole('textbox', { name: 'Head start in seconds' }).fill('30')
  const context = { ...failed.context, parameters: { region: 'us' } }
  expect(await start(page)).toMatchObject({ state: 'succeeded', dag_version: 2, priority: 30, context })
  await page.getByRole('link', { name: 'again' }).waitFor()

  await console.goto('/runs?tag=again')
  await page.getByRole('row', { name: /1 cached.*Jan 1, 2023/ }).waitFor()
  expect(await page.locator('tbody tr').count()).toBe(1)
  expect(await console.findings()).toEqual([])
  await console.close()
})

test('a part of a name finds runs, which are rerun in bulk', async () => {
  const console = await open()
  const page = await console.goto('/runs?state=failed')
  await page.getByRole('combobox', { name: 'DAG' }).fill('night')
  await page.waitForURL(/dag=night/)
  await page.getByRole('checkbox', { name: /Jan 1, 2025/ }).click()
  await press(page, /^Rerun 1/)
  await page
    .getByRole('dialog')
    .getByRole('button', { name: /^Rerun/ })
    .click()
  const { id, version } = runs['2025']!
  await expect
    .poll(async () => (await platform.api.run(id)).version, { timeout: 60_000 })
    .toBeGreaterThan(version)
  expect(await console.findings()).toEqual([])
  await console.close()
})

test('on a phone, in Chinese and dark, the pages fit and an operator can be closed', async () => {
  const console = await open({ width: 390, language: 'zh', theme: 'dark' })
  for (const path of ['/experiments', '/runs', `/runs/${runs['2024']!.id}?operator=check&view=parameters`]) {
    await (await console.goto(path)).getByRole('table').waitFor()
    expect(await console.findings()).toEqual([])
  }
  const close = console.page.getByRole('complementary').getByRole('button', { name: '关闭' })
  const { x, width } = (await close.boundingBox())!
  expect(x + width).toBeLessThanOrEqual(390)
  await close.click()
  await console.page.getByRole('complementary').waitFor({ state: 'detached' })
  await console.close()
})
