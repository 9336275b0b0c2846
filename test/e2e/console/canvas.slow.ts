/** Ten operators can be read beside an open output, with their ports, warnings and notes. */
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Console, startBrowser } from '../../support/browser.ts'
import { newestOf, operatorNamed, publish, registerDag, runTrial } from '../../support/editor.ts'
import { Platform } from '../../support/platform.ts'

let platform: Platform
let browser: Browser

beforeAll(async () => {
  browser = await startBrowser()
  platform = await Platform.create('embedded').then((created) => created.start())
})
afterAll(async () => {
  await browser?.close()
  await platform?.destroy()
})

const source = `dag:
  operator_rels:
    loans: [large]
    large: [columns]
    columns: [fill]
    fill: [monthly]
    monthly: [split]
    split: [{ target: train, source_index: 0 }, { target: predict, source_index: 1 }]
    train: [predict, deploy]
    predict: [evaluate]
    evaluate: [deploy]
  operator_details:
    loans:
      algo_name: sql
      params: { query: 'SELECT range * 9 AS amount, range % 7 + 6 AS months, (range % 7 + range // 30 + range % 3) // 8 AS risk FROM range(201)' }
    large: { algo_name: filter, params: { expression: amount > 0 } }
    columns: { algo_name: select_columns, params: { include: [amount, months, risk] } }
    fill: { algo_name: fill_missing, params: { columns: [amount] } }
    monthly:
      algo_name: python
      params:
        code: |
          def run(inputs, params):
              return inputs[0].assign(monthly=inputs[0].amount / inputs[0].months)
    split: { algo_name: split, params: { test: 0.2 } }
    train: { algo_name: hist_gbdt, params: { target: risk, n_estimators: 5 } }
    predict: { algo_name: predict }
    evaluate: { algo_name: evaluate, params: { target: risk } }
    deploy: { algo_name: deploy, params: { name: loans } }
`

const measure = (page: Page) =>
  page.locator('.react-flow').evaluate((canvas) => {
    const frame = canvas.getBoundingClientRect()
    const nodes = [...canvas.querySelectorAll('.react-flow__node')]
    const boxes = nodes.map((node) => node.getBoundingClientRect())
    const sizes = nodes.flatMap((node, at) =>
      [...node.querySelectorAll('*')]
        .filter(({ textContent }) => textContent !== '')
        .map((text) => (parseFloat(getComputedStyle(text).fontSize) * boxes[at].width) / node.offsetWidth),
    )
    return {
      inside: boxes.filter(
        (a) =>
          a.left >= frame.left && a.right <= frame.right && a.top >= frame.top && a.bottom <= frame.bottom,
      ).length,
      overlapping: boxes.filter((a) =>
        boxes.some(
          (b) => a !== b && a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom,
        ),
      ).length,
      smallestText: Math.min(12, ...sizes),
    }
  })
const legible = { inside: 10, overlapping: 0, smallestText: 12 }

test('ten operators are legible beside an output, in the editor and on the page of their run', async () => {
  const { id } = await registerDag(platform.api, 'loans', source)
  const console = await Console.open(browser, { server: platform.schedulers[0]!.url, token: 'test-token' })
  const { page } = console
  const { keyboard } = page
  const button = (name: string) => page.getByRole('button', { name, exact: true })
  await page.setViewportSize({ width: 1_440, height: 900 })
  await console.goto(`/dags/${id}?operator=split&panel=output`)
  await expect.poll(() => measure(page)).toEqual(legible)

  const note = page.getByRole('textbox', { name: 'Note', exact: true })
  const text = '<b>Ask</b> about ${{ rates }}'
  await operatorNamed(page, 'Split data').press('n')
  await note.and(page.locator(':focus')).waitFor()
  await keyboard.type(text)
  const before = (await note.boundingBox())!
  await page.getByRole('button', { name: /^Move the note/ }).press('ArrowUp')
  await expect.poll(async () => (await note.boundingBox())!.y).toBeLessThan(before.y)
  await keyboard.press('Delete')
  await note.waitFor({ state: 'detached' })
  await keyboard.press('Control+z')
  expect(await note.inputValue()).toBe(text)

  // Notes and operators also move without dragging.
  const placeByClick = async (moved) => {
    await page.getByText('Click the new position').waitFor()
    await page.mouse.click(250, 200)
    await expect.poll(async () => (await moved.boundingBox()).y).toBeLessThan(200)
    await button('Undo (Ctrl Z)').click()
    await expect.poll(async () => (await moved.boundingBox()).y).toBeGreaterThan(200)
  }
  await button('Place the note with a click').click()
  await placeByClick(page.getByRole('note'))
  await operatorNamed(page, 'Split data').click({ button: 'right' })
  await page.getByRole('option', { name: 'Place with a click' }).click()
  await placeByClick(operatorNamed(page, 'Split data'))

  const run = await runTrial(page, platform.api, async () => {
    await button('Run draft').click()
    await button('Run with effects').click()
  })
  await operatorNamed(page, 'Split data').getByText('20% held out').click()
  await operatorNamed(page, 'Split data').getByText('training · 160').waitFor()
  await operatorNamed(page, 'Deploy model')
    .getByTitle(/requests must bring/)
    .waitFor()
  await expect.poll(() => measure(page)).toEqual(legible)
  expect(await console.findings()).toEqual([])

  const status = page.getByRole('button', { name: /^1 warning/ })
  expect(
    await status.evaluate((bar) =>
      [bar, ...bar.children].some((each) => each.scrollWidth > each.clientWidth),
    ),
  ).toBe(false)
  await status.click()
  await button('Tick Row-wise in Python').click()
  await operatorNamed(page, 'Split data').click()
  await button('Add an operator after Split data, held out').press('Enter')
  await page.getByRole('dialog').getByRole('combobox').fill('describe')
  await keyboard.press('Enter')
  await page.locator('.react-flow__edge[data-id^="split:1→describe"]').waitFor({ state: 'attached' })
  await expect.poll(() => measure(page)).toMatchObject({ overlapping: 0 })
  await publish(page, 2)
  expect((await newestOf(platform.api, id)).source).toContain('row_wise: true')

  await console.goto(`/runs/${run.id}?operator=predict&view=outputs`)
  await page.getByRole('note').getByText(text).waitFor()
  await page
    .locator('.react-flow')
    .getByTitle(/requests must bring/)
    .waitFor()
  await expect.poll(() => measure(page)).toEqual(legible)
  expect(await console.findings()).toEqual([])
  await console.close()
})
