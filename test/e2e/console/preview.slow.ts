/** A preview through the API, the command line and the editor, with a worker behind RabbitMQ. */
import type { PreviewView } from '@celeriac/contracts/http'
import { dataSet } from '@celeriac/testkit'
import { existsSync } from 'node:fs'
import { readdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Console, startBrowser } from '../../support/browser.ts'
import { operatorNamed, registerDag } from '../../support/editor.ts'
import { Platform } from '../../support/platform.ts'

let platform: Platform
let browser: Browser

const pipeline = `name: credit-search
dag:
  operator_rels:
    read: [cast]
    cast: [{ target: query }]
    query: [encode]
    encode: [{ target: search, source_index: 0 }]
    search: [{ target: deploy, source_index: 0 }]
  operator_details:
    read: { algo_name: read_file, params: { dataset: 40 } }
    cast: { algo_name: cast, params: { types: { AGE: float } } }
    query:
      algo_name: sql
      cn_name: Query
      params:
        query: |
          SELECT MARRIAGE, sqrt(AGE) AS years, next_month
          FROM t1
    encode: { algo_name: one_hot, cn_name: Encode, params: { columns: [MARRIAGE] } }
    search:
      algo_name: param_search
      params:
        algorithm: model_gbdt
        target: next_month
        space: { n_estimators: [2000, 4000], max_depth: [3, 5, 7] }
    deploy: { algo_name: model_deploy, params: { name: credit } }
`

const preview = (text: string, query = ''): Promise<PreviewView> =>
  platform.api.json('POST', `/api/v1/dags/validate/data${query}`, text, 'text/yaml')

const outcomesOf = ({ operators }: PreviewView) =>
  Object.fromEntries(
    operators.map(({ id, state, reason }) => [id, state === 'skipped' ? reason?.code : state]),
  )

async function validate(text: string, ...flags: string[]) {
  const file = join(platform.dataDir, 'document.yaml')
  await writeFile(file, text)
  return platform.cli('validate', file, ...flags)
}

async function openEditor(name: string, text: string): Promise<Console> {
  await registerDag(platform.api, name, text)
  const options = { server: platform.api.url, token: 'test-token', look: { width: 1_600 } }
  const console = await Console.open(browser, options)
  await console.goto(`/dags/${name}`)
  return console
}

beforeAll(async () => {
  browser = await startBrowser()
  platform = await Platform.create('distributed').then((created) => created.start({ workers: 0 }))
  const query = 'id=40&name=credit&rename=default.payment.next.month:next_month'
  await platform.api.uploadFile(query, dataSet('UCI_Credit_Card'))
})
afterAll(async () => {
  await browser?.close()
  await platform?.destroy()
})

test('without a worker nobody claims that there are no problems, and the editor catches up when one starts', async () => {
  const { code, stdout } = await validate(pipeline, '--data')
  expect([code, stdout]).toEqual([69, expect.stringContaining('not checked with data: no worker')])
  const console = await openEditor('no-worker', pipeline)
  await console.page.getByText('Not checked with data: no worker is running').first().waitFor()
  expect(await console.page.getByText('No problems').count()).toBe(0)
  await platform.startWorker(1)
  await console.page.getByText('No problems · 1 of 6 operators not previewed').waitFor({ timeout: 90_000 })
  expect(await console.findings()).toEqual([])
  await console.close()
})

test('a preview gives the columns of every table, and stores nothing', async () => {
  const listFiles = () => readdir(join(platform.dataDir, 'artifacts'), { recursive: true })
  const before = await listFiles()
  const answer = await preview(`cache: true\n${pipeline}`)
  expect(answer.problems).toEqual([])
  expect(outcomesOf(answer)).toMatchObject({ search: 'previewed', deploy: 'side_effect' })
  const encoded = answer.operators.find(({ id }) => id === 'encode')!.outputs[0]!
  const names = ['MARRIAGE_0', 'MARRIAGE_1', 'MARRIAGE_2', 'MARRIAGE_3', 'next_month', 'years']
  expect(encoded.columns!.map(({ name }) => name).toSorted()).toEqual(names)
  expect(encoded).toMatchObject({ is_exact: true, is_sample: true, row_count: 1_000 })
  expect(await listFiles()).toEqual(before)
  for (const list of ['runs', 'models', 'dags?search=credit-search'])
    expect(await platform.api.json('GET', `/api/v1/${list}`)).toMatchObject({ items: [] })
})

test.each([
  ['SELECT', 'SELEC', { operator_id: 'query', parameter: 'query', suggestion: 'SELECT' }],
  ['t1', 'credit', { parameter: 'query', suggestion: 't1', position: { line: 2, column: 6 } }],
  ['AGE)', 'AGES)', { parameter: 'query', suggestion: 'AGE' }],
  ['AGE:', 'AGES:', { operator_id: 'cast', parameter: 'types', key: 'AGES', suggestion: 'AGE' }],
  [
    'MARRIAGE]',
    'MARIAGE]',
    { operator_id: 'encode', parameter: 'columns', key: '0', suggestion: 'MARRIAGE' },
  ],
  [
    'max_depth',
    'max_dept',
    { operator_id: 'search', parameter: 'space', key: 'max_dept', suggestion: 'max_depth' },
  ],
  ['[3, 5, 7]', '[3, 5, -7]', { operator_id: 'search', parameter: 'space', key: 'max_depth' }],
  [
    'next_month\n        space',
    'nextmonth\n        space',
    { parameter: 'target', suggestion: 'next_month' },
  ],
  ['40', '404', { operator_id: 'read', parameter: 'dataset' }],
])('%j written as %j is an error at its place', async (right, wrong, expected) => {
  const text = pipeline.replace(right, wrong)
  const { valid, problems } = await preview(text)
  const lines = pipeline.slice(0, pipeline.indexOf(right)).split('\n')
  const place = { line: lines.length, column: lines.at(-1)!.length + 1 }
  expect([valid, problems]).toMatchObject([false, [{ severity: 'error', ...expected, ...place }]])
})

test('a search without a label is an error offline, and the command line prints the place of a data error', async () => {
  const offline = await validate(pipeline.replace('        target: next_month\n', ''))
  expect([offline.code, offline.stdout]).toEqual([4, expect.stringContaining('target is required')])
  const { code, stdout } = await validate(pipeline.replace('t1', 'credit'), '--data')
  expect([code, stdout]).toEqual([4, expect.stringContaining('document.yaml:18:16: error data_error')])
})

test('parameters, upstream values and conditions resolve as in a run, and code runs only on request', async () => {
  const trace = join(platform.scratchDir, 'trace')
  const text = `parameters:
  age: { type: integer }
dag:
  operator_rels: { read: [old, never, step], old: [{ target: count }] }
  operator_details:
    read: { algo_name: read_file, params: { dataset: 40, limit: 50 } }
    old: { algo_name: filter, params: { expression: "AGE > \${{ parameters.age }}" } }
    count: { algo_name: sql, params: { query: "SELECT min(AGE), \${{ operators.read.rows }} FROM t1" } }
    never: { algo_name: select_columns, when: parameters.age < 0, params: { include: [absent] } }
    step:
      algo_name: python
      params: { code: "def run(inputs, params):\\n  open('${trace}', 'w')\\n  return inputs[0]" }
    pause: { wait: 1h }
    call: { task: tasks.add }
    late: { algo_name: read_file, depends_on: [call], params: { uri: /made/by/the/task.csv } }
`
  expect((await preview(text)).unchecked?.code).toBe('parameters')
  const values = `?parameters=${encodeURIComponent('{"age":"56"}')}`
  const answer = await preview(text, values)
  expect(outcomesOf(answer)).toEqual({
    read: 'previewed',
    old: 'previewed',
    count: 'previewed',
    never: 'condition',
    step: 'needs_code',
    pause: 'waits',
    call: 'elsewhere',
    late: 'doubtful',
  })
  expect(answer.operators[2]!.outputs[0]).toMatchObject({ rows: [[57, 50]], is_sample: false })
  expect([answer.valid, existsSync(trace)]).toEqual([true, false])
  expect(outcomesOf(await preview(text, `${values}&code=true`))['step']).toBe('previewed')
  expect(existsSync(trace)).toBe(true)

  const body = JSON.stringify({ name: 'editor', role: 'editor' })
  const { secret } = await platform.api.json<{ secret: string }>('POST', '/api/v1/tokens', body)
  const refused = await fetch(`${platform.api.url}/api/v1/dags/validate/data${values}&code=true`, {
    method: 'POST',
    headers: { authorization: `Bearer ${secret}`, 'content-type': 'text/yaml' },
    body: text,
  })
  expect([refused.status, await refused.text()]).toEqual([403, expect.stringContaining('submit code')])
})

test('the editor shows a wrong column at its field, fixes it, shows the rows, and ignores a move', async () => {
  const console = await openEditor('misspelt', pipeline.replace('AGE)', 'AGES)'))
  const { page } = console
  await page.getByText('Errors: 1, warnings: 0').waitFor()
  await operatorNamed(page, 'Query').click()
  const form = page.getByRole('region', { name: 'Operator Query' })
  await form.getByText(/Referenced column "AGES" not found/).waitFor()
  await form.getByRole('button', { name: 'Use AGE' }).click()
  await page.getByText('No problems').waitFor()
  await operatorNamed(page, 'Encode').click()
  await page.getByRole('button', { name: 'Preview', exact: true }).click()
  await page.getByRole('columnheader', { name: 'MARRIAGE_3' }).waitFor()
  await page.getByRole('button', { name: /^In: / }).click()
  await page.getByRole('columnheader', { name: 'years number' }).waitFor()

  const previews: string[] = []
  page.on('request', (request) => request.url().includes('/validate/data') && previews.push(request.url()))
  const validated = page.waitForResponse((response) => response.url().endsWith('/dags/validate'))
  await operatorNamed(page, 'Encode').click()
  await page.keyboard.press('ArrowRight')
  await validated
  expect(await console.findings()).toEqual([])
  expect(previews).toEqual([])
  await console.close()
})
