import { creditDocument } from '@celeriac/testkit'
import type { Page } from 'playwright-core'
import { expect } from 'vitest'
import type { Console } from '../../../support/browser.ts'
import { newestOf, operatorNamed, publish, registerDag } from '../../../support/editor.ts'
import { markup, openConsole, type Scene } from './scene.ts'

export async function openDag(scene: Scene, id: string): Promise<Console> {
  const console = await openConsole(scene)
  await console.goto(`/dags/${encodeURIComponent(id)}`)
  await console.page.locator('.react-flow__node').first().waitFor()
  return console
}

export const trees = (page: Page) => page.getByRole('textbox', { name: 'Trees' })
export async function setTrees(page: Page, count: string): Promise<void> {
  await operatorNamed(page, 'GBDT').click()
  await trees(page).fill(count)
  await page.getByText('draft, not published', { exact: true }).waitFor()
}

/** How many documents this browser keeps that are on no server. */
export const keptDrafts = (page: Page): Promise<number> =>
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

export async function keepDraftThroughReload(scene: Scene): Promise<void> {
  const { platform } = scene
  const { id } = await registerDag(platform.api, 'reloaded', creditDocument())
  const console = await openDag(scene, id)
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
}

export async function showMarkupInEditor(scene: Scene): Promise<void> {
  const { platform } = scene
  const source = creditDocument()
    .replaceAll('cn_name: GBDT', `cn_name: "${markup}"`)
    .replaceAll('y_col: next_month', `y_col: "${markup}"`)
  const { id } = await registerDag(platform.api, markup, source)
  const console = await openDag(scene, id)
  const { page } = console
  const alerts: string[] = []
  page.on('dialog', (dialog) => {
    alerts.push(dialog.message())
    void dialog.dismiss()
  })
  await page.getByRole('heading', { level: 1, name: markup }).waitFor()
  await operatorNamed(page, markup).click()
  await page.getByRole('region', { name: `Operator ${markup}` }).waitFor()
  await expect.poll(() => page.getByRole('combobox', { name: 'Label column' }).inputValue()).toBe(markup)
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
    await shown.getByText(markup).first().waitFor()
    found.push(...(await console.findings()))
  }
  expect(await page.locator('img[src=x]').count()).toBe(0)
  expect([...found, ...alerts]).toEqual([])
}
