/** Ranking algorithms in the console and on the command line, and what happens to a model with a leak. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { startBrowser } from '../../support/browser.ts'
import { operatorNamed, registerDag } from '../../support/editor.ts'
import { Platform } from '../../support/platform.ts'
import { openConsole, type Scene } from './scenarios/scene.ts'

const trips = Array.from({ length: 600 }, (_, row) => {
  const [wind, port] = [(row * 37) % 41, ['north', 'south', 'east'][row % 3]]
  const delay = wind + (port === 'north' ? 20 : 0) + ((row * 101) % 29)
  return [wind, port, row % 9 === 0 ? '' : row % 7, delay, delay > 52 ? 'late' : 'on time'].join()
})

let platform: Platform
let scene: Scene
beforeAll(async () => {
  platform = await Platform.create('embedded')
  const [browser] = await Promise.all([startBrowser(), platform.start()])
  scene = { platform, browser }
  const file = ['wind,port,crew,delay,arrival', ...trips].join('\n')
  await platform.api.json('POST', '/api/v1/datasets?id=1&name=trips', file, 'text/csv')
})
afterAll(async () => {
  await scene?.browser.close()
  await platform?.destroy()
})

test('a leaking winner does not replace a sound one, and is trained again without the leak', async () => {
  const command =
    'train --dataset trips --target arrival --feature wind --feature port --split 0.2 --deploy trips'
  const said = await platform.cli(
    ...command.split(' '),
    '--algorithm',
    'logistic_regression,naive_bayes',
    '--watch',
  )
  expect(JSON.stringify(said)).toMatch(
    /logistic_regression .* best.*baseline .* worse.*columns that matter: wind/,
  )
  const console = await openConsole(scene, { width: 1_280 })
  const page = await console.goto('/train?data=1')
  const form = page.getByRole('form', { name: 'Train a model' })
  await form.getByRole('button', { name: /Choose the column to predict/ }).click()
  await page.getByRole('option', { name: /arrival/ }).click()
  expect(await form.getByRole('button', { name: /Outcome that matters/ }).innerText()).toContain('late')
  await form
    .getByRole('group', { name: 'Compare with' })
    .getByText(/Logistic/)
    .click()
  await form.getByRole('button', { name: 'Train', exact: true }).click()
  await page.getByText('Version 2 has warnings').waitFor({ timeout: 120_000 })
  expect(await console.findings()).toEqual([])
  expect(await platform.api.json('GET', '/api/v1/models/trips/route')).toMatchObject({
    primary: { version: 1 },
  })
  await page.getByRole('button', { name: 'Leave out “delay”' }).click()
  await page.getByRole('link', { name: 'trips, version 3' }).click({ timeout: 120_000 })
  await page.getByRole('region', { name: 'Columns that matter' }).getByText('port', { exact: true }).waitFor()
  await page.getByRole('tab', { name: 'Versions' }).click()
  await expect.poll(() => page.getByText('has warnings', { exact: true }).count()).toBe(1)
  await console.goto('/experiments')
  const doubtful = page.getByRole('row').filter({ hasText: 'has warnings' })
  await doubtful.waitFor()
  expect(await doubtful.locator('[data-best]').count()).toBe(0)
  // The sound models may be within noise of each other, so neither need have a star.
  expect(await platform.api.json('GET', '/api/v1/experiments')).toHaveProperty('items.0.margins.auc')
})

test('a model of another column serves only after the question, and is rolled back without a champion', async () => {
  const serving = async () => (await platform.api.json('GET', '/api/v1/models/trips/route')).primary.version
  const console = await openConsole(scene, { width: 1_280 })
  const page = await console.goto('/train?data=1')
  const form = page.getByRole('form', { name: 'Train a model' })
  await form.getByRole('button', { name: /Choose the column to predict/ }).click()
  await page.getByRole('option', { name: /wind/ }).click()
  await form.getByRole('button', { name: 'Train', exact: true }).click()
  await page.getByRole('button', { name: 'Serve version 4 anyway' }).click({ timeout: 120_000 })
  const question = page.getByRole('dialog')
  await question.getByText('v4 predicts "wind", but v3 predicts "arrival"').waitFor()
  expect([await serving(), await console.findings()]).toEqual([3, []])
  await question.getByRole('button', { name: 'Serve version 4 anyway' }).click()
  await expect.poll(serving, { timeout: 60_000 }).toBe(4)
  await console.goto('/models/trips')
  await page.getByRole('button', { name: 'More actions' }).click()
  await page.getByRole('menuitem', { name: 'Roll back' }).click()
  await page
    .getByRole('dialog', { name: 'Roll back trips to version 3' })
    .getByRole('button', { name: 'Roll back' })
    .click()
  await expect.poll(serving, { timeout: 60_000 }).toBe(3)
})

test('a trainer on the canvas prepares its columns with one click', async () => {
  const details = {
    read: { algo_name: 'read_file', params: { dataset: 1 } },
    train: { algo_name: 'compare_models', cn_name: 'trainer', params: { target: 'arrival' } },
  }
  await registerDag(
    platform.api,
    'raw',
    JSON.stringify({ dag: { operator_rels: { read: ['train'] }, operator_details: details } }),
  )
  const console = await openConsole(scene, { width: 1_280 })
  const page = await console.goto('/dags/raw')
  await operatorNamed(page, 'trainer').click()
  const fix = page.getByRole('button', { name: 'Prepare the columns' })
  await fix.waitFor()
  await fix.click()
  await fix.waitFor({ state: 'detached' })
  await page.getByText('One-hot encode', { exact: true }).first().waitFor()
})

test('copies get a warning, unless they are kept together, as they are in a ranking', async () => {
  const people = Array.from({ length: 300 }, (_, row) =>
    [
      (row * 37) % 101,
      (row * 53) % 97,
      (row * row) % 89,
      (row * row * 7) % 13 > 5 ? 'left' : 'stayed',
    ].join(),
  )
  const rows = [...people, ...people, ...people].map((row, id) => `${id},${row}`)
  const file = ['badge,age,pay,commute,status', ...rows].join('\n')
  await platform.api.json('POST', '/api/v1/datasets?id=2&name=staff', file, 'text/csv')
  const command = 'train --dataset staff --target status --split 0.2 --watch --algorithm'
  const train = async (...more: string[]) =>
    JSON.stringify(await platform.cli(...command.split(' '), ...more))
  const single = await train('random_forest')
  expect(single).toContain('Checked: baseline')
  expect(single).not.toContain('are copies')
  const ranked = await train('random_forest,naive_bayes')
  expect(ranked).toContain('ranking on 5 folds')
  expect(ranked).not.toContain('are copies')
})
