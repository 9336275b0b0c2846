/** The forms of the editor, and what they write into the document. */
import type { Browser, Locator, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Console, startBrowser, type Look } from '../../support/browser.ts'
import { dataSet } from '@celeriac/testkit'
import { operatorNamed, publish, registerDag, runTrial } from '../../support/editor.ts'
import { Platform } from '../../support/platform.ts'

let platform: Platform
let browser: Browser

beforeAll(async () => {
  browser = await startBrowser()
  platform = await Platform.create('embedded').then((made) => made.start())
  await platform.api.uploadFile('id=1&name=titanic', dataSet('titanic'))
})
afterAll(async () => {
  await browser?.close()
  await platform?.destroy()
})

/** Registers a chain of operators that starts with the passengers, and opens the last one. Titles are the ids. */
async function openChain(name: string, operators: Record<string, string>, look: Look = {}) {
  const all = Object.entries({ read: 'read_file\n      params: { dataset: 1 }', ...operators })
  const edges = all.slice(1).map(([id], at) => `    ${all[at]![0]}: [{ target: ${id}, target_index: 0 }]\n`)
  const details = all.map(
    ([id, text], at) =>
      `    ${id}:\n      cn_name: ${id}\n      coordinate: { x: 0, y: ${at * 130} }\n      algo_name: ${text}\n`,
  )
  const source = `dag:\n  operator_rels:\n${edges.join('')}  operator_details:\n${details.join('')}`
  return openDag(name, source, all.at(-1)![0], look)
}

async function openDag(name: string, source: string, operator: string | null, look: Look = {}) {
  await registerDag(platform.api, name, source)
  const server = platform.schedulers[0]!.url
  const console = await Console.open(browser, {
    server,
    token: 'test-token',
    look: { width: 1_500, ...look },
  })
  const page = await console.goto(`/dags/${name}`)
  if (operator !== null) await operatorNamed(page, operator).click()
  return { console, page, source }
}

const field = (page: Page, name: string): Locator =>
  page.getByLabel(name, { exact: true }).and(page.locator('input, textarea, select, .cm-content'))
const press = (within: Page | Locator, name: string): Promise<void> =>
  within.getByRole('button', { name, exact: true }).click()
const row = (page: Page, name: string): Locator =>
  page.getByRole('group', { name: `Row ${name}`, exact: true })
const suggestion = (page: Page, name: RegExp): Locator =>
  page.getByRole('listbox', { name: 'Completions' }).getByRole('option', { name })

async function publishedText(page: Page, name: string): Promise<string> {
  await publish(page, 2)
  return (await platform.api.json<{ source: string }>('GET', `/api/v1/dags/${name}`)).source
}

test('rows keep half-filled and repeated names, the comments of the YAML, and an undo for each cell', async () => {
  const types = 'types:\n          age: float # has gaps\n          fare: float # in pounds'
  const { console, page, source } = await openChain('rows', { cast: `cast\n      params:\n        ${types}` })
  await field(page, 'Types 2: Column').fill('age')
  await row(page, 'Types 2').getByText('Another row has age already. This row stays fare').waitFor()
  await field(page, 'Types 2: Column').fill('sibsp')
  await field(page, 'Types 2: Type').selectOption({ label: 'whole number' })
  await field(page, 'Types 1: Type').selectOption({ label: 'text' })
  await page.keyboard.press('ControlOrMeta+z')
  await expect.poll(() => field(page, 'Types 1: Type').inputValue()).toBe('"float"')
  expect(await field(page, 'Types 2: Type').inputValue()).toBe('"int"')

  await press(page, 'Add to Types')
  await field(page, 'Types 3: Type').selectOption({ label: 'yes or no' })
  await operatorNamed(page, 'read').click()
  await operatorNamed(page, 'cast').click()
  await row(page, 'Types 3').getByText('Column is empty. This row is left out').waitFor()
  await field(page, 'Types 3: Column').fill('survivd')
  await row(page, 'Types 3')
    .getByText(/survivd/)
    .waitFor()
  expect(await console.findings()).toEqual([])
  await field(page, 'Types 3: Column').fill('survived')
  expect(await publishedText(page, 'rows')).toContain(
    source.replace('fare: float # in pounds', 'sibsp: int # in pounds\n          survived: bool'),
  )
  await console.close()
})

test('invalid JSON stays as it is typed, and a reference in place of rows is left alone', async () => {
  const { console, page } = await openChain('json', { cast: 'cast\n      params: { types: { age: float } }' })
  const types = page.getByRole('group', { name: 'Types' }).first()
  await press(types, 'Edit as JSON or a reference')
  await types.getByRole('textbox').fill('{"age": "string",}')
  await page.keyboard.press('Tab')
  await types.getByRole('alert').getByText('no comma before }').waitFor()
  await operatorNamed(page, 'read').click()
  await operatorNamed(page, 'cast').click()
  expect(await types.getByRole('textbox').inputValue()).toBe('{"age": "string",}')
  await types.getByRole('textbox').fill('{"age": "${{ run.trigger }}"}')
  await press(types, 'Edit as JSON or a reference')
  expect(await field(page, 'Types 1: Type').inputValue()).toBe('${{ run.trigger }}')
  expect(await console.findings()).toEqual([])
  await console.close()
})

test('a long integer reaches the run with its digits, or is refused', async () => {
  const id = '3544790567247868102'
  const { console, page } = await openChain('ids', {
    ids: `sql\n      params: { query: 'SELECT ${id} + range AS id FROM range(-200, 200)' }`,
    pick: "filter\n      params: { conditions: [{ column: id, op: '=', value: 1 }] }",
    step: 'python\n      params: { code: "def run(inputs, params):\\n    return inputs[0].assign(given=repr(params[\'id\']))" }',
  })
  await press(page, 'Add to Parameters')
  await page.keyboard.type('id')
  await field(page, 'Parameters 1: Value').pressSequentially('1e999')
  await page.keyboard.press('Tab')
  await page.getByRole('alert').getByText('Put it in double quotes').waitFor()
  expect(await field(page, 'Parameters 1: Value').inputValue()).toBe('1e999')
  // Its first characters were a valid number for a moment, and must not stay behind.
  await press(page.getByRole('group', { name: 'Parameters', exact: true }), 'Edit as JSON or a reference')
  expect(JSON.parse(await field(page, 'Parameters').and(page.locator('textarea')).inputValue())).toEqual({
    id: '',
  })
  await press(page.getByRole('group', { name: 'Parameters', exact: true }), 'Edit as JSON or a reference')
  await field(page, 'Parameters 1: Value').fill(id)
  await operatorNamed(page, 'pick').click()
  await field(page, 'Conditions 1: Value').fill(id)
  const run = await runTrial(page, platform.api, () => press(page, 'Run draft'))
  const { stdout } = await platform.cli('outputs', 'rows', run.id, 'step', '--json')
  expect(JSON.parse(stdout).rows).toEqual([[id, id]])
  await console.close()

  await registerDag(
    platform.api,
    'given',
    'parameters: { id: 1 }\ndag: { operator_details: { a: { wait: 0s } } }',
  )
  for (const value of [id, `"${id}"`])
    await expect(
      platform.api
        .json('POST', '/api/v1/dags/given/runs', `{"parameters": {"id": ${value}}}`, 'application/json')
        .then((run) => platform.api.json('GET', `/api/v1/runs/${run.id}`)),
    ).resolves.toMatchObject({ context: { parameters: { id }, form: { '.id': 'integer' } } })
})

test('SQL is completed with tables, quoted columns and references, and a mistake is marked', async () => {
  const { console, page } = await openChain('sql', {
    query: 'sql\n      params:\n        query: SELECT 1 # kept',
  })
  await field(page, 'Query').fill('')
  await page.keyboard.type('SELECT hom')
  await suggestion(page, /home\.dest.*text/).click()
  await page.keyboard.type(', ${{ run.due_d')
  await suggestion(page, /run\.due_date/).click()
  await page.keyboard.type(' AS day\nFROM ')
  await suggestion(page, /t1.*read/).click()
  await page.keyboard.insertText(' WHERE agee > 1')
  expect(await field(page, 'Query').innerText()).toBe(
    'SELECT "home.dest", ${{ run.due_date }} AS day\nFROM t1 WHERE agee > 1',
  )
  await page.locator('.cm-lintRange-error', { hasText: /^agee$/ }).waitFor()
  expect(await field(page, 'Query').getAttribute('aria-invalid')).toBe('true')

  await press(page, 'Open Query in a large editor')
  const dialog = page.getByRole('dialog', { name: 'Query' })
  await dialog.locator('.cm-focused').waitFor()
  for (const _ of 'agee > 1') await page.keyboard.press('Backspace')
  await dialog.getByRole('button', { name: /^fare/ }).click()
  await page.keyboard.insertText(' > 1\n\n')
  expect(await console.findings()).toEqual([])
  await press(dialog, 'Done')
  expect(await publishedText(page, 'sql')).toContain(
    'query: |- # kept\n          SELECT "home.dest", ${{ run.due_date }} AS day\n          FROM t1 WHERE fare > 1\n',
  )
  await console.close()
})

test("a search gets lists and ranges of the trainer's parameters, and runs", async () => {
  const given =
    'algorithm: knn, space: { n_neighbors: [3] }, target: survived, features: [pclass, sibsp], folds: 2, trials: 2, n_jobs: 1'
  const { console, page } = await openChain('search', { search: `param_search\n      params: { ${given} }` })
  await press(page, 'Remove Search space 1')
  await page.getByRole('combobox', { name: 'Trainer' }).selectOption({ label: 'Random forest' })
  await press(page, 'Add to Search space')
  await field(page, 'Search space 1: Parameter').selectOption({ label: 'Trees (n_estimators)' })
  await field(page, 'Search space 1: Values').fill('0, 5')
  await row(page, 'Search space 1').getByText('0 is outside of the allowed values: ≥ 1, ≤ 10000.').waitFor()
  await field(page, 'Search space 1: Values').fill('3, 5')
  await page.getByText('Combinations to try: 2').waitFor()
  await press(page, 'Add to Search space')
  await field(page, 'Search space 2: Parameter').selectOption({ label: 'Depth (max_depth)' })
  await field(page, 'Search space 2: Kind').selectOption({ label: 'Range' })
  await field(page, 'Search space 2: From').fill('2')
  await field(page, 'Search space 2: To').fill('4')
  await press(page, 'Use random search')
  // A long form scrolls by itself, and leaves the header in place.
  expect(await page.locator('main').evaluate((main) => main.scrollHeight - main.clientHeight)).toBe(0)
  expect(await console.findings()).toEqual([])
  expect((await runTrial(page, platform.api, () => press(page, 'Run draft'))).state).toBe('succeeded')
  expect(await publishedText(page, 'search')).toMatch(
    /n_estimators: \[3, 5\], max_depth: \{ min: 2, max: 4 \}/,
  )
  await console.close()
})

test('the keys of a join are pairs, and Python is completed with the columns of its input', async () => {
  const source = `dag:
  operator_rels:
    read: [{ target: join, target_index: 0 }, { target: join, target_index: 1 }, { target: step }]
  operator_details:
    read: { algo_name: read_file, cn_name: read, coordinate: { x: 0, y: 0 }, params: { dataset: 1 } }
    join: { algo_name: join, cn_name: join, coordinate: { x: 0, y: 140 }, params: { keys: [ticket] } }
    step: { algo_name: python, cn_name: step, coordinate: { x: 260, y: 140 }, params: { code: 'x = 1' } }
`
  const { console, page } = await openDag('pairs', source, 'join')
  await press(page, 'Add to Keys')
  await page.keyboard.type('sibsp')
  await field(page, 'Keys 2: Right column').fill('parch')
  await operatorNamed(page, 'step').click()
  await field(page, 'Code').fill('def run(inputs, params):\n    return inputs[0]')
  await page.keyboard.type('[["emb')
  await suggestion(page, /embarked/).click()
  const text = await publishedText(page, 'pairs')
  expect(text).toContain('keys: [ticket, sibsp], right_keys: [ticket, parch]')
  expect(text).toContain(String.raw`inputs[0][[\"embarked\"]]`)
  await console.close()
})

test("a DAG's parameters and notifications, and an operator's resources, have forms", async () => {
  const source = `parameters:
  shops: [north] # short
dag:
  operator_details:
    one: { algo_name: sql, cn_name: one, coordinate: { x: 0, y: 0 }, params: { query: SELECT 1 } }
`
  const { console, page } = await openDag('settings', source, null, { theme: 'dark' })
  await field(page, 'Run parameters 1: Default').fill('north, "south, far"')
  await press(page, 'Add a parameter')
  await page.keyboard.type('least')
  await field(page, 'Run parameters 2: Default').fill('3')
  await field(page, 'Run parameters 2: Type').selectOption({ label: 'integer' })
  await field(page, 'Run parameters 2: Minimum').fill('1')
  await page.locator('summary', { hasText: 'Notifications' }).click()
  await press(page.getByRole('group', { name: 'When a run fails' }), 'Add a target')
  await page.keyboard.type('ops')
  await field(page, 'Deadline').fill('2h')
  await page.getByRole('group', { name: 'When a run fails' }).getByText('there is no target ops').waitFor()
  expect(await console.findings()).toEqual([])
  await operatorNamed(page, 'one').click()
  await page.getByRole('tab', { name: 'Settings' }).click()
  await page.locator('summary', { hasText: 'Resources' }).click()
  await field(page, 'Memory').fill('8')
  await page
    .getByRole('group', { name: 'Memory' })
    .getByText('a size with its unit, such as 512MiB or 8GiB; got')
    .waitFor()
  await field(page, 'Memory').fill('1GiB')
  expect(await publishedText(page, 'settings')).toContain("shops: [north, 'south, far'] # short")
  expect(
    (await platform.api.json<{ document: object }>('GET', '/api/v1/dags/settings')).document,
  ).toMatchObject({
    parameters: { least: { type: 'integer', default: 3, minimum: 1 } },
    notify: { on_failure: ['ops'], deadline: '2h' },
    dag: { operator_details: { one: { resources: { memory: '1GiB' } } } },
  })
  await console.close()
})

test('Enter and Escape during Chinese input add no column and close no dialog', async () => {
  const { console, page } = await openChain('ime', { summary: 'describe' })
  await page.getByRole('button', { name: /all columns/ }).click()
  const dialog = page.getByRole('dialog')
  const search = dialog.getByRole('searchbox')
  await search.focus()
  const input = await console.context.newCDPSession(page)
  await input.send('Input.imeSetComposition', { text: 'nian', selectionStart: 4, selectionEnd: 4 })
  for (const key of ['Enter', 'Escape'])
    await input.send('Input.dispatchKeyEvent', { type: 'rawKeyDown', key, windowsVirtualKeyCode: 229 })
  await input.send('Input.insertText', { text: '年龄' })
  expect(await search.inputValue()).toBe('年龄')
  expect(await dialog.getByRole('checkbox', { checked: true }).count()).toBe(0)
  await page.keyboard.press('Enter')
  await dialog.getByRole('checkbox', { name: /年龄/, checked: true }).waitFor()
  await console.close()
})

test('a Spark operator gets a size and properties, and its run shows the stage', async () => {
  const size = 'resources: { memory: 2GiB }\n      conf: { spark.task.maxFailures: 2 }'
  const { console, page } = await openChain('stage', {
    fill: `spark_fill_missing\n      ${size}`,
    scale: 'spark_standardize',
  })
  await page.getByRole('tab', { name: 'Settings' }).click()
  await page.locator('summary', { hasText: 'Job size' }).click()
  await field(page, 'Memory').fill('2GiB')
  await press(page, 'Add to Spark properties')
  await field(page, 'Spark properties 1: Name').fill('spark.task.maxFailures')
  await field(page, 'Spark properties 1: Value').fill('2')
  const { id } = await platform.api.submit(await publishedText(page, 'stage'))
  const run = await platform.api.run(id)
  expect(run.operators.map(({ stage }) => stage)).toEqual([undefined, 'fill', 'fill'])

  await console.goto(`/runs/${run.id}?tab=list&operator=scale`)
  await page.getByText('scale · Spark stage fill').waitFor()
  const panel = page.getByRole('complementary', { name: /scale|fill/ })
  await press(panel, 'fill')
  await panel.getByRole('button', { name: 'scale', exact: true }).waitFor()
  expect(await console.findings()).toEqual([])
  await console.close()
})
