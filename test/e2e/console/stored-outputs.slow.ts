/** Files and objects in the API, on the command line and in the console. */
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { Console, startBrowser } from '../../support/browser.ts'
import { newestOf, operatorNamed, publish } from '../../support/editor.ts'
import { Platform } from '../../support/platform.ts'
import { name, restrictDownloads, storeOutputs } from './scenarios/stored-outputs.ts'

let platform: Platform
let runId: string

beforeAll(async () => {
  platform = await (await Platform.create('embedded')).start()
  runId = await storeOutputs(platform)
})
afterAll(() => platform?.destroy())

test('a file is an attachment, and a viewer gets neither an object nor a sensitive file', () =>
  restrictDownloads(platform, runId))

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
