/** Files and objects in the API, on the command line and in the console. */
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { ApiClient } from '../../support/api-client.ts'
import { Console, startBrowser } from '../../support/browser.ts'
import { newestOf, operatorNamed, publish } from '../../support/editor.ts'
import { Platform } from '../../support/platform.ts'

const name = '<b>图 "1".html'
const step = (type: string, returned: string) => ({
  algo_name: 'python',
  params: {
    schema: { title: returned },
    inputs: [{ name: 'rows', required: false, as: 'numpy' }],
    outputs: [{ name: 'made', type }],
    code: `import pathlib
def run(inputs, params):
    (folder := pathlib.Path('plots')).mkdir()
    (page := folder / '${name}').write_text('<p>text')
    return ${returned}`,
  },
})
const operators = {
  page: step('Files', 'page'),
  folder: step('Files', 'folder'),
  object: step('Object', 'page, 1'),
  hidden: { ...step('Files', 'str(page)'), sensitive: true },
}

let platform: Platform
let runId: string

beforeAll(async () => {
  platform = await (await Platform.create('embedded')).start()
  const dag = { operator_rels: {}, operator_details: operators }
  runId = (await platform.api.submit(JSON.stringify({ name: 'stored', dag }))).id
  await platform.api.waitFor(runId, ['succeeded'])
})
afterAll(() => platform?.destroy())

const download = (api: ApiClient, operator: string) =>
  api.request('GET', `/api/v1/runs/${runId}/operators/${operator}/outputs/0/download?format=file`)

test('a file is an attachment, and a viewer gets neither an object nor a sensitive file', async () => {
  const body = JSON.stringify({ name: 'reader', role: 'viewer' })
  const made = await platform.api.json<{ secret: string }>('POST', '/api/v1/tokens', body, 'application/json')
  const viewer = new ApiClient(platform.api.url, made.secret)
  const answer = await download(viewer, 'page')
  expect(await answer.text()).toBe('<p>text')
  expect(answer.headers.get('content-type')).toBe('application/octet-stream')
  expect(answer.headers.get('content-disposition')).toMatch(/^attachment; filename="_b____1_\.html"; /)
  for (const operator of ['object', 'hidden']) {
    expect((await download(viewer, operator)).status).toBe(403)
    expect((await download(platform.api, operator)).status).toBe(200)
  }
})

test('the command line lists a folder, and downloads it as an archive', async () => {
  expect((await platform.cli('outputs', 'show', runId, 'folder')).stdout).toContain(name)
  const file = join(platform.scratchDir, 'plots.tar')
  expect(await platform.cli('outputs', 'download', runId, 'folder', '-o', file)).toMatchObject({ code: 0 })
  expect(execFileSync('tar', ['-xOf', file], { encoding: 'utf8' })).toBe('<p>text')
})

test('the console lists a folder, describes an object, and edits how a table arrives', async () => {
  const browser = await startBrowser()
  onTestFinished(() => browser.close())
  const { url: server, token } = platform.api
  const console = await Console.open(browser, { server, token, look: { width: 1_500 } })
  const page = await console.goto(`/runs/${runId}?operator=folder&view=outputs`)
  await page.getByRole('cell', { name }).waitFor()
  await page.getByRole('link', { name: 'plots.tar' }).waitFor()
  expect(await console.findings()).toEqual([])
  await console.goto(`/runs/${runId}?operator=object&view=outputs`)
  await page.getByText('Pickled with python 3.').waitFor()

  await console.goto(`/dags/${(await newestOf(platform.api, 'stored')).id}`)
  await operatorNamed(page, 'folder').click()
  const type = page
    .getByRole('group', { name: 'Input ports' })
    .getByRole('combobox', { name: 'Type of port 1' })
  expect(await type.inputValue()).toBe('Table: numpy')
  await type.selectOption('Table: polars')
  await publish(page, 2)
  expect(JSON.stringify(await newestOf(platform.api, 'stored'))).toMatch(/as\W+polars/)
})
