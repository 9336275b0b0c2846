/** Testing a draft in the editor, publishing it, and starting from a template. */
import type { RunView } from '@celeriac/contracts/http'
import { dataSet } from '@celeriac/testkit'
import type { Browser, Locator, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { finalStates } from '../../support/api-client.ts'
import { Console, startBrowser, type Look } from '../../support/browser.ts'
import { newestOf, operatorNamed, portOf, publish, registerDag, runTrial } from '../../support/editor.ts'
import { Platform } from '../../support/platform.ts'

let platform: Platform
let browser: Browser

beforeAll(async () => {
  browser = await startBrowser()
  platform = await Platform.create('embedded').then((created) => created.start())
  await platform.api.uploadFile('id=1&name=titanic', dataSet('titanic'))
})
afterAll(async () => {
  await browser?.close()
  await platform?.destroy()
})

const source = `schedule: 0 2 1 1 *
dag:
  operator_rels: { read: [{ target: adults, source_index: 0, target_index: 0 }], adults: [stats] }
  operator_details:
    read: { algo_name: read_file, coordinate: { x: 0, y: 0 }, params: { dataset: 1 } }
    adults: { algo_name: sql, coordinate: { x: 0, y: 110 }, params: { query: SELECT * FROM t1 WHERE age >= 18 } }
    stats: { algo_name: describe, coordinate: { x: 0, y: 220 } }
`

async function open(path: string, look: Look = {}): Promise<Console> {
  const console = await Console.open(browser, {
    server: platform.schedulers[0]!.url,
    token: 'test-token',
    look,
  })
  await console.goto(path)
  return console
}
const button = (within: Page | Locator, name: string): Locator =>
  within.getByRole('button', { name, exact: true })
const query = (page: Page): Locator => page.getByRole('textbox', { name: 'Query', exact: true })
const tryOut = (page: Page, name: string): Promise<RunView> =>
  runTrial(page, platform.api, () => button(page, name).click())
const confirm = (page: Page, name: string): Promise<RunView> =>
  runTrial(page, platform.api, () => button(page.getByRole('dialog'), name).click())
const ranIn = ({ operators }: RunView): string[] =>
  operators.filter(({ reuse }) => reuse === undefined).map(({ id }) => id)
const count = async (path: string): Promise<number> =>
  (await platform.api.json<{ items: unknown[] }>('GET', `/api/v1/${path}`)).items.length
/** The browser itself logs each refusal. */
const without = (status: number, findings: readonly string[]): string[] =>
  findings.filter((finding) => !finding.includes(`status of ${status}`))

test('a pipeline with SQL, one-hot and a search shows its mistakes at their fields, and its first run succeeds', async () => {
  const console = await open('/dags/new', { width: 1_600 })
  const { page } = console
  const form = page.getByRole('tabpanel', { name: 'Parameters' })
  const add = async (name: string): Promise<void> => {
    await button(page.getByRole('region', { name: 'Operators', exact: true }), name).dblclick()
    await page.getByRole('region', { name: `Operator ${name}`, exact: true }).waitFor()
  }
  const isClean = (): Promise<void> => button(page, 'No problems').waitFor()

  await add('Read file')
  await page.getByRole('combobox', { name: 'Data set' }).selectOption({ label: 'titanic' })
  await add('SQL')
  await query(page).fill('SELECT survived, sex, pclass, fare FROM titanic WHERE fare IS NOT NULL')
  await form
    .getByText(/titanic.*t1/)
    .first()
    .waitFor()
  expect(await console.findings()).toEqual([])
  await query(page).fill('SELECT survived, sex, pclass, fare FROM t1 WHERE fare IS NOT NULL')
  await isClean()
  await add('Split data')
  await add('One-hot encode')
  await add('Parameter search')
  await page.getByRole('combobox', { name: 'Trainer' }).selectOption({ label: 'Random forest' })
  await button(page, 'Add to Search space').click()
  await page
    .getByRole('combobox', { name: 'Search space 1: Parameter' })
    .selectOption({ label: 'Depth (max_depth)' })
  await page.getByRole('textbox', { name: 'Search space 1: Values' }).fill('2, 4')
  const label = page.getByRole('combobox', { name: 'Label column' })
  await label.fill('survive')
  await label.and(page.locator('[aria-invalid=true]')).waitFor()
  await label.fill('survived')
  await isClean()
  await add('Predict')
  await page.getByRole('button', { name: 'Fit to view' }).click()
  await portOf(page, 'Split data', 'out-1').dragTo(portOf(page, 'Predict', 'in-0'))
  await operatorNamed(page, 'Predict').click()
  await add('Evaluate')
  await label.fill('survived')
  await isClean()
  expect(await console.findings()).toEqual([])

  expect(await count('runs')).toBe(0)
  await publish(page, 1, 'survival')
  const run = await tryOut(page, 'Run draft')
  expect(run.state).toBe('succeeded')
  expect(run.operators.at(-1)?.metrics['auc']).toBeGreaterThan(0.75)
  await page.getByRole('img', { name: 'ROC' }).waitFor()
  expect(await console.findings()).toEqual([])
  await console.close()
})

test('steps are tried one by one on the canvas, survive a reload, and publish nothing', async () => {
  const { id } = await registerDag(platform.api, 'stepwise', source)
  const console = await open(`/dags/${id}?operator=adults`)
  const { page } = console
  const adults = operatorNamed(page, 'SQL')
  await button(page, 'Run this').click()
  await page.getByRole('dialog', { name: 'No inputs to reuse' }).waitFor()
  expect(ranIn(await confirm(page, 'Run to here'))).toEqual(['read', 'adults'])
  await adults.getByText('892 rows').waitFor()
  await page.getByRole('cell', { name: 'Allen, Miss. Elisabeth Walton' }).waitFor()
  expect(without(409, await console.findings())).toEqual([])

  await query(page).fill('SELECT * FROM t1 WHERE age >= 60')
  await adults.getByTitle('changed since this result').waitFor()
  const alone = await runTrial(page, platform.api, () => page.keyboard.press('Control+Shift+Enter'))
  expect(ranIn(alone)).toEqual(['adults'])
  expect(alone.is_draft).toBe(true)
  await adults.getByText('40 rows').waitFor()
  expect(await adults.getByTitle('changed since this result').count()).toBe(0)

  await page.reload()
  await adults.getByText('40 rows').waitFor()
  await operatorNamed(page, 'Read file').getByText('1,309 rows').waitFor()
  await page.getByText('draft, not published').waitFor()
  expect((await newestOf(platform.api, id)).source).toBe(source)
  expect(await console.findings()).toEqual([])
  await console.close()
})

test('a failed trial shows its error at the field, and an unfinished operator downstream does not block it', async () => {
  const { id } = await registerDag(platform.api, 'failing', source)
  const console = await open(`/dags/${id}?operator=adults`)
  const { page } = console
  // Without a preview, only the trial can find the error.
  await page.route('**/api/v1/dags/validate/data*', () => undefined)
  await query(page).fill('SELECT agee FROM t1')
  await button(page, 'Operators').click()
  await button(page.getByRole('region', { name: 'Operators', exact: true }), 'Random forest').dblclick()
  await button(page, 'Run draft').click()
  await page.getByText('Cannot run yet:').waitFor()
  await operatorNamed(page, 'SQL').click()
  expect((await tryOut(page, 'Run to here')).state).toBe('failed')
  await page
    .getByRole('tabpanel', { name: 'Parameters' })
    .getByText(/The last run failed here:.*agee/)
    .waitFor()
  await operatorNamed(page, 'SQL').locator('[data-error]', { hasText: 'agee' }).waitFor()
  await page.getByRole('region', { name: 'Output panel' }).getByText(/agee/).first().waitFor()
  expect(await console.findings()).toEqual([])
  await console.close()
})

test('a trial asks for its values and about its effects, and Cancel stores nothing', async () => {
  const writing = `parameters: { least: 18 }\n${source}`
    .replace('algo_name: describe', 'algo_name: write_dataset, params: { id: 77 }')
    .replace(
      'SELECT * FROM t1 WHERE age >= 18',
      () => "'SELECT * FROM t1 WHERE age >= ${{ parameters.least }}'",
    )
  const { id } = await registerDag(platform.api, 'writing', writing)
  const console = await open(`/dags/${id}`)
  const { page } = console
  const values = page.getByRole('dialog', { name: 'Values for the draft run' })
  const effects = page.getByRole('dialog', { name: 'Save the results?' })
  await page.getByRole('textbox', { name: 'Priority', exact: true }).fill('30')
  await button(page, 'Run draft').click()
  await button(values, 'Cancel').click()
  await button(page, 'Run draft').click()
  await button(values, 'Start').click()
  await effects.getByText('Creates or replaces a data set: 77').waitFor()
  expect(await console.findings()).toEqual([])
  await button(effects, 'Cancel').click()
  expect([await count(`dags/${id}/versions`), await count(`runs?dag=${id}`)]).toEqual([1, 0])

  // The part before the writer needs no confirmation.
  await operatorNamed(page, 'SQL').click()
  await button(page, 'Run to here').click()
  await values.getByRole('textbox', { name: 'least' }).fill('60')
  await confirm(page, 'Start')
  await operatorNamed(page, 'Write data set').click()
  await button(page, 'Run this').click()
  await confirm(page, 'Run without saving')
  await expect(platform.api.json('GET', '/api/v1/datasets/77')).rejects.toThrow('404')
  await button(page, 'Run to here').click()
  await confirm(page, 'Run and save')
  expect(await platform.api.json('GET', '/api/v1/datasets/77')).toHaveProperty('rows', 40)
  expect((await newestOf(platform.api, id)).version).toBe(1)
  await console.close()
})

test('a double click starts one trial, which can be cancelled', async () => {
  const { id } = await registerDag(platform.api, 'slow', 'dag: { operator_details: { pause: { wait: 1h } } }')
  const console = await open(`/dags/${id}`)
  const { page } = console
  const run = await runTrial(page, platform.api, async () => {
    await button(page, 'Run draft').dblclick()
    await page.locator('.react-flow__node').getByText('waiting').waitFor()
    await page.getByRole('button', { name: /^Cancel the draft run/ }).click()
  })
  expect(run.state).toBe('cancelled')
  expect(await count(`runs?dag=${id}`)).toBe(1)
  await console.close()
})

test('a second click on Run after a lost answer leads to the same run', async () => {
  const { id } = await registerDag(platform.api, 'once', source)
  const console = await open('/dags')
  const { page } = console
  await page.route('**/api/v1/dags/*/runs', (route) => route.fetch().then(() => route.abort()), { times: 1 })
  await button(page, 'Run once').click()
  await page.getByText('The server is not responding.').waitFor()
  await button(page, 'Run once').click()
  await page.waitForURL(/\/runs\/[^/]+$/)
  expect(await count(`runs?dag=${id}`)).toBe(1)
  await console.close()
})

test('Ctrl+S shows the differences and what happens to schedules before anything is published', async () => {
  const { id } = await registerDag(platform.api, 'nightly', source)
  for (const [name, version] of [
    ['follower', null],
    ['frozen', 1],
  ] as const) {
    const schedule = { name, when: { cron: '0 5 1 1 *' }, target: { dag: 'nightly', version } }
    await platform.api.json('POST', '/api/v1/schedules', JSON.stringify(schedule), 'application/json')
  }
  const console = await open(`/dags/${id}?view=text`)
  const { page } = console
  const dialog = page.getByRole('dialog', { name: 'Publish nightly' })
  const review = async (text: string): Promise<string[]> => {
    await page.getByRole('textbox', { name: 'Document as YAML' }).fill(text)
    await page.getByText('draft, not published').waitFor()
    await page.keyboard.press('Control+s')
    await dialog.getByText(/^Changes since v/).click()
    await dialog.getByRole('region', { name: 'Differences' }).waitFor()
    const schedules = dialog.getByRole('list', { name: 'Schedules' })
    await schedules.waitFor()
    return (await schedules.getByRole('listitem').allInnerTexts())
      .map((row) => row.replaceAll(/\s+/g, ' '))
      .toSorted()
  }
  expect(await review(source.replace('0 2 1', '0 3 1'))).toEqual([
    expect.stringMatching(/^follower runs this version 0 5 1 1 \*.* next: /),
    expect.stringMatching(/^frozen stays on v1/),
    expect.stringContaining('nightly changed, runs this version 0 2 1 1 * (UTC) → 0 3 1 1 * (UTC) next: '),
  ])
  expect(await console.findings()).toEqual([])
  await button(dialog, 'Cancel').click()
  expect(await count(`dags/${id}/versions`)).toBe(1)
  expect(await review(source.replace(/^.*\n/, ''))).toContain('nightly removed 0 2 1 1 * (UTC)')
  await button(dialog, 'Publish').click()
  await page.getByText('published as v2').waitFor()
  await dialog.waitFor({ state: 'detached' })
  expect((await platform.api.request('GET', '/api/v1/schedules/nightly')).status).toBe(404)
  expect(await review(source)).toContainEqual(
    expect.stringContaining('nightly added, runs this version 0 2 1 1 * (UTC) next: '),
  )
  await console.close()
})

test('an address opens exactly its version and operator, also of a DAG that has only drafts', async () => {
  const { id } = await registerDag(platform.api, 'versions', source)
  await registerDag(platform.api, 'versions', source.replace('>= 18', '>= 21'))
  const console = await open(`/dags/${id}?version=1&operator=adults`)
  const { page } = console
  await page.getByText('v1, not the published version').waitFor()
  expect(await query(page).innerText()).toContain('>= 18')
  await publish(page, 1)
  expect((await newestOf(platform.api, id)).source).toBe(source)
  expect(new URL(page.url()).search).toBe('?operator=adults')

  const broken = source.replace('age >=', 'agee >=')
  const trial = await platform.api.json<RunView>(
    'POST',
    '/api/v1/runs?draft=true&name=sketch',
    broken,
    'text/yaml',
  )
  await platform.api.waitFor(trial.id, finalStates)
  await console.goto(`/dags/sketch?version=1&operator=adults&run=${trial.id}`)
  await page.getByText('v1, not the published version').waitFor()
  await page.getByRole('region', { name: 'Output panel' }).getByText(/agee/).first().waitFor()
  expect(await console.findings()).toEqual([])
  await console.close()
})

test.each([390, 820])('at %i px the canvas has room, and the form can be closed', async (width) => {
  const { id } = await registerDag(platform.api, `narrow-${width}`, source)
  const console = await open(`/dags/${id}`, { width })
  const { page } = console
  await operatorNamed(page, 'SQL').click()
  await query(page).fill('SELECT age FROM t1')
  const canvas = (await page.locator('[data-canvas]').boundingBox())!
  expect(canvas.width).toBeGreaterThan(330)
  expect(canvas.height).toBeGreaterThan(200)
  const close = (await button(page, 'Close the form').boundingBox())!
  expect(close.x + close.width).toBeLessThanOrEqual(width)
  expect(await console.findings()).toEqual([])
  await button(page, 'Close the form').click()
  await query(page).waitFor({ state: 'detached' })
  await publish(page, 2)
  await console.close()
})

test.each([
  ['Classify', /Label column/, /^embarked/],
  ['Predict a number', /Label column/, /^age/],
  ['Tune a model', /Label column/, /^survived/],
  ['Score a data set', /Model/, /^survivor/],
  ['Transform in Python', null, null],
  ['Explore with SQL', null, null],
])('the first run of the template "%s" succeeds', async (template, field, option) => {
  if (template === 'Score a data set') {
    const { id } = await platform.api.submit(`dag:
  operator_rels: { read: [train], train: [deploy] }
  operator_details:
    read: { algo_name: read_file, params: { dataset: 1, columns: [sex, age, survived] } }
    train: { algo_name: hist_gbdt, params: { target: survived, n_estimators: 5 } }
    deploy: { algo_name: deploy, params: { name: survivor } }`)
    await platform.api.waitFor(id, finalStates)
  }
  const console = await open('/dags/new')
  const { page } = console
  await page.getByRole('list', { name: 'Templates' }).getByText(template, { exact: true }).click()
  const dialog = page.getByRole('dialog', { name: template })
  const choose = async (name: RegExp, choice: RegExp): Promise<void> => {
    await dialog.getByRole('button', { name }).click()
    await page.getByRole('listbox').getByRole('option', { name: choice }).click()
  }
  await dialog.locator('option[value="1"]').first().waitFor({ state: 'attached' })
  await choose(/Data set/, /^titanic/)
  if (field !== null) await choose(field, option)
  expect(await console.findings()).toEqual([])
  await button(dialog, 'Create').click()
  const run = await tryOut(page, 'Run draft')
  expect(run.operators.flatMap(({ error }) => error?.message ?? [])).toEqual([])
  expect(run.state).toBe('succeeded')
  expect(await console.findings()).toEqual([])
  await console.close()
})
