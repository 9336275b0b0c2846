/** Python steps from a project folder to the canvas and back, as a person works on them. */
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Browser, Locator, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Console, startBrowser } from '../../support/browser.ts'
import { newestOf, operatorNamed, portOf, publish, runTrial } from '../../support/editor.ts'
import { Platform } from '../../support/platform.ts'

const project = {
  'dag.yaml': `name: prices # A comment that must survive.
dag:
  operator_rels: {}
  operator_details:
    prices:
      algo_name: python
      coordinate: { x: 0, y: 0 }
      params:
        file: steps/prices.py
        inputs: []
        schema:
          title: Prices
          properties:
            factor: { type: integer, title: Factor, default: 1, minimum: 1 }
`,
  'steps/prices.py': `import pandas as pd
from rates import convert

def run(inputs, params):
    return convert(pd.read_csv("prices.csv")) * params["factor"]
`,
  'steps/rates.py': 'def convert(table):\r\n    return table[["cost"]]\r\n',
  'prices.csv': 'price\n2\n',
}

let platform: Platform
let browser: Browser

beforeAll(async () => {
  browser = await startBrowser()
  platform = await Platform.create('embedded').then((made) => made.start())
})
afterAll(async () => {
  await browser?.close()
  await platform?.destroy()
})

const field = (page: Page, name: string): Locator => page.getByRole('textbox', { name, exact: true })
const button = (within: Page | Locator, name: string): Locator =>
  within.getByRole('button', { name, exact: true })

const run = (page: Page) => runTrial(page, platform.api, () => button(page, 'Run draft').click())

test('a step from a folder fails at its line, is fixed and extended on the canvas, and is pulled back', async () => {
  const folder = join(platform.dataDir, 'project')
  await mkdir(join(folder, 'steps'), { recursive: true })
  for (const [path, text] of Object.entries(project)) await writeFile(join(folder, path), text)
  expect(await platform.cli('dags', 'register', join(folder, 'dag.yaml'))).toMatchObject({ code: 0 })
  const { id } = await newestOf(platform.api, 'prices')
  const server = platform.schedulers[0]!.url
  const console = await Console.open(browser, { server, token: 'test-token', look: { width: 1_600 } })
  const page = await console.goto(`/dags/${id}`)

  const failed = await run(page)
  expect(failed.state).toBe('failed')
  await console.goto(`/runs/${failed.id}`)
  await operatorNamed(page, 'Prices').click()
  await button(page, 'Show line 2 in the code').click()
  await expect
    .poll(() =>
      page
        .locator('.cm-lintRange-error')
        .allTextContents()
        .then((parts) => parts.join('')),
    )
    .toBe('return table[["cost"]]')
  expect(await console.findings()).toEqual([])

  await console.goto(`/dags/${id}`)
  await operatorNamed(page, 'Prices').click()
  await page.getByText('The last run failed at steps/rates.py, line 2').waitFor()
  await field(page, 'Factor').fill('0')
  await page.getByRole('group', { name: 'Factor' }).getByText('must be at least 1').waitFor()
  await field(page, 'Factor').fill('10')
  await button(page, 'Edit files').click()
  await field(page, 'steps/rates.py').fill('def convert(table):\n')
  await page.keyboard.press('Tab')
  await page.keyboard.insertText('return table + 1\n')
  await button(page.getByRole('dialog'), 'Close').click()
  await page.getByText('Apply or discard your changes first.').waitFor()
  expect(await console.findings()).toEqual([])
  await button(page, 'Apply').click()
  await page.getByRole('dialog').waitFor({ state: 'detached' })

  await page
    .getByRole('region', { name: 'Operators', exact: true })
    .getByRole('button', { name: 'Python', exact: true })
    .dblclick()
  await field(page, 'Code').getByText('table = inputs').click()
  await page.keyboard.press('End')
  await page.keyboard.type('\ntable["total"] = table["price"] * 2')
  const inputs = page.getByRole('group', { name: 'Input ports' })
  await button(inputs, 'Add port').click()
  await portOf(page, 'Python', 'in-1').waitFor()
  await button(inputs, 'Remove port 2').click()
  expect(await console.findings()).toEqual([])
  const fixed = await run(page)
  expect(fixed.state).toBe('succeeded')
  const { stdout } = await platform.cli('outputs', 'rows', fixed.id, 'python', '--json')
  expect(JSON.parse(stdout).rows).toEqual([[30, 60]])
  await publish(page, 2)
  await console.close()

  const pulled = join(platform.dataDir, 'pulled')
  await platform.cli('dags', 'pull', 'prices', pulled)
  expect(await readFile(join(pulled, 'steps/rates.py'), 'utf8')).toBe(
    'def convert(table):\n    return table + 1\n',
  )
  expect(await readFile(join(pulled, 'dag.yaml'), 'utf8')).toMatch(/must survive[^]*code: \|\n +def run/)
  expect((await platform.cli('dags', 'register', join(pulled, 'dag.yaml'))).stdout).toContain('(unchanged)')

  const login = { username: 'editor', password: 'a long enough password' }
  await platform.api.json(
    'POST',
    '/api/v1/users',
    JSON.stringify({ ...login, role: 'editor' }),
    'application/json',
  )
  const { token } = await platform.api.json(
    'POST',
    '/api/v1/auth/login',
    JSON.stringify(login),
    'application/json',
  )
  const reader = await Console.open(browser, { server, token, look: { language: 'zh', theme: 'dark' } })
  await operatorNamed(await reader.goto(`/dags/${id}`), 'Python 脚本').click()
  await reader.page.getByText('代码和依赖为只读').waitFor()
  expect(await field(reader.page, '代码').getAttribute('contenteditable')).toBe('false')
  expect(await field(reader.page, '依赖').isDisabled()).toBe(true)
  await reader.close()
})
