import { creditDocument } from '@celeriac/testkit'
import type { Page } from 'playwright-core'
import { expect } from 'vitest'
import type { Console } from '../../../support/browser.ts'
import {
  edgesOf,
  newestOf,
  operatorNamed,
  portOf,
  publish,
  registerDag,
  runTrial,
} from '../../../support/editor.ts'
import type { Platform } from '../../../support/platform.ts'
import { openConsole, type Scene } from './scene.ts'

export async function openNewDag(scene: Scene): Promise<Console> {
  const console = await openConsole(scene, { width: 1_600 })
  await console.goto('/dags/new')
  await console.page.getByText('Nothing here yet').waitFor()
  return console
}

/** Checks that the draft run succeeds, and that the published DAG has the edges of the sample DAG. */
export async function runSampleDag(
  { api }: Platform,
  page: Page,
  name: string,
  start: () => Promise<void>,
): Promise<void> {
  expect((await runTrial(page, api, start)).state).toBe('succeeded')
  // The palette offers one Evaluate for all kinds of model.
  const sample = creditDocument().replaceAll('model_2c_eval', 'model_eval')
  const { id } = await registerDag(api, `sample-for-${name}`, sample)
  expect(edgesOf(await newestOf(api, name))).toEqual(edgesOf(await newestOf(api, id)))
}

export async function buildWithMouse(scene: Scene): Promise<void> {
  const { platform } = scene
  const console = await openNewDag(scene)
  const { page } = console
  const palette = page.getByRole('region', { name: 'Operators', exact: true })
  const canvas = page.locator('[data-canvas]')
  const { width, height } = (await canvas.boundingBox())!
  const add = async (name: string, x: number, y: number): Promise<void> => {
    await palette
      .getByRole('button', { name, exact: true })
      .dragTo(canvas, { targetPosition: { x: x * width, y: y * height } })
    await page.getByRole('region', { name: `Operator ${name}`, exact: true }).waitFor()
  }
  const connect = (from: string, output: number, to: string, input: number): Promise<void> =>
    portOf(page, from, `out-${output}`).dragTo(portOf(page, to, `in-${input}`))

  await palette.getByRole('button', { name: 'Read file' }).waitFor()
  await palette.getByRole('button', { name: 'Read SQL' }).waitFor({ state: 'detached' })
  expect(await palette.getByRole('button', { name: /Spark|Batch predict/ }).count()).toBe(0)
  await add('Read file', 0.5, 0.5)
  await page.getByRole('combobox', { name: 'Data set' }).selectOption({ label: 'credit' })
  await add('Split data', 0.2, 0.2)
  await add('Logistic regression', 0.3, 0.35)
  await add('Gradient boosted trees', 0.75, 0.2)
  await add('Predict', 0.2, 0.8)
  await add('Evaluate', 0.75, 0.8)
  await connect('Read file', 0, 'Split data', 0)
  await connect('Split data', 0, 'Logistic regression', 0)
  await connect('Split data', 1, 'Gradient boosted trees', 0)
  await connect('Gradient boosted trees', 0, 'Predict', 0)
  await connect('Logistic regression', 0, 'Predict', 1)
  await connect('Predict', 0, 'Evaluate', 0)
  for (const title of ['Logistic regression', 'Gradient boosted trees', 'Evaluate']) {
    await operatorNamed(page, title).click()
    await page
      .getByRole('region', { name: `Operator ${title}` })
      .getByRole('combobox', { name: 'Label column' })
      .fill('next_month')
  }
  await page.getByRole('button', { name: 'No problems' }).waitFor()
  expect(await console.findings()).toEqual([])

  await publish(page, 1, 'by-mouse')
  await page.waitForURL((url) => url.pathname !== '/dags/new')
  // The document has an address of its own, and still its history.
  await page.getByRole('button', { name: /^Undo/, disabled: false }).waitFor()
  await runSampleDag(platform, page, 'by-mouse', () =>
    page.getByRole('button', { name: 'Run draft' }).click(),
  )
  expect(await console.findings()).toEqual([])

  // In CI, the tutorial adds a deployment.
  if (scene.scanned !== undefined) return
  // The sample DAG deploys nothing, so it gets one operator more.
  await operatorNamed(page, 'Logistic regression').click()
  await palette.getByRole('button', { name: 'Deploy model', exact: true }).dblclick()
  await page.getByRole('textbox', { name: 'Model name' }).fill('credit')
  await publish(page, 2)
  expect(edgesOf(await newestOf(platform.api, 'by-mouse'))).toContain('model_2c_l 0 → model_deploy 0')
  expect(await console.findings()).toEqual([])
}
