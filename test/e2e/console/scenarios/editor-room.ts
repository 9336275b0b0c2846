import type { Page } from 'playwright-core'
import { expect } from 'vitest'
import { finalStates } from '../../../support/api-client.ts'
import { operatorNamed } from '../../../support/editor.ts'
import { openConsole, type Scene } from './scene.ts'

/** The rows are as close together as the editor ever puts them. */
const source = `name: twelve
dag:
  operator_rels:
    clients: [{ target: first, target_index: 0 }]
    bills: [{ target: first, target_index: 1 }]
    first: [{ target: second, target_index: 0 }]
    payments: [{ target: second, target_index: 1 }]
    second: [adults]
    adults: [fill]
    fill: [summary, columns]
    columns: [split]
    split: [{ target: train, source_index: 0 }]
    summary: [bands]
  operator_details:
    clients: { algo_name: read_file, params: { dataset: 40 }, coordinate: { x: 0, y: 0 } }
    bills: { algo_name: read_file, params: { dataset: 40 }, coordinate: { x: 214, y: 0 } }
    payments: { algo_name: read_file, params: { dataset: 40 }, coordinate: { x: 428, y: 0 } }
    first: { algo_name: join, params: { keys: [ID] }, coordinate: { x: 107, y: 95 } }
    second: { algo_name: join, params: { keys: [ID], how: semi }, coordinate: { x: 214, y: 190 } }
    adults: { algo_name: filter, params: { expression: MARRIAGE > 0 }, coordinate: { x: 214, y: 285 } }
    fill: { algo_name: fill_missing, params: { columns: [AGE] }, coordinate: { x: 214, y: 380 } }
    summary: { algo_name: group_by, params: { keys: [MARRIAGE] }, coordinate: { x: 107, y: 475 } }
    bands: { algo_name: binning, params: { edges: { MARRIAGE: [1] } }, coordinate: { x: 107, y: 570 } }
    columns: { algo_name: select_columns, params: { include: [AGE, next_month] }, coordinate: { x: 321, y: 475 } }
    split: { algo_name: split, params: { test: 0.2 }, coordinate: { x: 321, y: 570 } }
    train: { algo_name: logistic_regression, params: { target: next_month }, coordinate: { x: 321, y: 665 } }
`

/** Counts the operators that are whole and legible, and names the labels and buttons that cover something. */
const measureCanvas = (page: Page) =>
  page.locator('.react-flow').evaluate((canvas) => {
    const frame = canvas.getBoundingClientRect()
    const nodes = [...canvas.querySelectorAll('.react-flow__node')]
    const legible = nodes.filter((node) => {
      const { left, right, top, bottom, width } = node.getBoundingClientRect()
      const size = parseFloat(getComputedStyle(node.querySelector('strong')).fontSize)
      const isInside =
        left >= frame.left && right <= frame.right && top >= frame.top && bottom <= frame.bottom
      return isInside && (size * width) / node.offsetWidth >= 10
    })
    const parts = [
      ...nodes,
      ...canvas.querySelectorAll(
        '.react-flow__node strong, .react-flow__node small, .react-flow__handle > span, .react-flow__handle > button svg',
      ),
      ...canvas.querySelectorAll('.react-flow__panel, .react-flow__node-toolbar'),
      ...document.querySelectorAll('aside[data-closed] > button'),
    ].map((part) => ({ part, box: part.getBoundingClientRect() }))
    const covered = parts.flatMap(({ part, box: a }, at) =>
      parts
        .slice(at + 1)
        .filter(
          ({ part: other, box: b }) =>
            !part.contains(other) &&
            Math.min(a.right, b.right) - Math.max(a.left, b.left) > 1 &&
            Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top) > 1,
        )
        .map(({ part: other }) =>
          [part, other]
            .map((each) => (each.closest('.react-flow__node') === null ? 'controls' : each.textContent))
            .join(' × '),
        ),
    )
    return { legible: legible.length, covered }
  })

export async function fitTwelveOperators(scene: Scene): Promise<void> {
  const { api } = scene.platform
  const run = await api.json('POST', '/api/v1/runs', source, 'text/yaml')
  const console = await openConsole(scene)
  const { page } = console
  await page.setViewportSize({ width: 1_280, height: 720 })
  expect((await api.waitFor(run.id, finalStates)).state).toBe('succeeded')
  await console.goto(`/dags/twelve?run=${run.id}&operator=summary`)
  const output = page.getByRole('region', { name: 'Output panel' })
  const measureOutput = async () => (await output.boundingBox())!.height
  await output.getByText('3 rows', { exact: true }).waitFor()
  await expect.poll(() => measureCanvas(page)).toEqual({ legible: 12, covered: [] })
  const low = await measureOutput()
  await output.getByRole('tab', { name: 'Chart' }).click()
  const chart = (await output.getByRole('img', { name: /^Rows by/ }).boundingBox())!
  expect(chart.y + chart.height).toBeLessThanOrEqual(720)

  await output.getByRole('tab', { name: 'Rows' }).click()
  await operatorNamed(page, 'Fill missing values').click()
  await output.getByText(/^Rows 1 to 50/).waitFor()
  expect(await measureOutput()).toBeGreaterThan(low)
  await expect.poll(() => measureCanvas(page)).toEqual({ legible: 12, covered: [] })

  // An operator that is dropped on an edge gets a row of its own, in one step of the history.
  await page.getByRole('button', { name: 'Operators', exact: true }).click()
  const palette = page.getByRole('region', { name: 'Operators', exact: true })
  expect(await palette.getByRole('button').first().textContent()).toBe('Read file')
  await palette.getByRole('searchbox').fill('trim')
  await palette
    .getByRole('button', { name: 'Trim text' })
    .dragTo(page.locator('.react-flow__edge[data-id^="payments:0"]'), { force: true })
  await page.locator('.react-flow__edge[data-id="trim_text:0→second:1"]').waitFor({ state: 'attached' })
  await expect.poll(() => measureCanvas(page)).toEqual({ legible: 13, covered: [] })
  await page.keyboard.press('Control+z')
  await page.getByText('published as v1').waitFor()

  // Each of these sizes has its own details. A view that is not fitted may have operators behind its controls.
  for (const key of ['0', '-', '-', '-']) {
    await page.keyboard.press(key)
    const { covered } = await measureCanvas(page)
    expect(covered.filter((pair) => !pair.includes('controls'))).toEqual([])
  }

  const grips = page.getByRole('separator')
  const measureCanvasSize = () => page.locator('[data-canvas]').boundingBox()
  await page.getByRole('button', { name: 'Operators', exact: true }).click()
  const before = (await measureCanvasSize())!
  await grips.first().press('ArrowLeft')
  await grips.last().press('ArrowUp')
  const resized = (await measureCanvasSize())!
  expect([resized.width < before.width, resized.height < before.height]).toEqual([true, true])
  await page.reload()
  await expect.poll(measureCanvasSize).toEqual(resized)
  expect(await console.findings()).toEqual([])
}
