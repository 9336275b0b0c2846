import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Locator, Page } from 'playwright-core'
import { expect, onTestFinished } from 'vitest'
import { finalStates, type RunView } from '../../../support/api-client.ts'
import type { Platform } from '../../../support/platform.ts'
import { expectInUpperHalf, laptop, markup, openConsole, type Scene } from './scene.ts'

/** An algorithm of the installation's own, which prints a text and may then wait until the test lets it go on. */
export async function addShout(platform: Platform): Promise<void> {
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

interface Step {
  readonly algorithm: string
  readonly params?: Readonly<Record<string, unknown>>
  /** Operators whose first output it takes, by its own ports. */
  readonly after?: readonly string[]
}

/** Starts a run of these operators. */
export function submit(
  platform: Platform,
  name: string,
  steps: Readonly<Record<string, Step>>,
): Promise<RunView> {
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
export function createGate(
  platform: Platform,
  name: string,
): { readonly gate: string; readonly release: () => Promise<void> } {
  const gate = join(platform.scratchDir, name)
  const release = (): Promise<void> => writeFile(gate, '')
  onTestFinished(release)
  return { gate, release }
}

export const nodeOf = (page: Page, name: string): Locator =>
  page.getByRole('main').getByRole('group', { name, exact: true })
export const hasText = async (place: Locator, text: string | RegExp): Promise<void> =>
  place.filter({ hasText: text }).waitFor({ timeout: 120_000 })

/** Data set 40 must have `creditRows` rows, a multiple of 50. */
export async function followRun(scene: Scene, creditRows: number): Promise<void> {
  const { platform } = scene
  const { gate, release } = createGate(platform, 'followed')
  const text = Array.from({ length: 1_100 }, (_, index) => `<${index + 1}>`).join('\n')
  const model = { x_cols: ['LIMIT_BAL', 'AGE', 'PAY_0'], y_col: 'next_month', pre_value: 1, n_estimators: 5 }
  const { id, created_at: createdAt } = await submit(platform, 'followed', {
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
  const console = await openConsole(scene, laptop)
  const page = await console.goto(`/runs/${id}`)
  await page.evaluate('window.isSamePage = true')
  const [slow, evaluate] = [nodeOf(page, 'Shout'), nodeOf(page, 'Evaluate (binary)')]
  await hasText(slow, 'running')
  // This browser asks for reduced motion, so the icon of a running operator stands still.
  expect(await page.evaluate('document.getAnimations().length')).toBe(0)
  await hasText(evaluate, 'pending')
  // Events carry no outputs, so the page must repeat the read of the finished run.
  await page.route(`**/api/v1/runs/${id}`, (route) => route.fulfill({ status: 500 }))
  await release()
  await page.getByRole('button', { name: 'Try again' }).waitFor()
  await page.unrouteAll()
  await hasText(evaluate, 'succeeded')
  await hasText(slow, 'succeeded')
  await page.getByRole('button').getByText('Run again', { exact: true }).waitFor()

  // The finished run opens on its scores.
  const rows = page.getByRole('region', { name: 'Rows', exact: true })
  await expectInUpperHalf(rows.getByRole('cell').first())
  expect([...new Set(console.faults.splice(0))]).toEqual([expect.stringContaining('500')])
  expect((await rows.getByRole('columnheader').allInnerTexts()).slice(0, 4)).toEqual([
    'predict_result',
    'predict_probability',
    'predict_probability_0',
    'ID',
  ])
  await page.getByRole('button', { name: 'Download', exact: true }).click()
  const [scores] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('menuitem', { name: /^Parquet/ }).click(),
  ])
  expect(scores.suggestedFilename()).toBe(`followed-${createdAt.slice(0, 10)}.parquet`)

  await slow.click()
  await page.getByRole('complementary', { name: 'Operator Shout' }).waitFor()
  await expectInUpperHalf(rows.getByRole('cell').first())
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
  await rows.getByRole('columnheader', { name: 'LIMIT_BAL' }).waitFor()
  await rows.getByRole('cell', { name: '20000', exact: true }).first().waitFor()
  await page.getByRole('button', { name: 'Last page' }).click()
  const [from, to] = [creditRows - 49, creditRows].map((row) => row.toLocaleString('en'))
  await page.getByText(`Rows ${from} to ${to} of ${to}`).waitFor()
  await rows
    .getByRole('cell', { name: String(creditRows - 1), exact: true })
    .first()
    .waitFor()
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
}

export async function rerunFailure(scene: Scene): Promise<void> {
  const { platform } = scene
  const { id } = await submit(platform, 'failing', {
    once: { algorithm: 'test_fail', params: { message: 'not yet', fail_attempts: 1 } },
    next: { algorithm: 'pass_through', after: ['once'] },
  })
  await platform.api.waitFor(id, finalStates)
  const console = await openConsole(scene)
  const page = await console.goto(`/runs/${id}`)
  await page.getByRole('button', { name: /^The failure started at once: .*not yet/ }).waitFor()
  const panel = page.getByRole('complementary', { name: 'Operator Test: fail' })
  await panel.getByRole('region', { name: 'TASK_FAILED' }).getByText('not yet').first().waitFor()
  await panel.getByRole('tab', { name: 'Log' }).click()
  await panel.getByRole('log', { name: 'Log of once' }).waitFor()
  await panel.getByRole('button', { name: 'Run again' }).click()
  await page.getByRole('dialog').getByRole('button', { name: 'Start' }).click()
  await hasText(nodeOf(page, 'Test: fail'), /succeeded ×2/)
  await hasText(nodeOf(page, 'Pass through'), 'succeeded')
  expect(await console.findings()).toEqual([])
}

export async function showMarkupInRun(scene: Scene): Promise<void> {
  const { platform } = scene
  const query = new URLSearchParams({ id: '41', name: markup })
  await platform.api.json('POST', `/api/v1/datasets?${query}`, `n,${markup}\n1,${markup}\n`, 'text/csv')
  const { id } = await submit(platform, 'markup', {
    read: { algorithm: 'read_file', params: { data_id: 41 } },
    shout: { algorithm: 'shout', params: { text: markup }, after: ['read'] },
  })
  expect((await platform.api.waitFor(id, finalStates)).state).toBe('succeeded')
  const console = await openConsole(scene)
  // An image that somebody's text made would be asked for, and its fault would open a dialog.
  const made: string[] = []
  console.page.on('dialog', (dialog) => {
    made.push(dialog.message())
    void dialog.dismiss()
  })
  // No cluster runs here, so the job that a worker would report is put into the answer.
  const run = await platform.api.run(id)
  const job = { platform: 'lab', state: 'running', id: markup, url: `${platform.api.url}/job` }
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
}
