/** Documents in the editor: nothing is lost, nobody is overwritten, and text stays text. */
import { creditDocument, dataSet } from '@celeriac/testkit'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Console, startBrowser } from '../../support/browser.ts'
import { newestOf, operatorNamed, publish, registerDag } from '../../support/editor.ts'
import { Platform } from '../../support/platform.ts'

let platform: Platform
let browser: Browser

beforeAll(async () => {
  ;[platform, browser] = await Promise.all([
    Platform.create('embedded').then((created) => created.start()),
    startBrowser(),
  ])
  await platform.api.uploadFile(
    'id=40&name=credit&rename=default.payment.next.month:next_month',
    dataSet('UCI_Credit_Card'),
  )
})
afterAll(async () => {
  await browser?.close()
  await platform?.destroy()
})

/** A DAG of this name, opened by somebody with a browser of their own. */
async function open(id: string): Promise<Console> {
  const console = await Console.open(browser, { server: platform.schedulers[0]!.url, token: 'test-token' })
  await console.goto(`/dags/${encodeURIComponent(id)}`)
  await console.page.locator('.react-flow__node').first().waitFor()
  return console
}

const trees = (page: Page) => page.getByRole('textbox', { name: 'Trees' })
async function setTrees(page: Page, count: string): Promise<void> {
  await operatorNamed(page, 'GBDT').click()
  await trees(page).fill(count)
  await page.getByText('draft, not published', { exact: true }).waitFor()
}

/** How many documents this browser keeps that are on no server. */
const keptDrafts = (page: Page): Promise<number> =>
  page.evaluate<number>(`new Promise((resolve, reject) => {
    const opening = indexedDB.open('celeriac-drafts')
    opening.onerror = () => reject(opening.error)
    opening.onsuccess = () => {
      const counting = opening.result.transaction('drafts').objectStore('drafts').count()
      counting.onerror = () => reject(counting.error)
      counting.onsuccess = () => {
        opening.result.close()
        resolve(counting.result)
      }
    }
  })`)

test('an unsaved change survives a reload, and is published with the settings made after it', async () => {
  const { id } = await registerDag(platform.api, 'reloaded', creditDocument())
  const console = await open(id)
  const { page } = console
  await setTrees(page, '17')
  await expect.poll(() => keptDrafts(page)).toBe(1)
  await page.reload()
  await page.getByText('Your changes from').waitFor()
  await operatorNamed(page, 'GBDT').click()
  await expect.poll(() => trees(page).inputValue()).toBe('17')
  expect((await newestOf(platform.api, id)).version).toBe(1)
  await page.getByRole('tab', { name: 'Settings' }).click()
  await page.getByRole('combobox', { name: 'Executor' }).selectOption('dc')
  await page.getByRole('textbox', { name: 'Compute platform' }).fill('lab')
  await publish(page, 2)
  const { source } = await newestOf(platform.api, id)
  for (const line of ['n_estimators: 17', 'executor: dc', 'platform: lab']) expect(source).toContain(line)
  expect(await console.findings()).toEqual([])
  await console.close()
})

test('a long document with a short edge opens without a worker, and a change leaves all other bytes', async () => {
  const source = `${'# A long preface.\n'.repeat(6_000)}dag:
  operator_list: [read, train]
  operator_rels:
    read: [train]
  operator_details:
    read: { algo_name: algo_local_read_file, coordinate: { x: 0, y: 0 }, params: { data_id: 40 } }
    train:
      algo_name: algo_local_model_gbdt
      cn_name: GBDT
      coordinate: { x: 0, y: 120 }
      params: { n_estimators: 5, y_col: next_month }
`
  const { id } = await registerDag(platform.api, 'long', source)
  const console = await open(id)
  const { page } = console
  await expect.poll(() => page.locator('.react-flow__edge').count()).toBe(1)
  expect(page.workers()).toHaveLength(0)
  await setTrees(page, '17')
  await publish(page, 2)
  expect((await newestOf(platform.api, id)).source).toBe(
    source.replace('n_estimators: 5', 'n_estimators: 17'),
  )
  await console.close()
})

test('publishing after somebody else shows their change, and needs a confirmation for each version', async () => {
  const { id } = await registerDag(platform.api, 'shared', creditDocument())
  const [first, second] = await Promise.all([open(id), open(id)])
  await setTrees(first.page, '21')
  await setTrees(second.page, '22')
  await publish(first.page, 2)
  await second.page.getByRole('button', { name: 'Publish', exact: true }).click()
  const dialog = second.page.getByRole('dialog', { name: 'Publish shared' })
  await dialog.getByText('v2 was published after you started editing').waitFor()
  const differs = second.page.getByRole('region', { name: 'Differences' })
  await differs.getByText('n_estimators: 21').waitFor()
  await differs.getByText('n_estimators: 22').waitFor()
  expect((await newestOf(platform.api, id)).source).toContain('n_estimators: 21')
  // A version that appears while the dialog is open is not overwritten either.
  await setTrees(first.page, '23')
  await publish(first.page, 3)
  await dialog.getByRole('button', { name: 'Publish over v2' }).click()
  await differs.getByText('n_estimators: 23').waitFor()
  expect((await newestOf(platform.api, id)).version).toBe(3)
  await dialog.getByRole('button', { name: 'Publish over v3' }).click()
  await second.page.getByText('published as v4').waitFor()
  // The browser itself writes of the refusal.
  const found = [...(await first.findings()), ...(await second.findings())]
  expect(found.filter((finding) => !finding.includes('status of 409'))).toEqual([])
  await Promise.all([first.close(), second.close()])
})

test('a document comes back byte for byte after a move that was undone', async () => {
  const { id } = await registerDag(platform.api, 'untouched', creditDocument())
  const console = await open(id)
  const { page } = console
  const operator = operatorNamed(page, 'GBDT')
  const { x, y, width, height } = (await operator.boundingBox())!
  const [fromX, fromY] = [x + width / 2, y + height / 2]
  await page.mouse.move(fromX, fromY)
  await page.mouse.down()
  await page.mouse.move(fromX + 40, fromY + 25, { steps: 5 })
  await page.mouse.up()
  await page.getByText('draft, not published', { exact: true }).waitFor()
  await publish(page, 2)
  expect((await newestOf(platform.api, id)).source).not.toBe(creditDocument())
  await page.getByRole('button', { name: /^Undo/ }).click()
  await page.getByText('draft, not published', { exact: true }).waitFor()
  // The same bytes are the same version, which is the newest again.
  await publish(page, 1)
  expect((await newestOf(platform.api, id)).source).toBe(creditDocument())
  expect(await console.findings()).toEqual([])
  await console.close()
})

test('names and values full of HTML stay text', async () => {
  const html = '<img src=x onerror=alert(1)>'
  const source = creditDocument()
    .replaceAll('cn_name: GBDT', `cn_name: "${html}"`)
    .replaceAll('y_col: next_month', `y_col: "${html}"`)
  const { id } = await registerDag(platform.api, html, source)
  const console = await open(id)
  const { page } = console
  const alerts: string[] = []
  page.on('dialog', (dialog) => {
    alerts.push(dialog.message())
    void dialog.dismiss()
  })
  await page.getByRole('heading', { level: 1, name: html }).waitFor()
  await operatorNamed(page, html).click()
  await page.getByRole('region', { name: `Operator ${html}` }).waitFor()
  await expect.poll(() => page.getByRole('combobox', { name: 'Label column' }).inputValue()).toBe(html)
  const found: string[] = []
  const text = page.getByRole('textbox', { name: 'Document as YAML' })
  const views = {
    List: page.getByRole('table', { name: 'Operators' }),
    YAML: text,
    'Canvas and YAML': text,
    Canvas: page.locator('[data-canvas]'),
  }
  for (const [view, shown] of Object.entries(views)) {
    await page.getByRole('button', { name: view, exact: true }).click()
    await shown.getByText(html).first().waitFor()
    found.push(...(await console.findings()))
  }
  expect(await page.locator('img[src=x]').count()).toBe(0)
  expect([...found, ...alerts]).toEqual([])
  await console.close()
})

test('the page checks parameters by itself when the server does not answer', async () => {
  const { id } = await registerDag(platform.api, 'checked', creditDocument())
  const console = await open(id)
  const { page } = console
  await page.route('**/api/v1/dags/validate', () => undefined)
  await operatorNamed(page, 'GBDT').click()
  // The compiled schemas load in the background, and each change is checked again.
  let count = 0
  await expect
    .poll(
      async () => {
        if (await page.getByText(/-\d+ is not allowed/).count()) return true
        await trees(page).fill(String(--count))
        return false
      },
      { interval: 2_000 },
    )
    .toBe(true)
  expect(await console.findings()).toEqual([])
  await console.close()
})

test('the upload dialog renames a column of a file with a title and a repeated name', async () => {
  const console = await Console.open(browser, { server: platform.schedulers[0]!.url, token: 'test-token' })
  const page = await console.goto('/datasets')
  await page.getByRole('button', { name: 'Upload', exact: true }).first().click()
  const dialog = page.getByRole('dialog')
  const buffer = Buffer.from('Sales\n\n size ;size;\n1;2;\n3;4;\n')
  await dialog.locator('input[type=file]').setInputFiles({ name: 'sales.csv', mimeType: 'text/csv', buffer })
  await dialog.getByText('Rename its 2 columns').click()
  await dialog.getByRole('textbox', { name: 'size_2' }).fill('weight')
  await dialog.getByRole('button', { name: 'Upload', exact: true }).click()
  await page.getByRole('heading', { level: 1, name: 'sales' }).waitFor()
  await page.getByText('weight', { exact: true }).first().waitFor()
  expect(console.faults).toEqual([])
  await console.close()
})
